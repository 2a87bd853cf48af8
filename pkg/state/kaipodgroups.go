package state

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// kaiGroupOf returns the name of the PodGroup of KAI Scheduler in the annotation of a pod; it has no Name if there is
// none.
func kaiGroupOf(p *corev1.Pod) types.NamespacedName {
	return types.NamespacedName{Namespace: p.Namespace, Name: p.Annotations[v1alpha1.PodGroupAnnotation]}
}

// namesKAIGroup reports whether a pod has that annotation. KAI's pod grouper sets it on all pods; for a pod without an
// owner, the name ends with the pod's UID.
func (p *pod) namesKAIGroup() bool {
	name := kaiGroupOf(p.object).Name
	return p.ours && name != "" && !strings.HasSuffix(name, "-"+string(p.object.UID))
}

// setKAIGroupOf puts a pod in the PodGroup that it names if KAI's pod grouper would leave it there.
func (c *Cache) setKAIGroupOf(p *pod) {
	c.podGroups.named = true
	if len(p.object.OwnerReferences) > 0 && p.object.Annotations[v1alpha1.SkipPodGrouperAnnotation] != "true" {
		if owners, _ := c.lineageOf(p); !owners.skipsGrouping() {
			return
		}
	}
	c.need(kinds.PodGroup)
	if g := c.podGroups.kaiByName[kaiGroupOf(p.object)]; g != nil {
		p.podGroup = types.UID(g.ref.UID)
		return
	}
	p.lacksPodGroup = c.awaits(kinds.PodGroup)
}

// setKAIGroup adds or replaces a PodGroup. It returns false if nothing has changed that matters for its pods.
func (c *Cache) setKAIGroup(g *owner) bool {
	name, uid := types.NamespacedName{Namespace: g.ref.Namespace, Name: g.ref.Name}, types.UID(g.ref.UID)
	old := c.podGroups.kaiByName[name]
	c.podGroups.kaiByName[name], c.podGroups.kaiByUID[uid] = g, g
	if g.equals(old) {
		return false
	}
	c.markWorkload(uid)
	if old == nil {
		c.regroupPods(name)
	}
	return true
}

func (c *Cache) removeKAIGroup(name types.NamespacedName) {
	if g := c.podGroups.kaiByName[name]; g != nil {
		delete(c.podGroups.kaiByName, name)
		delete(c.podGroups.kaiByUID, types.UID(g.ref.UID))
		c.markWorkload(types.UID(g.ref.UID))
		c.regroupPods(name)
	}
}

// kaiGroupGangs returns the gang of a PodGroup, and a gang that cannot start for each pod in none of its subgroups.
// The spec of the PodGroup decides; what it leaves out is that of the oldest pod.
func (b *builder) kaiGroupGangs(pg *owner, pods []*snapshot.Pod) (gangs []*snapshot.Gang) {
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
	succeeded := b.cache.podGroups.succeeded[types.NamespacedName{Namespace: g.Namespace, Name: g.Name}]
	g.Finishing = b.cache.gangs.isFinishing(g.ID, succeeded) || g.Deleted
	left := map[string]int{}
	if g.Finishing { // pods that have finished are not replaced
		for _, part := range l.Parts {
			left[part.Name] = 0
		}
		for _, p := range members {
			left[p.Group]++
		}
	}
	first := oldest(members).Object
	owners, _ := b.cache.lineageOf(b.cache.pods.byUID[first.UID])
	b.setRights(g, append([]map[string]string{l.Labels}, b.cache.labelsOf(owners, first)...), first, nil)
	describe(g, labels.Merge(pg.annotations, l.Annotations))
	setParts(g, l, left)
	return append(gangs, g)
}
