package gang

import (
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Restarted returns the gang as it would be if all of its pods were evicted and created again. It has another ID, so
// that the present pods do not tie it to their zone, domain or GPU model.
func (i *Info) Restarted() *Info {
	g := *i.Gang
	g.ID, g.Members, g.Groups = g.ID+restartedSuffix, nil, slices.Clone(g.Groups)
	for k := range g.Groups {
		g.Groups[k].Expected = nil
	}
	for _, p := range slices.Concat(i.Running, i.Missing) {
		successor := successorOf(p)
		successor.GPUModel = ""
		g.Members = append(g.Members, successor)
	}
	slices.SortStableFunc(g.Members, func(a, b *snapshot.Pod) int { return a.Rank - b.Rank })
	again := New(&g)
	again.RestartOf = i
	return again
}

// Moved is like Restarted, but only some running pods are created again. It leaves out the pods that have no node or are leaving anyway,
// and also returns the new pods.
func (i *Info) Moved(pods []*snapshot.Pod, isLeaving func(*snapshot.Pod) bool) (again *Info, successors []*snapshot.Pod) {
	g := *i.Gang
	g.ID, g.Members = g.ID+restartedSuffix, nil
	for _, p := range i.Running {
		if slices.Contains(pods, p) {
			successors = append(successors, successorOf(p))
		} else if !isLeaving(p) {
			g.Members = append(g.Members, p)
		}
	}
	g.Members = append(g.Members, successors...)
	again = New(&g)
	again.RestartOf = i
	slices.SortStableFunc(successors, func(a, b *snapshot.Pod) int { return b.Request.Compare(a.Request) })
	return again, successors
}

// successorOf returns the pending pod that will replace another one.
func successorOf(p *snapshot.Pod) *snapshot.Pod {
	successor := *p
	successor.Gang, successor.Node, successor.Sharing.Groups = p.Gang+restartedSuffix, "", nil
	if p.Object != nil {
		successor.Object = new(*p.Object)
		successor.Object.UID, successor.Object.Spec.NodeName = "", ""
	}
	if p.Follows != "" && !p.Expected { // The new pod will follow another first pod. Its class is unknown without the node selector.
		successor.Class, successor.Object.Spec.NodeSelector = "", maps.Clone(p.Object.Spec.NodeSelector)
		delete(successor.Object.Spec.NodeSelector, p.Follows)
	}
	return &successor
}

const restartedSuffix = "/restarted"

// OriginalID returns the ID that a gang has in the snapshot, even if it is a result of Restarted.
func OriginalID(id snapshot.GangID) snapshot.GangID {
	return snapshot.GangID(strings.TrimSuffix(string(id), restartedSuffix))
}

// Lacking returns the pods that the minimum still needs, with stand-ins for those that their controller has yet to create.
func (i *Info) Lacking() []*snapshot.Pod {
	pods := slices.Clone(i.Missing)
	for _, grp := range i.Groups {
		for range i.NotCreated[grp.Name] {
			pods = append(pods, &snapshot.Pod{Group: grp.Name, Request: grp.Request})
		}
	}
	return pods
}

// ReplacementsFirst orders the gangs for whose lost pods room is held before all others.
func ReplacementsFirst(a, b *Info) int {
	switch {
	case a.Place.IsHeld == b.Place.IsHeld:
		return 0
	case a.Place.IsHeld:
		return -1
	}
	return 1
}
