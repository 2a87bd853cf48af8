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

// podGroupCache holds the PodGroups of Kubernetes, which pods name in spec.schedulingGroup, and those of KAI Scheduler.
// It moves pods into the workloads of their PodGroups, and remembers which gangs have pods that have succeeded.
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

	// named is true once any pod has named a PodGroup. From then on, changedOwners has the namespaces of the owners that
	// have changed since the last snapshot.
	named         bool
	changedOwners map[types.UID]string

	succeeded     map[types.NamespacedName]bool // The PodGroups in which a pod has succeeded.
	succeededPods map[types.UID]succeededPods   // By controller.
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

// gangPodGroup returns the PodGroup of a pod if it is a gang, otherwise nil.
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

// regroupOwnedPods updates the pods that name a PodGroup and whose owners have changed. They are not in the workloads
// of these owners.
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

// setGroup sets what follows for a pod from the PodGroup that it names. Only one with the policy gang matters. The pods
// of a RayCluster form its gang. The pods of a Job form the Job's gang if the Job controller has created the PodGroup.
func (c *podGroupCache) setGroup(p *pod) {
	p.podGroup, p.lacksPodGroup = "", false
	name := podGroupOf(p.object)
	if p.followsOwners() {
		c.owners.need(p.controller().kind)
	}
	if !p.ours || p.ownerKind == "RayCluster" {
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

// recordSuccess records that a pod has succeeded: its gang may fall below the minimum from now on.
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

// forgetSuccess is called when a pod is deleted. Operators create one again that had succeeded.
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

// forgetSuccesses forgets what is recorded for PodGroups that do not exist. After a start, pods may be listed before
// them.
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
