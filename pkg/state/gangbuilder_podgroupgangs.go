package state

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// podGroupGang returns the gang of a PodGroup. Its queue and priority come from its oldest pod and that pod's owners. They are not taken
// from the PodGroup, because nothing checks the labels that users put there.
func (b *gangBuilder) podGroupGang(pg *schedulingv1beta1.PodGroup, members []*snapshot.Pod, elsewhere splitPods) *snapshot.Gang {
	ref := podGroupRef(pg)
	succeeded := b.podGroups.succeeded[types.NamespacedName{Namespace: pg.Namespace, Name: pg.Name}]
	slices.SortFunc(members, oldestFirst)
	first := members[0].Object
	for _, p := range members {
		p.Gang, p.Group = ref.GangID(), "pods"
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
		Finishing:         b.history.memory.IsFinishing(ref.GangID(), succeeded) || pg.DeletionTimestamp != nil,
		BelowMinimumGrace: belowMinimumGrace(pg.Annotations),
		Lifetime:          snapshot.Lifetime{ExpectedRuntime: expectedRuntime(pg.Annotations)},
	}
	setCheckpoints(g, pg.Annotations)
	minimum := minCount(pg)
	g.Groups = []snapshot.Subgroup{{Name: "pods", Min: minimum, Desired: max(minimum, len(members)), Request: leastRequest(members)}}
	lowerMinimum(g, elsewhere)
	owners, _ := b.owners.lineageOf(first)
	b.priorities.setQueueAndPriority(g, b.labelsOf(owners, first), first, owners)
	setPlacement(g, pg.Annotations)
	setConstraints(g, pg)
	g.PodSetHash = hashOfMinimum(g)
	return g
}

// incompleteGang returns the gang of a pod whose PodGroup does not exist. The pod is not scheduled until the PodGroup has been created.
func (b *gangBuilder) incompleteGang(p *snapshot.Pod, cached *pod) *snapshot.Gang {
	owners, _ := b.owners.lineageOf(cached.object)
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

// setConstraints applies what a PodGroup requires beyond its minimum. The gang must have exactly one subgroup.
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

// hashOfMinimum returns the PodSetHash of a gang whose pods may differ within a subgroup. Only the pods of the minimum, which start first,
// go into the hash.
func hashOfMinimum(g *snapshot.Gang) string {
	classes := map[string][]string{}
	for _, p := range g.Members {
		if len(p.Object.Spec.SchedulingGates) == 0 {
			classes[p.Group] = append(classes[p.Group], p.Class)
		}
	}
	var text []byte
	for _, grp := range g.Groups {
		for _, p := range grp.Expected {
			classes[grp.Name] = append(classes[grp.Name], p.Class)
		}
		first := classes[grp.Name][:min(grp.Min, len(classes[grp.Name]))]
		slices.Sort(first)
		text = fmt.Appendf(text, "%d:%q", grp.Min, first)
	}
	return formatPodSetHash(sha256.Sum256(text), g.SingleZone)
}

// oldestFirst orders pods by creation time, and then by name.
func oldestFirst(a, b *snapshot.Pod) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
}

// kaiGroupGangs returns the gang of a KAI Scheduler PodGroup. Each pending pod that names none of its subgroups gets an additional, invalid
// gang. The settings come from the spec of the PodGroup, and whatever the spec leaves out comes from the oldest pod.
func (b *gangBuilder) kaiGroupGangs(pg *owner, pods []*snapshot.Pod, elsewhere splitPods) (gangs []*snapshot.Gang) {
	l := pg.layout
	var members []*snapshot.Pod
	for _, p := range pods {
		name := l.PartName(p.Object.Labels, false)
		if part := l.Part(name); l.Invalid != "" || part != nil && !part.HasParts || p.Node != "" {
			p.Group = name
			members = append(members, p)
			continue
		}
		g := b.podGang(p, nil)
		g.Queue = l.Labels[v1alpha1.QueueLabel]
		g.Invalid = "label " + v1alpha1.SubGroupLabel +
			": must name a subgroup without subgroups of PodGroup " + pg.ref.Name
		gangs = append(gangs, g)
	}
	if len(members) == 0 {
		return gangs
	}
	g := newGang(pg, members)
	succeeded := b.podGroups.succeeded[types.NamespacedName{Namespace: g.Namespace, Name: g.Name}]
	g.Finishing = b.history.memory.IsFinishing(g.ID, succeeded) || g.Deleted
	left := map[string]int{}
	if g.Finishing { // Pods that have finished are not replaced.
		for _, part := range l.Parts {
			left[part.Name] = 0
		}
		for _, p := range members {
			left[p.Group]++
		}
	}
	g.Split = elsewhere.Split
	for name, running := range elsewhere.running {
		if part := l.Part(name); part != nil && !g.Finishing {
			left[name] = max(0, part.Min-running)
		}
	}
	first := oldest(members).Object
	owners, _ := b.owners.lineageOf(first)
	b.priorities.setQueueAndPriority(g, append([]map[string]string{l.Labels}, b.labelsOf(owners, first)...), first, nil)
	describe(g, labels.Merge(pg.annotations, l.Annotations))
	b.setParts(g, l, left)
	return append(gangs, g)
}
