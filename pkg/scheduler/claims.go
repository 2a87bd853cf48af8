package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// claim is the reason why a gang gets capacity before its queue's turn. Claims are served in the order of these constants.
type claim int

const (
	relocated   claim = iota // The gang was evicted because it fits elsewhere.
	vacated                  // Other pods were evicted for the gang.
	resumed                  // capmgr has resumed the gang, and its pods are being created.
	lostMembers              // The gang runs with fewer pods than its minimum.
	granted                  // The gang was granted more workers, and they are being created.
	purchased                // Nodes have been bought for the gang.
	requested                // The cluster's autoscaler has been asked for the gang's nodes.
	planned                  // The last decision reserved capacity for the gang, or let it keep its turn (see keepsTurn).
	unclaimed
)

// claimOf returns the strongest claim that a gang has.
func (d *decision) claimOf(g *gang.Info) claim {
	switch {
	case slices.ContainsFunc(d.snapshot.Relocations, func(r *snapshot.Relocation) bool { return belongsTo(g, r) }):
		return relocated
	case !g.VictimsEvictedAt.IsZero():
		return vacated
	case !g.Ray.ResumedAt.IsZero() && !g.HasMinimum:
		return resumed
	case !g.HasMinimum && len(g.Running) > 0:
		return lostMembers
	case slices.ContainsFunc(g.Elastic, func(u gang.Unit) bool { return d.isGranted(g, &u) }):
		return granted
	case d.purchases[g.ID] != nil:
		return purchased
	case !g.HasMinimum && d.expectsNodes(g, nil):
		return requested
	case g.HasReservation:
		return planned
	}
	return unclaimed
}

// turn is a gang with one of its claims.
type turn struct {
	claim claim
	gang  *gang.Info
}

// scheduleClaims gives gangs the capacity that they have a claim to. They get anything beyond that when it is their queue's turn. The gangs
// of complete requests go first, before others can take any additional capacity that they need.
func (d *decision) scheduleClaims(complete []*snapshot.CapacityRequest) {
	if s := d.snapshot; len(d.started)+len(s.CapacityRequests)+len(s.Relocations)+len(s.Autoscaler.Waits) == 0 {
		return // No gang can have a claim, so the pass over all gangs is not needed.
	}
	claimants, growing := d.claimants()
	promised := slices.Clone(claimants)
	for _, b := range complete {
		if !b.Warm {
			promised = append(promised, turn{purchased, d.gangs[b.Gang]})
		}
	}
	d.keepPromises(promised)
	if len(complete) > 0 {
		for _, b := range complete {
			d.usePurchase(b)
		}
		claimants, growing = d.claimants()
	}
	for _, g := range growing {
		if o := d.outcome(g); len(o.Elastic) > 0 {
			d.pushNextUnit(o)
		}
	}
	for _, t := range claimants {
		d.satisfy(t.claim, t.gang)
		if o := d.outcome(t.gang); (t.claim < purchased && onlyHolds(o)) || onlyAwaitsAutoscaler(o) {
			d.holders = append(d.holders, o)
		}
	}
	for _, t := range promised {
		d.liftGang(t.gang)
	}
}

// claimants returns the claims in the order in which they are served, and the running gangs without a claim that may grow.
func (d *decision) claimants() (turns []turn, growing []*gang.Info) {
	for _, g := range d.ordered {
		if g.Settled || (d.outcomes[g] != nil && d.outcomes[g].Result.Holds) {
			continue
		}
		switch c := d.claimOf(g); {
		case c < purchased && d.purchases[g.ID] != nil: // The gang's other pods still have a claim to the nodes that were bought for it.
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
func (d *decision) satisfy(c claim, g *gang.Info) {
	o := d.outcome(g)
	if c == purchased && d.cannotUseBoughtNodes(g) {
		d.liftGang(g)
		d.reserveBoughtNodes(g)
	} else {
		for item := range d.itemsOf(g) {
			if d.satisfyItem(c, item) && c != purchased && c != granted { // The other claims cover only one item.
				return
			}
		}
	}
	if g.HasMinimum {
		d.pushNextUnit(o)
		return
	}
	for item := d.nextAhead(o, 0); item != nil; item = d.nextAhead(o, item.Unit.Order+1) {
		d.scheduleAhead(item, func(w way) bool { return w == way{upTo: placement.Booting, promised: true} })
	}
}

// cannotUseBoughtNodes reports whether none of a gang's pods can use its nodes right now.
func (d *decision) cannotUseBoughtNodes(g *gang.Info) bool {
	return (d.nextItem(g) != nil && d.itemForPurchase(g) == nil) || d.hasBoughtForRestart(g)
}

// satisfyItem gives one item the capacity that it has a claim to, and reports whether there is any.
func (d *decision) satisfyItem(c claim, item *queue.Item) bool {
	g, o := item.Gang, d.outcome(item.Gang)
	if blocked := d.blocked(item); blocked != nil {
		d.lift(item.Pods)
		// If other work took the capacity of a partly bound gang during the pause after a failed start, it would lose its bound pods too.
		pauses := c == lostMembers && blocked.Cause == facts.StartFailed && item.Unit == nil
		if pauses && d.take(item, func(w way) bool { return onUsableNodes(w) && !w.evicts }).Holds {
			d.renew(g, item.Pods)
		}
		return false
	}
	if c == granted && !d.isGranted(g, item.Unit) {
		return false
	}
	var result facts.Result
	if d.isPermitted(item) {
		o.AwaitsRestart = d.hasBoughtForRestart(g) && !d.fits(item, placement.Booting)
		result = d.take(item, d.scopeOf(c, item))
	}
	if result.Holds {
		d.record(item, result)
		if item.Unit == nil { // The minimum may have taken places of the elastic pods.
			d.keepPromise(g, c)
		}
		return true
	}
	d.lift(item.Pods)
	if c == planned && result.OverBudget == nil {
		d.reserve(item)
	} else if c <= vacated {
		o.AwaitsRoom = d.holdRoom(item)
	}
	return false
}

// scopeOf returns the ways that a claim covers. These are the promised nodes, and other capacity that is free or on its way. A purchase
// gives no right to start on other nodes, but its minimum may hold, buy and count on whatever it needs beside the new ones.
func (d *decision) scopeOf(c claim, item *queue.Item) scope {
	g := item.Gang
	hasBought := item.Unit == nil && d.purchases[g.ID] != nil
	hasReserved := item.Unit == nil && c == planned
	isOverdue := c == planned && d.preemptionDelay(g) > 0 && d.evictsFirst(g)
	return func(w way) bool {
		switch {
		case w.asksAutoscaler:
			return hasBought || (item.Unit == nil && d.expectsNodes(g, nil))
		case w.upTo == placement.Purchased, w.partial:
			return hasBought && w.promised
		case w.evicts:
			return hasBought && w.upTo == placement.Booting
		case w.upTo == placement.Booting:
			return !isOverdue && (w.promised || hasBought || hasReserved)
		}
		return w.promised || (simple(w) && c != purchased)
	}
}

// isGranted reports whether capmgr has recently raised the replicas of a worker group to make room for this unit.
func (d *decision) isGranted(g *gang.Info, u *gang.Unit) bool {
	if u == nil || u.Replicas == 0 {
		return false
	}
	w := g.Group(u.Group).Workers
	return u.First < w.Replicas && d.now.Before(w.LastScaleUp.Add(scaling.PodCreationTimeout))
}
