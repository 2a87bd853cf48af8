package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// turn is a gang with one of its claims.
type turn struct {
	claim claim
	gang  *gang.Info
}

// keepClaims puts the pods of the gangs that have a claim or a complete request on their promised nodes, and returns these gangs.
func (tu *turns) keepClaims(complete []*snapshot.CapacityRequest) (promised []turn) {
	promised, _ = tu.claimants()
	for _, b := range complete {
		if !b.Warm {
			promised = append(promised, turn{purchased, tu.gangs[b.Gang]})
		}
	}
	tu.promises.keepPromises(promised)
	return promised
}

// scheduleClaims gives gangs the capacity that they have a claim to, and then drops the promises that are left. The gangs get anything
// beyond that when it is their queue's turn.
func (tu *turns) scheduleClaims(promised []turn) {
	claimants, growing := tu.claimants()
	for _, g := range growing {
		if o := tu.outcome(g); len(o.Elastic) > 0 {
			tu.pushNextUnit(o)
		}
	}
	for _, t := range claimants {
		tu.satisfy(t.claim, t.gang)
		if o := tu.outcome(t.gang); tu.isHolder(t.claim, o) {
			tu.holders = append(tu.holders, o)
		}
	}
	for _, t := range promised {
		tu.promises.liftGang(t.gang)
	}
}

// claimants returns the claims in the order in which they are served, and the running gangs without a claim that may grow.
func (tu *turns) claimants() (turns []turn, growing []*gang.Info) {
	if s := tu.snapshot; len(tu.started)+len(s.CapacityRequests)+len(s.Relocations)+len(s.Autoscaler.Waits) == 0 {
		return nil, nil // No gang can have a claim, so the pass over all gangs is not needed.
	}
	for _, g := range tu.ordered {
		if g.Settled || (tu.outcomes[g] != nil && tu.outcomes[g].Result.Holds) {
			continue
		}
		switch c := tu.claimOf(g); {
		case c < purchased && tu.purchases[g.ID] != nil: // The gang's other pods still have a claim to the nodes that were bought for it.
			turns = append(turns, turn{c, g}, turn{purchased, g})
		case c != unclaimed:
			turns = append(turns, turn{c, g})
		case g.HasMinimum:
			growing = append(growing, g)
		}
	}
	slices.SortStableFunc(turns, func(a, b turn) int {
		return cmp.Or(cmp.Compare(a.claim, b.claim), cmp.Compare(b.gang.Priority, a.gang.Priority), a.gang.Created.Compare(b.gang.Created))
	})
	return turns, growing
}

// satisfy gives a gang the capacity that it has a claim to. An item that finds none is tried again when it is its queue's turn.
func (tu *turns) satisfy(c claim, g *gang.Info) {
	o := tu.outcome(g)
	if c == purchased && tu.cannotUseBoughtNodes(g) {
		tu.promises.liftGang(g)
		tu.reserveBoughtNodes(g)
	} else {
		for item := range tu.itemsOf(g) {
			if tu.satisfyItem(c, item) && c != purchased && c != granted && !tu.hasNoTurn(g) { // The other claims cover only one item.
				return
			}
		}
	}
	if g.HasMinimum {
		tu.pushNextUnit(o)
		return
	}
	for item := tu.nextAhead(o, 0); item != nil; item = tu.nextAhead(o, item.Unit.Order+1) {
		tu.scheduleAhead(item, func(w way) bool { return w == way{upTo: placement.Booting, promised: true} })
	}
}

// cannotUseBoughtNodes reports whether none of a gang's pods can use its nodes right now.
func (tu *turns) cannotUseBoughtNodes(g *gang.Info) bool {
	return (tu.nextItem(g) != nil && tu.itemForPurchase(g) == nil) || tu.hasBoughtForRestart(g)
}

// satisfyItem gives one item the capacity that it has a claim to, and reports whether there is any.
func (tu *turns) satisfyItem(c claim, item *queue.Item) bool {
	g, o := item.Gang, tu.outcome(item.Gang)
	if part := tu.chooser.bindPart(item); part.Holds {
		tu.record(part.Item, part)
		return true
	}
	if blocked := tu.rules.blocked(item); blocked != nil {
		tu.promises.lift(item.Pods)
		// If other work took the capacity of a partly bound gang during the pause after a failed start, it would lose its bound pods too.
		pauses := c == lostMembers && blocked.Cause == facts.StartFailed && item.Unit == nil
		if pauses && tu.chooser.take(item, func(w way) bool { return onUsableNodes(w) && !w.evicts }).Holds {
			tu.promises.renew(g, item.Pods)
		}
		return false
	}
	if c == granted && !tu.isGranted(g, item.Unit) {
		return false
	}
	var result facts.Result
	if tu.rules.isPermitted(item) {
		o.AwaitsRestart = tu.hasBoughtForRestart(g) && !tu.finder.fits(item, placement.Booting)
		result = tu.takeClaimed(c, item)
	}
	if result.Holds {
		tu.record(item, result)
		if item.Unit == nil { // The minimum may have taken places of the elastic pods.
			tu.promises.keepPromise(g, c)
		}
		return true
	}
	tu.promises.lift(item.Pods)
	if c == planned && result.OverBudget == nil {
		tu.reserver.reserve(item)
	} else if c <= vacated {
		o.AwaitsRoom = tu.finder.holdRoom(item)
	}
	return false
}

// takeClaimed places an item in one of the ways that its claim covers.
func (tu *turns) takeClaimed(c claim, item *queue.Item) facts.Result {
	if c == relocated && tu.promises.keepsDestinations(item.Gang) {
		if result := tu.chooser.take(item, func(w way) bool { return w == way{promised: true} }); result.Holds {
			return result
		}
	}
	// A gang that was moved waits for its destinations. What is free before then may be the very node that it was to leave.
	covers, waits := tu.rules.scopeOf(c, item), c == relocated && tu.promises.isStillOccupied(item)
	return tu.chooser.take(item, func(w way) bool { return covers(w) && (!waits || !onlyFree(w)) })
}

// itemForPurchase returns the item for which a gang's nodes were bought, or nil if no item is permitted to start. A request does not record
// which subgroup it is for. The result is therefore the first permitted item that has a promise, or the first permitted item if none
// has.
func (tu *turns) itemForPurchase(g *gang.Info) (first *queue.Item) {
	for item := range tu.itemsOf(g) {
		if !tu.rules.isPermitted(item) {
			continue
		}
		if item.Unit == nil || len(tu.outcome(g).Open) == 1 || tu.promises.hasPromise(item) {
			return item
		}
		first = cmp.Or(first, item)
	}
	return first
}

// reserveBoughtNodes reserves the nodes that were bought for a gang, and returns them.
func (tu *turns) reserveBoughtNodes(g *gang.Info) (reserved []*placement.Node) {
	for _, n := range tu.snapshot.Nodes {
		if node := tu.nodes.ByName[n.Name]; node != nil && node.Reservation == nil && tu.boughtFor(g, node.Node) {
			reserved = append(reserved, node)
		}
	}
	for _, node := range tu.nodes.Upcoming {
		if node.Reservation == nil && tu.boughtFor(g, node.Node) {
			reserved = append(reserved, node)
		}
	}
	for _, node := range reserved {
		tu.nodes.Reserve(node, placement.Reservation{Gang: g})
	}
	return reserved
}
