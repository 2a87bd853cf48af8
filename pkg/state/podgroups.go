package state

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// podGroupCache has the PodGroups of Kubernetes, which pods name in spec.schedulingGroup, and those of KAI Scheduler.
type podGroupCache struct {
	served    bool // the API server has them; otherwise pods are in no PodGroup, whatever they name
	byName    map[types.NamespacedName]*schedulingv1beta1.PodGroup
	byUID     map[types.UID]*schedulingv1beta1.PodGroup
	succeeded map[types.NamespacedName]bool // whether one of its pods has succeeded
	named     bool                          // a pod has named a PodGroup

	kaiByName map[types.NamespacedName]*owner
	kaiByUID  map[types.UID]*owner
}

func newPodGroupCache() podGroupCache {
	return podGroupCache{
		byName:    map[types.NamespacedName]*schedulingv1beta1.PodGroup{},
		byUID:     map[types.UID]*schedulingv1beta1.PodGroup{},
		succeeded: map[types.NamespacedName]bool{},
		kaiByName: map[types.NamespacedName]*owner{},
		kaiByUID:  map[types.UID]*owner{},
	}
}

// podGroupOf returns the name of the PodGroup of a pod, zero if it has none.
func podGroupOf(p *corev1.Pod) types.NamespacedName {
	if p.Spec.SchedulingGroup == nil || p.Spec.SchedulingGroup.PodGroupName == nil {
		return types.NamespacedName{}
	}
	return types.NamespacedName{Namespace: p.Namespace, Name: *p.Spec.SchedulingGroup.PodGroupName}
}

// gangPodGroup returns the PodGroup of a pod if it is a gang, otherwise nil.
func (c *Cache) gangPodGroup(p *corev1.Pod) *schedulingv1beta1.PodGroup {
	if g := c.podGroups.byName[podGroupOf(p)]; g != nil && minCount(g) > 0 {
		return g
	}
	return nil
}

// setPodGroup adds or replaces a PodGroup. It returns false if nothing has changed that matters for its pods.
func (c *Cache) setPodGroup(g *schedulingv1beta1.PodGroup) bool {
	name := types.NamespacedName{Namespace: g.Namespace, Name: g.Name}
	old := c.podGroups.byName[name]
	c.podGroups.byName[name], c.podGroups.byUID[g.UID] = g, g
	if old != nil && old.UID == g.UID && equality.Semantic.DeepEqual(old.Spec, g.Spec) &&
		maps.Equal(old.Annotations, g.Annotations) &&
		old.DeletionTimestamp.IsZero() == g.DeletionTimestamp.IsZero() {
		return false
	}
	c.markWorkload(g.UID)
	c.regroupPods(name)
	return true
}

func (c *Cache) removePodGroup(g *schedulingv1beta1.PodGroup) {
	name := types.NamespacedName{Namespace: g.Namespace, Name: g.Name}
	delete(c.podGroups.byName, name)
	delete(c.podGroups.byUID, g.UID)
	c.markWorkload(g.UID)
	c.regroupPods(name)
}

// regroupPods moves the pods that name a PodGroup to the workload that they belong to now.
func (c *Cache) regroupPods(name types.NamespacedName) {
	for _, p := range c.pods.byNamespace[name.Namespace] {
		if podGroupOf(p.object) == name || kaiGroupOf(p.object) == name {
			c.regroup(p)
		}
	}
}

func (c *Cache) regroup(p *pod) {
	c.last.removePod(p)
	c.setGroup(p)
	c.last.addPod(p)
}

// regroupOwnedPods updates the pods that name a PodGroup and whose owners have changed. They are not in the workloads
// of these owners.
func (c *Cache) regroupOwnedPods() {
	hasChanged := func(uid types.UID) bool {
		for k := 0; uid != "" && k < maxOwners; k, uid = k+1, c.controllerUID(uid) {
			if c.owners.changed[uid] != "" {
				return true
			}
		}
		return false
	}
	for _, namespace := range slices.Compact(slices.Sorted(maps.Values(c.owners.changed))) {
		for _, p := range c.pods.byNamespace[namespace] {
			if (p.podGroup != "" || p.namesKAIGroup()) && hasChanged(p.controller().uid) {
				c.regroup(p)
			}
		}
	}
	c.owners.changed = map[types.UID]string{} // See newStaleSet.
}

// setGroup sets what follows for a pod from the PodGroup that it names. Only one with the policy gang matters. The pods
// of a RayCluster form its gang. The pods of a Job form the Job's gang if the Job controller has created the PodGroup.
func (c *Cache) setGroup(p *pod) {
	p.podGroup, p.lacksPodGroup = "", false
	name := podGroupOf(p.object)
	if !p.ours || p.ownerKind == "RayCluster" {
		return
	}
	c.need(p.controller().kind)
	if !c.podGroups.served || name.Name == "" {
		if p.namesKAIGroup() {
			c.setKAIGroupOf(p)
		}
		return
	}
	p.lacksPodGroup = c.podGroups.byName[name] == nil
	c.podGroups.named = true
	if g := c.gangPodGroup(p.object); g != nil && (p.owner == "" || controllerOf(g, "Job") != p.owner) {
		p.podGroup = g.UID
	}
}

// recordSuccess records that a pod has succeeded: its gang may fall below the minimum from now on.
func (c *Cache) recordSuccess(p *corev1.Pod) {
	if controller := linkOf(p); controller.kind == jobKind || c.owners.table.IsGang(controller.kind) {
		if c.owners.succeeded[controller.uid] == nil {
			c.owners.succeeded[controller.uid] = succeededPods{}
		}
		c.owners.succeeded[controller.uid][p.UID] = p.Labels
		c.markWorkload(controller.uid)
	}
	name := cmp.Or(podGroupOf(p), kaiGroupOf(p))
	if name.Name == "" || c.podGroups.succeeded[name] {
		return
	}
	c.podGroups.succeeded[name] = true
	if g := c.podGroups.byName[name]; g != nil {
		c.markWorkload(g.UID)
	}
	if g := c.podGroups.kaiByName[name]; g != nil {
		c.markWorkload(types.UID(g.ref.UID))
	}
}

// forgetSuccess is called when a pod is deleted. Operators create one again that had succeeded.
func (c *Cache) forgetSuccess(p *corev1.Pod) {
	controller := linkOf(p).uid
	if pods := c.owners.succeeded[controller]; pods != nil {
		delete(pods, p.UID)
		c.markWorkload(controller)
		if len(pods) == 0 {
			delete(c.owners.succeeded, controller)
		}
	}
}

// forgetSuccesses forgets what is recorded for PodGroups that do not exist. After a start, pods may be listed before
// them.
func (c *Cache) forgetSuccesses() {
	maps.DeleteFunc(c.podGroups.succeeded, func(name types.NamespacedName, _ bool) bool {
		return c.podGroups.byName[name] == nil && c.podGroups.kaiByName[name] == nil
	})
}

// podGroupGang returns the gang of a PodGroup. Queue and priority are those of its oldest pod and that pod's owners:
// users need no permission to set labels of a PodGroup.
func (b *builder) podGroupGang(pg *schedulingv1beta1.PodGroup, members []*snapshot.Pod) *snapshot.Gang {
	ref := podGroupRef(pg)
	succeeded := b.cache.podGroups.succeeded[types.NamespacedName{Namespace: pg.Namespace, Name: pg.Name}]
	slices.SortFunc(members, oldestFirst)
	first, least := members[0].Object, members[0].Request
	for _, p := range members {
		p.Gang, p.Group = ref.GangID(), "pods"
		least = least.Min(p.Request)
	}
	g := &snapshot.Gang{
		ID:                ref.GangID(),
		APIVersion:        ref.APIVersion,
		Kind:              ref.Kind,
		Namespace:         ref.Namespace,
		Name:              ref.Name,
		UID:               ref.UID,
		Created:           pg.CreationTimestamp.Time,
		Deleted:           pg.DeletionTimestamp != nil,
		Members:           members,
		Finishing:         b.cache.gangs.isFinishing(ref.GangID(), succeeded) || pg.DeletionTimestamp != nil,
		BelowMinimumGrace: belowMinimumGrace(pg.Annotations),
		Lifetime:          snapshot.Lifetime{ExpectedRuntime: expectedRuntime(pg.Annotations)},
	}
	setCheckpoints(g, pg.Annotations)
	minimum := minCount(pg)
	g.Groups = []snapshot.Subgroup{{Name: "pods", Min: minimum, Desired: max(minimum, len(members)), Request: least}}
	lowerMinimum(g)
	owners, _ := b.cache.lineageOf(b.cache.pods.byUID[first.UID])
	b.setRights(g, b.cache.labelsOf(owners, first), first, owners)
	setPlacement(g, pg.Annotations)
	setConstraints(g, pg)
	g.PodSetHash = hashOfMinimum(g)
	return g
}

// incompleteGang returns the gang of a pod whose PodGroup does not exist. It is not scheduled before it does.
func (b *builder) incompleteGang(p *snapshot.Pod, cached *pod) *snapshot.Gang {
	owners, _ := b.cache.lineageOf(cached)
	g := b.podGang(p, owners)
	if p.Node == "" {
		g.Members, g.MissingPodGroup = nil, cmp.Or(podGroupOf(p.Object).Name, kaiGroupOf(p.Object).Name)
	}
	return g
}

func podGroupRef(pg *schedulingv1beta1.PodGroup) snapshot.ObjectRef {
	return snapshot.ObjectRef{
		APIVersion: schedulingv1beta1.SchemeGroupVersion.String(),
		Kind:       "PodGroup",
		Namespace:  pg.Namespace,
		Name:       pg.Name,
		UID:        string(pg.UID),
	}
}

// setConstraints sets what a PodGroup demands of its gang, which has one group, beyond the minimum.
func setConstraints(g *snapshot.Gang, pg *schedulingv1beta1.PodGroup) {
	g.Groups[0].NotElastic = pg.Spec.DisruptionMode != nil && pg.Spec.DisruptionMode.All != nil
	if pg.Spec.ParentCompositePodGroupName != nil {
		g.Invalid = "spec.parentCompositePodGroupName: capmgr does not support CompositePodGroups"
	}
	if pg.Spec.SchedulingConstraints == nil {
		return
	}
	for _, t := range pg.Spec.SchedulingConstraints.Topology {
		if t.Key == corev1.LabelTopologyZone {
			g.SingleZone = true
			continue
		}
		g.Topology = &snapshot.TopologyConstraint{Levels: []string{t.Key}, Required: 1}
	}
}

// hashOfMinimum returns the PodSetHash of a gang whose groups have pods that may differ: that of the pods which start
// first.
func hashOfMinimum(g *snapshot.Gang) string {
	classes := map[string][]string{}
	for _, p := range g.Members {
		if len(p.Object.Spec.SchedulingGates) == 0 {
			classes[p.Group] = append(classes[p.Group], p.Class)
		}
	}
	var text []byte
	for _, grp := range g.Groups {
		first := classes[grp.Name][:min(grp.Min, len(classes[grp.Name]))]
		slices.Sort(first)
		text = fmt.Appendf(text, "%d:%q", grp.Min, first)
	}
	return formatPodSetHash(sha256.Sum256(text), g.SingleZone)
}

// oldestFirst orders pods by creation and name.
func oldestFirst(a, b *snapshot.Pod) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
}

// minCount returns the minimum of a PodGroup, 0 if it is no gang. Pods that start one by one and are evicted together
// are a gang with a minimum of one.
func minCount(pg *schedulingv1beta1.PodGroup) int {
	switch {
	case pg.Spec.SchedulingPolicy.Gang != nil:
		return int(pg.Spec.SchedulingPolicy.Gang.MinCount)
	case pg.Spec.DisruptionMode != nil && pg.Spec.DisruptionMode.All != nil:
		return 1
	}
	return 0
}
