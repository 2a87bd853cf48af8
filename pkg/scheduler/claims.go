package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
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
	planned                  // The last decision reserved capacity for the gang, or promised it booting nodes (see claimBooting).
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

// scheduleClaims gives gangs the capacity that they have a claim to. They get anything beyond that when it is their queue's turn. It also
// adds the next elastic unit of each running gang to its queue.
func (d *decision) scheduleClaims() {
	if s := d.snapshot; len(d.started)+len(s.CapacityRequests)+len(s.Relocations)+len(s.Autoscaler.Waits) == 0 {
		return // No gang can have a claim, so the pass over all gangs is not needed.
	}
	d.holdForRelocated()
	var claims [unclaimed][]*gang.Info
	for _, g := range d.ordered {
		if g.Settled || d.outcomes[g] != nil && d.outcomes[g].Result.Holds {
			continue
		}
		if c := d.claimOf(g); c != unclaimed {
			claims[c] = append(claims[c], g)
			if c < purchased && d.purchases[g.ID] != nil { // The gang's other pods still have a claim to the nodes that were bought for it.
				claims[purchased] = append(claims[purchased], g)
			}
		} else if g.HasMinimum {
			if o := d.outcome(g); len(o.Elastic) > 0 {
				d.pushNextUnit(o)
			}
		}
	}
	var turns []turn
	for c, gangs := range claims {
		slices.SortStableFunc(gangs, func(a, b *gang.Info) int {
			return cmp.Or(cmp.Compare(b.Priority, a.Priority), a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID))
		})
		for _, g := range gangs {
			turns = append(turns, turn{claim(c), g})
		}
	}
	d.satisfyInTurn(turns)
}

// turn is a gang with one of its claims.
type turn struct {
	claim claim
	gang  *gang.Info
}

// satisfyInTurn satisfies claims one after the other. No claim entitles a gang to nodes that were bought for another gang, so placeholders
// occupy these nodes until their gang has its turn.
func (d *decision) satisfyInTurn(turns []turn) {
	placeholders := map[*gang.Info][]snapshot.PlannedChange{}
	for _, t := range turns {
		if t.claim == purchased && t.gang != turns[0].gang {
			placeholders[t.gang] = d.placeholdersOfGang(t.gang)
		}
	}
	for k, t := range turns {
		if t.claim == vacated && (k == 0 || turns[k-1].claim != vacated) {
			for g, placed := range d.placeholdersOfVacated(turns[k:]) {
				placeholders[g] = slices.Concat(placeholders[g], placed)
			}
		}
		d.unplace(placeholders[t.gang])
		d.satisfy(t.claim, t.gang)
		if o := d.outcome(t.gang); (t.claim < purchased && onlyHolds(o)) || onlyAwaitsAutoscaler(o) {
			d.holders = append(d.holders, o)
		}
		if t.claim < purchased && d.purchases[t.gang.ID] != nil { // The gang has a second turn for the nodes that it bought.
			placeholders[t.gang] = d.placeholdersOfGang(t.gang)
		}
	}
}

// satisfy gives a gang the capacity that it has a claim to. A claim only covers capacity that is free or already on its way, so nothing is
// evicted here. The only purchase is made by holdForPurchase, for a gang that has grown. An item that finds no capacity is tried again when
// it is its queue's turn.
//
// The kind of claim determines where the gang looks. A gang that has bought nodes uses these nodes. A relocated gang goes to the nodes that
// were planned for it, or at least avoids the ones that it has just left. A gang with a reservation may also wait for any booting node,
// and its reservation is renewed if it still does not fit. All other gangs use free capacity, the capacity of terminating pods, or their
// own booting nodes.
func (d *decision) satisfy(c claim, g *gang.Info) {
	// If none of the gang's pods can use its nodes right now, they are still kept for it.
	if c == purchased && (d.nextItem(g) != nil && d.itemForPurchase(g) == nil || d.hasBoughtForRestart(g)) {
		d.reserveBoughtNodes(g)
		if g.HasMinimum { // At its queue's turn, the next unit may evict the work that uses up a limit.
			d.pushNextUnit(d.outcome(g))
		}
		return
	}
	for item := range d.itemsOf(g) {
		var result facts.Result
		switch blocked := d.blocked(item); {
		case blocked != nil:
			if c == lostMembers {
				d.keepPlace(item, blocked)
			}
			continue
		case d.queues.Exceeded(g, item.Request, queue.Allocated) != nil:
		case c == purchased && item.Unit == nil:
			result = d.try(item, facts.Result{}, d.awaitAutoscaler, d.holdForPurchase)
		case c == purchased:
			result = d.try(item, facts.Result{}, d.useOwn, d.awaitOwn)
		case c == relocated:
			result = d.try(item, facts.Result{}, d.sparingEmptyNodes(d.onDestinations(placement.Free, plan.Running)),
				d.onDestinations(placement.Terminating, plan.WaitingForPreemption), d.useElsewhere, d.awaitElsewhere, d.useFree, d.awaitTerminating)
		case c == granted && !d.isGranted(g, item.Unit):
		case c == planned && item.Unit == nil && (d.preemptionDelay(g) == 0 || !d.evictsFirst(g)):
			result = d.try(item, facts.Result{}, d.useFree, d.awaitTerminating, d.awaitBooting)
		case d.purchases[g.ID] != nil && item.Unit == nil:
			result = d.try(item, facts.Result{}, d.useFree, d.awaitTerminating, d.awaitAutoscaler, d.holdForPurchase)
		default:
			result = d.try(item, facts.Result{}, d.sparingEmptyNodes(d.useFree), d.awaitTerminating, d.awaitOwn, d.keepAwaiting)
		}
		if !result.Holds {
			if c == planned && result.OverBudget == nil {
				d.reserve(item)
			} else if c <= vacated {
				d.outcome(g).AwaitsRoom = d.holdRoom(item)
			}
			continue
		}
		d.record(item, result)
		if c != purchased && c != granted { // The other claims cover only one item.
			return
		}
	}
	if g.HasMinimum {
		d.pushNextUnit(d.outcome(g))
	} else {
		d.holdAhead(d.outcome(g))
	}
}

// keepPlace keeps capacity for the missing pods of a partly bound gang during the pause after a failed start. If other work took that
// capacity, the gang would lose its bound pods as well.
func (d *decision) keepPlace(item *queue.Item, blocked *facts.Result) {
	if blocked.Cause == facts.StartFailed && item.Unit == nil && d.queues.Exceeded(item.Gang, item.Request, queue.Allocated) == nil {
		if d.try(item, facts.Result{}, d.useFree, d.awaitTerminating).Holds {
			d.holdStandIns(item.Gang, item.Pods)
		}
	}
}

// awaitOwn places pods on nodes that were bought for their gang and are booting.
func (d *decision) awaitOwn(item *queue.Item) facts.Result {
	progress := d.purchases[item.Gang.ID]
	if progress == nil {
		return facts.Result{}
	}
	own := placement.Search{UpTo: placement.Booting, Accept: func(n *placement.Node) bool { return d.boughtFor(item.Gang, n) }}
	if !d.place(item, own, plan.WaitingForNodes).Holds {
		return facts.Result{}
	}
	return facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: progress, ETA: progress.ETA}
}

// wanted reports whether an elastic unit should be scheduled now. Workers are skipped if their group is not supposed to have that many, or
// if their cluster is idle. Workers that do not exist yet are also skipped while another client writes the group's replicas, or while
// KubeRay is unable to create the group's pods.
func (d *decision) wanted(g *gang.Info, u *gang.Unit) bool {
	if u.Replicas == 0 {
		return true
	}
	grp, resizes := g.Group(u.Group), g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr
	switch {
	case resizes && u.First+u.Replicas > scaling.WantedReplicas(g.Gang, grp, d.now):
		return false
	case scaling.StaysIdle(g.Gang, d.idlePolicyOf(g), d.now):
		return false
	case u.Exists():
		return true
	case resizes && d.now.Before(g.Ray.FieldConflictUntil):
		d.requeueAt(g.Ray.FieldConflictUntil)
		return false
	}
	return !d.isStalled(grp.Workers)
}

// isStalled is like scaling.IsStalled, but also asks for another decision at the time when the answer may change.
func (d *decision) isStalled(w *snapshot.WorkerGroup) bool {
	if w.Missing > 0 && !w.Withheld {
		d.requeueAt(w.MissingSince.Add(scaling.PodCreationTimeout))
	}
	return scaling.IsStalled(w, d.now)
}

// isGranted reports whether capmgr has recently raised the replicas of a worker group to make room for this unit.
func (d *decision) isGranted(g *gang.Info, u *gang.Unit) bool {
	if u == nil || u.Replicas == 0 {
		return false
	}
	w := g.Group(u.Group).Workers
	return u.First < w.Replicas && d.now.Before(w.LastScaleUp.Add(scaling.PodCreationTimeout))
}

// claimAfter is how long other gangs may overtake a gang that is waiting for nodes which were not bought for it. It is longer than most
// boots.
const claimAfter = 5 * time.Minute

// claimBooting handles a gang that is waiting for booting nodes which were not bought for it. After claimAfter, the gang gets a claim to
// these nodes in the next decision, so that it is not overtaken forever.
//
// If they are spare nodes, the gang gets the claim at once. Without the spare nodes it would have bought its own, and nobody could have
// taken those away from it.
func (d *decision) claimBooting(o *facts.Outcome) {
	r := &o.Result
	if r.AwaitsAutoscaler() { // The wait itself is its claim.
		return
	}
	if r.Holds && r.Purchase == nil && r.Progress == nil && (slices.ContainsFunc(r.Placed, d.isOnSpareNode) ||
		d.hasPassed(o.WaitingSince().Add(min(claimAfter, cmp.Or(d.preemptionDelay(o.Info), claimAfter))))) {
		d.plan.AwaitingNodes = append(d.plan.AwaitingNodes, o.ID)
	}
}

// isOnSpareNode reports whether a pod is placed on a node that is being bought as spare capacity, and not for a particular gang.
func (d *decision) isOnSpareNode(c snapshot.PlannedChange) bool {
	return slices.ContainsFunc(d.snapshot.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return b.Warm && isOfRequest(c.Node, b)
	})
}
