package state

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
)

// podGroupCache holds the PodGroups of Kubernetes, which pods name in spec.schedulingGroup, and the PodGroups of KAI Scheduler. It moves
// pods into the workloads of their PodGroups, and remembers in which gangs a pod has succeeded.
type podGroupCache struct {
	*tracker
	*settings
	index  *workloadIndex
	pods   *podCache
	owners *ownerCache

	// served is true if the API server serves PodGroups. Otherwise pods are in no PodGroup, whatever they name.
	served    bool
	byName    map[types.NamespacedName]*schedulingv1beta1.PodGroup
	byUID     map[types.UID]*schedulingv1beta1.PodGroup
	kaiByName map[types.NamespacedName]*owner
	kaiByUID  map[types.UID]*owner

	// named is true once any pod has named a PodGroup. From then on, changedOwners maps each owner that has changed since the last snapshot
	// to its namespace.
	named         bool
	changedOwners map[types.UID]string

	succeeded     map[types.NamespacedName]bool // succeeded holds the PodGroups in which a pod has succeeded.
	succeededPods map[types.UID]succeededPods   // succeededPods is indexed by the UID of the controller.
}

func newPodGroupCache(t *tracker, s *settings, index *workloadIndex, pods *podCache, owners *ownerCache) *podGroupCache {
	return &podGroupCache{
		tracker:       t,
		settings:      s,
		index:         index,
		pods:          pods,
		owners:        owners,
		byName:        map[types.NamespacedName]*schedulingv1beta1.PodGroup{},
		byUID:         map[types.UID]*schedulingv1beta1.PodGroup{},
		kaiByName:     map[types.NamespacedName]*owner{},
		kaiByUID:      map[types.UID]*owner{},
		changedOwners: map[types.UID]string{},
		succeeded:     map[types.NamespacedName]bool{},
		succeededPods: map[types.UID]succeededPods{},
	}
}

// podGroupOf returns the name of the PodGroup of a pod, or zero if it has none.
func podGroupOf(p *corev1.Pod) types.NamespacedName {
	if p.Spec.SchedulingGroup == nil || p.Spec.SchedulingGroup.PodGroupName == nil {
		return types.NamespacedName{}
	}
	return types.NamespacedName{Namespace: p.Namespace, Name: *p.Spec.SchedulingGroup.PodGroupName}
}

// gangPodGroup returns the PodGroup of a pod if that PodGroup describes a gang, and nil otherwise.
func (c *podGroupCache) gangPodGroup(p *corev1.Pod) *schedulingv1beta1.PodGroup {
	if g := c.byName[podGroupOf(p)]; g != nil && minCount(g) > 0 {
		return g
	}
	return nil
}

// setPodGroup adds or replaces a PodGroup. It returns false if nothing has changed that matters for its pods.
func (c *podGroupCache) setPodGroup(g *schedulingv1beta1.PodGroup) bool {
	name := types.NamespacedName{Namespace: g.Namespace, Name: g.Name}
	old := c.byName[name]
	c.byName[name], c.byUID[g.UID] = g, g
	if old != nil && old.UID == g.UID && equality.Semantic.DeepEqual(old.Spec, g.Spec) &&
		maps.Equal(old.Annotations, g.Annotations) &&
		old.DeletionTimestamp.IsZero() == g.DeletionTimestamp.IsZero() {
		return false
	}
	c.markWorkload(g.UID)
	c.regroupPods(name)
	return true
}

func (c *podGroupCache) removePodGroup(g *schedulingv1beta1.PodGroup) {
	name := types.NamespacedName{Namespace: g.Namespace, Name: g.Name}
	delete(c.byName, name)
	delete(c.byUID, g.UID)
	c.markWorkload(g.UID)
	c.regroupPods(name)
}

// regroupPods moves the pods that name a PodGroup to the workload that they belong to now.
func (c *podGroupCache) regroupPods(name types.NamespacedName) {
	for _, p := range c.pods.byNamespace[name.Namespace] {
		if podGroupOf(p.object) == name || kaiGroupOf(p.object) == name {
			c.regroup(p)
		}
	}
}

func (c *podGroupCache) regroup(p *pod) {
	c.index.removePod(p)
	c.setGroup(p)
	c.index.addPod(p)
}

// noteChangedOwner remembers an owner for regroupOwnedPods.
func (c *podGroupCache) noteChangedOwner(o *owner) {
	if c.named {
		c.changedOwners[o.GetUID()] = o.ref.Namespace
	}
}

// regroupOwnedPods updates the pods that name a PodGroup and whose owners have changed. Marking the owners does not reach these pods,
// because they are in the workload of their PodGroup.
func (c *podGroupCache) regroupOwnedPods() {
	hasChanged := func(uid types.UID) bool { return c.changedOwners[uid] != "" }
	for _, namespace := range slices.Compact(slices.Sorted(maps.Values(c.changedOwners))) {
		for _, p := range c.pods.byNamespace[namespace] {
			if (p.podGroup != "" || p.namesKAIGroup()) && c.owners.isBelowAny(p.controller().uid, hasChanged) {
				c.regroup(p)
			}
		}
	}
	c.changedOwners = map[types.UID]string{} // See newStaleSet.
}

// setGroup decides whether a pod belongs to the gang of the PodGroup that it names. Only a PodGroup that describes a gang matters. There
// are two exceptions: the pods of a RayCluster always form the RayCluster's gang, and the pods of a Job form the Job's gang if the Job
// controller has created the PodGroup.
func (c *podGroupCache) setGroup(p *pod) {
	p.podGroup, p.lacksPodGroup = "", false
	name := podGroupOf(p.object)
	if p.followsOwners() {
		c.owners.need(p.controller().kind)
	}
	if p.ownerKind == "RayCluster" {
		return
	}
	if !c.served || name.Name == "" {
		if p.namesKAIGroup() {
			c.setKAIGroupOf(p)
		}
		return
	}
	p.lacksPodGroup = c.byName[name] == nil
	c.named = true
	if g := c.gangPodGroup(p.object); g != nil && (p.owner == "" || controllerOf(g, "Job") != p.owner) {
		p.podGroup = g.UID
	}
}

// recordSuccess records that a pod has succeeded. From now on, its gang may have fewer pods than its minimum.
func (c *podGroupCache) recordSuccess(p *corev1.Pod) {
	if controller := linkOf(p); controller.kind == jobKind || c.kinds.IsGang(controller.kind) {
		if c.succeededPods[controller.uid] == nil {
			c.succeededPods[controller.uid] = succeededPods{}
		}
		c.succeededPods[controller.uid][p.UID] = p.Labels
		c.markWorkload(controller.uid)
	}
	name := cmp.Or(podGroupOf(p), kaiGroupOf(p))
	if name.Name == "" || c.succeeded[name] {
		return
	}
	c.succeeded[name] = true
	if g := c.byName[name]; g != nil {
		c.markWorkload(g.UID)
	}
	if g := c.kaiByName[name]; g != nil {
		c.markWorkload(g.GetUID())
	}
}

// forgetSuccess is called when a pod is deleted. A succeeded pod no longer counts then, because its operator will create it again.
func (c *podGroupCache) forgetSuccess(p *corev1.Pod) {
	controller := linkOf(p).uid
	if pods := c.succeededPods[controller]; pods != nil {
		delete(pods, p.UID)
		c.markWorkload(controller)
		if len(pods) == 0 {
			delete(c.succeededPods, controller)
		}
	}
}

// forgetSuccesses drops the successes that are recorded for PodGroups that do not exist. This waits until the next snapshot, because after
// a start the pods may be delivered before their PodGroups.
func (c *podGroupCache) forgetSuccesses() {
	maps.DeleteFunc(c.succeeded, func(name types.NamespacedName, _ bool) bool {
		return c.byName[name] == nil && c.kaiByName[name] == nil
	})
}

// minCount returns the minimum of a PodGroup, or 0 if it is not a gang. Pods that start one by one and are evicted
// together are a gang with a minimum of one.
func minCount(pg *schedulingv1beta1.PodGroup) int {
	switch {
	case pg.Spec.SchedulingPolicy.Gang != nil:
		return int(pg.Spec.SchedulingPolicy.Gang.MinCount)
	case pg.Spec.DisruptionMode != nil && pg.Spec.DisruptionMode.All != nil:
		return 1
	}
	return 0
}

// PodGroups returns the event handler for PodGroups. Pods that arrive after this call wait for the PodGroup that they
// name. It must not be called if the API server does not serve PodGroups.
func (c *podGroupCache) PodGroups() cache.ResourceEventHandler {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.served = true
	return handler(func(g *schedulingv1beta1.PodGroup) {
		c.changeIf(func() bool { return c.setPodGroup(g) })
	}, func(g *schedulingv1beta1.PodGroup) {
		c.change(func() { c.removePodGroup(g) })
	})
}
