package scheduler

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pods that are placed early in a decision could take nodes that were bought for pods whose turn comes later, and these nodes would then
// have to be bought again. To prevent that, the later pods are put on their nodes in advance, as placeholders. Unlike reserving whole
// nodes, this leaves the spare capacity on the nodes to other pods. The caller removes the placeholders again with unplace.

// placeholdersOfGang puts the pending GPU pods of a gang on the nodes that were bought for it.
func (d *decision) placeholdersOfGang(g *gang.Info) []snapshot.PlannedChange {
	before := len(d.nodes.Changes)
	pods := slices.DeleteFunc(slices.Clone(g.Missing), func(p *snapshot.Pod) bool { return p.Request.MilliGPU == 0 })
	if !d.outcome(g).Result.Holds && !d.placeOnOwn(g, pods) { // Some of the pods may be meant for other nodes.
		for k := range pods {
			d.placeOnOwn(g, pods[k:k+1])
		}
	}
	d.placeUnitsOnOwn(g, func(u *gang.Unit) bool { return u.Pods[0].Request.MilliGPU > 0 })
	return d.nodes.Changes[before:]
}

// placeholdersOfIncomplete keeps the gangs of complete requests off the usable nodes of gangs that are still waiting for other nodes.
func (d *decision) placeholdersOfIncomplete(complete []*snapshot.CapacityRequest) (placed []snapshot.PlannedChange) {
	if len(complete) == 0 {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(d.purchases)) {
		if !slices.ContainsFunc(complete, func(b *snapshot.CapacityRequest) bool { return b.Gang == id }) {
			placed = append(placed, d.placeholdersOfGang(d.gangs[id])...)
		}
	}
	return placed
}

// placeholdersOfVacated handles gangs for which others were evicted in different decisions. If the first one chose its nodes freely, it
// might take the capacity that was vacated for a later one, which would then evict again. It might also take the capacity that was held for
// the missing pods of a running gang. In that case, all of them get placeholders on nodes where they fit together.
func (d *decision) placeholdersOfVacated(turns []turn) map[*gang.Info][]snapshot.PlannedChange {
	var all, minimums []hold
	for _, t := range turns {
		if t.claim != vacated && t.claim != lostMembers || d.purchases[t.gang.ID] != nil {
			continue
		}
		if item := d.nextItem(t.gang); item != nil && d.isPermitted(item) {
			all = append(all, hold{item: item, pods: item.Pods, upTo: placement.Terminating})
			if t.claim == vacated && item.Unit == nil {
				minimums = append(minimums, all[len(all)-1])
			}
		}
	}
	if placeholders := d.placeholdersOf(all); placeholders != nil || len(minimums) == len(all) {
		return placeholders
	}
	return d.placeholdersOf(minimums)
}

// placeholdersOf places some holds if they fit together, but not in their order. Otherwise, it returns nil.
func (d *decision) placeholdersOf(holds []hold) map[*gang.Info][]snapshot.PlannedChange {
	if len(holds) < 2 || !areFew(holds) {
		return nil
	}
	checkpoint, before := d.journal.Checkpoint(), len(d.nodes.Changes)
	if d.placeInOrder(holds) < 0 || !d.placeTogether(holds) {
		d.journal.Rollback(checkpoint)
		return nil
	}
	placeholders := map[*gang.Info][]snapshot.PlannedChange{}
	for _, h := range holds {
		placeholders[h.item.Gang] = d.nodes.PlacedSince(before, h.item.Gang.ID)
	}
	return placeholders
}

// placeholdersOfLargerUnits puts a gang's later units on the nodes that were bought for it, if their pods are larger than the item's pods.
// Otherwise, a worker with one GPU could take the only node that suits a worker with four.
func (d *decision) placeholdersOfLargerUnits(item *queue.Item) []snapshot.PlannedChange {
	if !d.buyers[item.Gang.ID] {
		return nil
	}
	if item.Unit == nil {
		return d.placeholdersBesideMinimum(item)
	}
	before := len(d.nodes.Changes)
	d.placeUnitsOnOwn(item.Gang, func(u *gang.Unit) bool {
		return u.Group != item.Unit.Group && u.Pods[0].Request.Compare(item.Pods[0].Request) > 0
	})
	return d.nodes.Changes[before:]
}

// placeholdersBesideMinimum puts the elastic units of a gang on its nodes, unless that delays its minimum. Otherwise a
// small pod of the minimum that also fits elsewhere, such as a Ray head, would take a node that was bought for a worker.
func (d *decision) placeholdersBesideMinimum(item *queue.Item) []snapshot.PlannedChange {
	isAtRisk := func(u *gang.Unit) bool {
		request := u.Pods[0].Request
		return slices.ContainsFunc(item.Pods, func(p *snapshot.Pod) bool { // Pods without GPUs avoid GPU nodes anyway.
			return p.Request.Compare(request) < 0 && (p.Request.MilliGPU > 0 || request.MilliGPU == 0)
		})
	}
	if !slices.ContainsFunc(d.outcome(item.Gang).Open, isAtRisk) {
		return nil
	}
	fits := func(search placement.Search) bool {
		defer d.journal.Rollback(d.journal.Checkpoint())
		return d.place(item, search, plan.WaitingForNodes).Holds
	}
	search := placement.Search{UpTo: placement.Free}
	if !fits(search) {
		search.UpTo = placement.Booting
	}
	checkpoint, before := d.journal.Checkpoint(), len(d.nodes.Changes)
	d.placeUnitsOnOwn(item.Gang, isAtRisk)
	if !fits(search) {
		d.journal.Rollback(checkpoint)
	}
	return d.nodes.Changes[before:]
}

// placeUnitsOnOwn places the chosen elastic units that have no result yet on the gang's own nodes. In each group, it stops at the first
// unit that does not fit.
func (d *decision) placeUnitsOnOwn(g *gang.Info, chosen func(*gang.Unit) bool) {
	for _, u := range d.outcome(g).Open {
		for u != nil && chosen(u) && !u.Opportunistic && d.wanted(g, u) && d.placeOnOwn(g, u.Pods) {
			u = u.Next
		}
	}
}

// placeOnOwn places all of the pods, or none of them, on the nodes that were bought for their gang. The nodes may still be booting.
func (d *decision) placeOnOwn(g *gang.Info, pods []*snapshot.Pod) bool {
	own := placement.Search{UpTo: placement.Booting, Gang: g, Accept: func(n *placement.Node) bool { return d.boughtFor(g, n) }}
	ok, _ := d.nodes.Place(pods, own) // An error is reported when these pods have their turn.
	return ok
}
