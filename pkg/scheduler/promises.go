package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A decision records where it has placed the pods that it could not bind. The next decision puts them back before anybody has a turn, so no
// gang takes what was bought, vacated or reserved for another. The pods stay there until their own turn. What a gang does not need of its
// nodes remains free for others.

// promises keeps the places of the pods that wait.
type promises struct {
	*decision
	rules *rules

	// promised has the node that each pod was promised.
	promised map[*snapshot.Pod]*placement.Node
	// kept has the pods that are on their promised nodes in the model, because they have not had their turn yet.
	kept map[*snapshot.Pod]bool
	// newNodes has the promised nodes that may have got another name.
	newNodes map[snapshot.NodeRef]*placement.Node
	// made has the promises of this decision that can still be changed, in the order in which they were made.
	made []promise
	// nestedWork counts the nodes that placeNested has evaluated.
	nestedWork int64
}

// keepPromises puts the waiting pods of the gangs that have a claim on their promised nodes. A place that no longer fits is dropped.
func (pr *promises) keepPromises(claimants []turn) {
	pr.findPromisedNodes()
	for _, r := range pr.snapshot.Relocations {
		pr.keepForReplacements(r)
	}
	isPutBack := map[*gang.Info]bool{} // A gang with two claims must not use each of its places twice.
	for _, t := range claimants {
		if !isPutBack[t.gang] {
			isPutBack[t.gang] = true
			pr.keepPromise(t.gang, t.claim)
		}
	}
}

// keepPromise puts back those pods of a gang that have no node in the model and are covered by a claim. Pods without a place get the nodes
// that were bought for the gang, which is all that a new leader knows.
func (pr *promises) keepPromise(g *gang.Info, c claim) {
	places := pr.placesOf(g)
	if len(places) == 0 && !pr.buyers[g.ID] {
		return
	}
	minimum, elastic := pr.waitingPods(g)
	minimum, places = pr.putBack(minimum, places)
	if c >= purchased { // These claims give elastic pods no right to the capacity that other gangs could use.
		places = slices.DeleteFunc(places, func(p place) bool { return !pr.boughtFor(g, p.node.Node) })
	}
	elastic, _ = pr.putBack(elastic, places)
	if pr.buyers[g.ID] {
		pr.putOnBoughtNodes(g, minimum, elastic)
	}
}

// waitingPods returns the pods of a gang that have neither had their turn nor been put back.
func (pr *promises) waitingPods(g *gang.Info) (minimum, elastic []*snapshot.Pod) {
	o := pr.outcome(g)
	if !o.Result.Holds {
		minimum = slices.Clone(g.Missing)
	}
	for _, u := range o.Open {
		for ; u != nil && !u.Opportunistic && pr.wanted(g, u); u = u.Next {
			elastic = append(elastic, u.Pods...)
		}
	}
	isKept := func(p *snapshot.Pod) bool { return pr.kept[p] }
	return slices.DeleteFunc(minimum, isKept), slices.DeleteFunc(elastic, isKept)
}

// putBack gives each pod the first place of its subgroup that still fits. It returns the pods and the places that are left.
func (pr *promises) putBack(pods []*snapshot.Pod, places []place) (unplaced []*snapshot.Pod, unused []place) {
	for _, p := range pods {
		k := -1
		if last := len(unplaced) - 1; last < 0 || !areAlike(unplaced[last], p) {
			k = slices.IndexFunc(places, func(at place) bool { return at.subgroup == p.Group && pr.keepOn(p, at.node) })
		}
		if k < 0 {
			unplaced = append(unplaced, p)
		} else {
			places = slices.Delete(places, k, k+1)
		}
	}
	return unplaced, places
}

func areAlike(a, b *snapshot.Pod) bool {
	return a.Group == b.Group && a.Class == b.Class && a.Request == b.Request
}

// putOnBoughtNodes puts pods on the nodes that were bought for their gang. The largest go first, because a worker with one GPU could
// otherwise take the only node that suits a worker with four.
func (pr *promises) putOnBoughtNodes(g *gang.Info, minimum, elastic []*snapshot.Pod) {
	if g.MissingRequest.MilliGPU > 0 { // A head is usually meant for another node.
		minimum = slices.DeleteFunc(minimum, func(p *snapshot.Pod) bool { return p.Request.MilliGPU == 0 })
	}
	pods := slices.Concat(minimum, elastic)
	slices.SortStableFunc(pods, func(a, b *snapshot.Pod) int { return b.Request.Compare(a.Request) })
	bought := placement.Search{Accept: func(n *placement.Node) bool { return pr.boughtFor(g, n.Node) }}
	var failed *snapshot.Pod
	for _, p := range pods {
		if (failed != nil && areAlike(failed, p)) || !pr.keep(p, bought) {
			failed = p
		}
	}
}

func (pr *promises) keepOn(p *snapshot.Pod, n *placement.Node) bool {
	return pr.keep(p, placement.Search{Pinned: map[*snapshot.Pod]*placement.Node{p: n}})
}

// keep places a pod until its turn, and reports whether it fits. The constraints of its gang are checked at that turn, and any error is
// reported then.
func (pr *promises) keep(p *snapshot.Pod, search placement.Search) bool {
	search.UpTo, search.AnyDomain = placement.Booting, true
	ok, _ := pr.nodes.Place([]*snapshot.Pod{p}, search)
	if ok {
		pr.setPromised(p, pr.nodes.NodeOf(p), true)
	}
	return ok
}

func (pr *promises) setPromised(p *snapshot.Pod, n *placement.Node, isKept bool) {
	node, wasKept := pr.promised[p], pr.kept[p]
	pr.promised[p], pr.kept[p] = n, isKept
	pr.journal.Record(func() { pr.promised[p], pr.kept[p] = node, wasKept })
}

// lift takes pods off their promised nodes, because it is their turn. It reports whether any of them was there.
func (pr *promises) lift(pods []*snapshot.Pod) (lifted bool) {
	for _, p := range pods {
		if pr.kept[p] {
			pr.nodes.Unplace(p, pr.promised[p])
			pr.setPromised(p, pr.promised[p], false)
			lifted = true
		}
	}
	return lifted
}

// liftGang is like lift, for all pods of a gang.
func (pr *promises) liftGang(g *gang.Info) (lifted bool) {
	if len(pr.kept) == 0 {
		return false
	}
	lifted = pr.lift(g.Missing)
	for k := range g.Elastic {
		lifted = pr.lift(g.Elastic[k].Pods) || lifted
	}
	return lifted
}

// hasPromise reports whether an item was promised a place. A minimum may look elsewhere for some of its pods.
func (pr *promises) hasPromise(item *queue.Item) bool {
	if item.Unit == nil {
		return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { return pr.promised[p] != nil })
	}
	return !slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { return pr.promised[p] == nil })
}

// isStillOccupied reports whether terminating pods use a place that is kept for an item.
func (pr *promises) isStillOccupied(item *queue.Item) bool {
	return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { return pr.kept[p] && pr.promised[p].Free() != pr.promised[p].FreeSoon() })
}

// waitingBeside returns the pods that are kept on an item's promised nodes, where some pods still have to terminate.
func (pr *promises) waitingBeside(item *queue.Item) (pods []*snapshot.Pod) {
	draining := map[*placement.Node]bool{}
	for _, p := range item.Pods {
		if n := pr.promised[p]; n != nil && n.Free() != n.FreeSoon() {
			draining[n] = true
		}
	}
	for k := 0; len(draining) > 0 && k < len(pr.nodes.Changes); k++ {
		p := pr.nodes.Changes[k].Pod
		if pr.kept[p] && draining[pr.promised[p]] && !slices.Contains(pods, p) {
			pods = append(pods, p)
		}
	}
	return pods
}

// withoutKept removes the pods from some placements that are only kept there until their turn.
func (pr *promises) withoutKept(placed []snapshot.PlannedChange) []snapshot.PlannedChange {
	return slices.DeleteFunc(placed, func(c snapshot.PlannedChange) bool { return pr.kept[c.Pod] })
}
