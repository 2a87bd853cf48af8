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

// keepPromises puts the waiting pods of the gangs that have a claim on their promised nodes. A place that no longer fits is dropped.
func (d *decision) keepPromises(claimants []turn) {
	d.findPromisedNodes()
	for _, r := range d.snapshot.Relocations {
		d.keepForReplacements(r)
	}
	for _, t := range claimants {
		d.keepPromise(t.gang, t.claim)
	}
}

// keepPromise puts back those pods of a gang that have no node in the model and are covered by a claim. Pods without a place get the nodes
// that were bought for the gang, which is all that a new leader knows.
func (d *decision) keepPromise(g *gang.Info, c claim) {
	places := d.placesOf(g)
	if len(places) == 0 && !d.buyers[g.ID] {
		return
	}
	minimum, elastic := d.waitingPods(g)
	minimum, places = d.putBack(minimum, places)
	if c >= purchased { // These claims give elastic pods no right to the capacity that other gangs could use.
		places = slices.DeleteFunc(places, func(p place) bool { return !d.boughtFor(g, p.node.Node) })
	}
	elastic, _ = d.putBack(elastic, places)
	if d.buyers[g.ID] {
		d.putOnBoughtNodes(g, minimum, elastic)
	}
}

// waitingPods returns the pods of a gang that have neither had their turn nor been put back.
func (d *decision) waitingPods(g *gang.Info) (minimum, elastic []*snapshot.Pod) {
	o := d.outcome(g)
	if !o.Result.Holds {
		minimum = slices.Clone(g.Missing)
	}
	for _, u := range o.Open {
		for ; u != nil && !u.Opportunistic && d.wanted(g, u); u = u.Next {
			elastic = append(elastic, u.Pods...)
		}
	}
	isKept := func(p *snapshot.Pod) bool { return d.kept[p] }
	return slices.DeleteFunc(minimum, isKept), slices.DeleteFunc(elastic, isKept)
}

// putBack gives each pod the first place of its subgroup that still fits. It returns the pods and the places that are left.
func (d *decision) putBack(pods []*snapshot.Pod, places []place) (unplaced []*snapshot.Pod, unused []place) {
	for _, p := range pods {
		k := -1
		if last := len(unplaced) - 1; last < 0 || !areAlike(unplaced[last], p) {
			k = slices.IndexFunc(places, func(at place) bool { return at.subgroup == p.Group && d.keepOn(p, at.node) })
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
func (d *decision) putOnBoughtNodes(g *gang.Info, minimum, elastic []*snapshot.Pod) {
	if g.MissingRequest.MilliGPU > 0 { // A head is usually meant for another node.
		minimum = slices.DeleteFunc(minimum, func(p *snapshot.Pod) bool { return p.Request.MilliGPU == 0 })
	}
	pods := slices.Concat(minimum, elastic)
	slices.SortStableFunc(pods, func(a, b *snapshot.Pod) int { return b.Request.Compare(a.Request) })
	bought := placement.Search{Accept: func(n *placement.Node) bool { return d.boughtFor(g, n.Node) }}
	var failed *snapshot.Pod
	for _, p := range pods {
		if (failed != nil && areAlike(failed, p)) || !d.keep(p, bought) {
			failed = p
		}
	}
}

func (d *decision) keepOn(p *snapshot.Pod, n *placement.Node) bool {
	return d.keep(p, placement.Search{Pinned: map[*snapshot.Pod]*placement.Node{p: n}})
}

// keep places a pod until its turn, and reports whether it fits. The constraints of its gang are checked at that turn, and any error is
// reported then.
func (d *decision) keep(p *snapshot.Pod, search placement.Search) bool {
	search.UpTo, search.AnyDomain = placement.Booting, true
	ok, _ := d.nodes.Place([]*snapshot.Pod{p}, search)
	if ok {
		d.setPromised(p, d.nodes.NodeOf(p), true)
	}
	return ok
}

func (d *decision) setPromised(p *snapshot.Pod, n *placement.Node, isKept bool) {
	node, wasKept := d.promised[p], d.kept[p]
	d.promised[p], d.kept[p] = n, isKept
	d.journal.Record(func() { d.promised[p], d.kept[p] = node, wasKept })
}

// lift takes pods off their promised nodes, because it is their turn. It reports whether any of them was there.
func (d *decision) lift(pods []*snapshot.Pod) (lifted bool) {
	for _, p := range pods {
		if d.kept[p] {
			d.nodes.Unplace(p, d.promised[p])
			d.setPromised(p, d.promised[p], false)
			lifted = true
		}
	}
	return lifted
}

// liftGang is like lift, for all pods of a gang.
func (d *decision) liftGang(g *gang.Info) (lifted bool) {
	if len(d.kept) == 0 {
		return false
	}
	lifted = d.lift(g.Missing)
	for k := range g.Elastic {
		lifted = d.lift(g.Elastic[k].Pods) || lifted
	}
	return lifted
}

// hasPromise reports whether an item was promised a place. A minimum may look elsewhere for some of its pods.
func (d *decision) hasPromise(item *queue.Item) bool {
	if item.Unit == nil {
		return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { return d.promised[p] != nil })
	}
	return !slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { return d.promised[p] == nil })
}

// waitingBeside returns the pods that are kept on an item's promised nodes, where some pods still have to terminate.
func (d *decision) waitingBeside(item *queue.Item) (pods []*snapshot.Pod) {
	draining := map[*placement.Node]bool{}
	for _, p := range item.Pods {
		if n := d.promised[p]; n != nil && n.Free() != n.FreeSoon() {
			draining[n] = true
		}
	}
	for k := 0; len(draining) > 0 && k < len(d.nodes.Changes); k++ {
		p := d.nodes.Changes[k].Pod
		if d.kept[p] && draining[d.promised[p]] && !slices.Contains(pods, p) {
			pods = append(pods, p)
		}
	}
	return pods
}

// withoutKept removes the pods from some placements that are only kept there until their turn.
func (d *decision) withoutKept(placed []snapshot.PlannedChange) []snapshot.PlannedChange {
	return slices.DeleteFunc(placed, func(c snapshot.PlannedChange) bool { return d.kept[c.Pod] })
}
