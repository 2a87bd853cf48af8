package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A gang that needs most of a limit never starts while smaller ones take whatever becomes free. Later work therefore has to leave it room.
// Whether room is held follows from the age of the workloads alone, so nothing has to be remembered between decisions.

const (
	// holdAfter is how long the first gang of a queue may be overtaken, unless the queue sets reserveAfter.
	holdAfter = time.Hour
	// maxHold is the age from which a running workload is no longer waited for. It is therefore also the longest time for which room is
	// held.
	maxHold = 24 * time.Hour
	// maxHoldTrials is how many later items of a queue are tried beside the gang. The rest is held back unseen.
	maxHoldTrials = 16
)

// heldRoom is the room that the first gang of a queue needs within a limit.
type heldRoom struct {
	// first is the result of that gang.
	first facts.Result
	// awaited has the running gangs that were there before the room was held, and that are expected to end.
	awaited []*gang.Info
	trials  int
	// obstacle is what the latest trial beside an item of another queue has found.
	obstacle facts.Result
}

// holdLimit is called for each item that has found no capacity. If it is the first of its queue that only waits for other work to leave
// room within a limit, and has been overtaken for long enough, that room is held for the rest of the decision.
func (ch *chooser) holdLimit(r *facts.Result) {
	if r.Item == nil || r.Item.Unit != nil || r.MaxGPUs > 0 || ch.limitingQueue(r) == nil {
		return
	}
	q := ch.queues.Of(r.Item.Gang.Queue)
	if ch.held[q] != nil || ch.hopeless[q] == maxHoldTrials {
		return
	}
	if top := ch.highestLimit(q); ch.isOverdue(r.Item.Gang, top) {
		if ch.held[q] = ch.roomFor(r, top); ch.held[q] == nil {
			ch.hopeless[q]++
		}
	}
}

// limitingQueue returns the queue in whose limit a result lacks room, or nil if there is none.
func (ch *chooser) limitingQueue(r *facts.Result) *queue.Queue {
	switch {
	case r.Limit != nil:
		return r.Limit.Queue
	case lacksRoom(r):
		return ch.queues.ByName[r.Unavailable.Limit.Queue]
	}
	return nil
}

// holdsFrom returns the time from which room may be held for a gang.
func (ch *chooser) holdsFrom(g *gang.Info) time.Time {
	q := ch.queues.Of(g.Queue)
	from := g.WaitingSince().Add(cmp.Or(q.ReserveAfter, holdAfter))
	if turn := q.TurnOf(g); turn.After(from) {
		return turn
	}
	return from
}

// isOverdue reports whether the work below a queue has overtaken a gang for long enough.
func (ch *chooser) isOverdue(g *gang.Info, top *queue.Queue) bool {
	return !top.LastStart().Before(g.WaitingSince().Truncate(time.Second)) && !ch.now.Before(ch.holdsFrom(g))
}

// roomFor returns the room that a gang needs among the work below a queue, or nil if waiting for that work would not help.
func (ch *chooser) roomFor(r *facts.Result, top *queue.Queue) *heldRoom {
	g, from := r.Item.Gang, ch.holdsFrom(r.Item.Gang)
	room, ending := &heldRoom{first: *r}, []*gang.Info(nil)
	for _, q := range withDescendants(top) {
		if r.Holds || ch.reclaimsFrom(q, g) {
			continue
		}
		for other := range q.Gangs {
			if other == g || !ch.isWorthAwaiting(other, g, from) {
				continue
			}
			if ending = append(ending, other); ch.startOf(other).Before(from) {
				room.awaited = append(room.awaited, other)
			}
		}
	}
	if !ch.tryAfter(r.Item, ending).Holds {
		return nil
	}
	return room
}

// isWorthAwaiting reports whether a gang has or holds capacity, and may end while room is held for the first one.
func (ch *chooser) isWorthAwaiting(g, first *gang.Info, from time.Time) bool {
	if o := ch.outcomes[g]; g.IsReplica() || (len(g.Running) == 0 && (o == nil || !o.Result.Holds)) {
		return false
	}
	start := ch.startOf(g)
	mayOvertake := g.Priority > first.Priority || g.Queue != first.Queue
	if mayOvertake && start.After(from) { // Such work could prolong the hold for ever.
		start = from
	}
	outlasts := !g.EndsByDeadline && g.ExpectedEnd.After(start.Add(maxHold))
	return !outlasts && !ch.hasPassed(start.Add(maxHold))
}

// startOf returns when the oldest pod of a gang started, or the present time if none has.
func (d *decision) startOf(g *gang.Info) time.Time {
	start := d.now
	for _, p := range g.Running {
		if p.Started.Before(start) {
			start = p.Started
		}
	}
	return start
}

// tryAfter says whether an item could start once some gangs have ended, or which limit is in the way. It changes nothing in the model.
func (ch *chooser) tryAfter(item *queue.Item, ending []*gang.Info) facts.Result {
	defer ch.journal.Rollback(ch.journal.Checkpoint())
	slices.SortFunc(ending, func(a, b *gang.Info) int { return cmp.Compare(a.ID, b.ID) })
	for _, g := range ending {
		freed := snapshot.Resources{}
		if o := ch.outcomes[g]; o != nil && len(g.Running) == 0 {
			freed = heldBy(o)
			ch.unplace(ch.nodes.PlacedSince(0, g.ID))
		}
		for _, p := range g.Running {
			if !ch.victims.IsEvicted(p) {
				ch.nodes.Evict(p, 1)
				freed = freed.Add(p.Request)
			}
		}
		ch.queues.Use(g, freed.Times(-1), snapshot.Resources{})
	}
	if limit := ch.queues.Exceeded(item.Gang, item.Request, queue.Allocated); limit != nil {
		return facts.Result{Limit: limit}
	}
	own, _ := ch.divide(item)
	if ch.finder.place(own, placement.Search{UpTo: placement.Booting}).Holds {
		return facts.Result{Holds: true}
	}
	if ch.market != nil {
		why := ch.trialPurchase(item.Gang).AddLater(own.Pods)
		if r := (facts.Result{Holds: why == nil, Unavailable: why}); r.Holds || ch.limitingQueue(&r) != nil {
			return r
		}
	}
	return facts.Result{Holds: ch.queues.Of(item.Gang.Queue).Guarantees(item.Request, nil)} // It can then reclaim its capacity.
}

// takeBesideHeld is like take, but refuses an item that would use room which is held for another gang.
func (ch *chooser) takeBesideHeld(item *queue.Item, within scope) facts.Result {
	checkpoint, q := ch.journal.Checkpoint(), ch.queues.Of(item.Gang.Queue)
	shared := ch.roomsBelow(ch.highestLimit(q))
	found := ch.take(item, within)
	if !found.Holds {
		return found
	}
	room := ch.held[q]
	if room == nil || !ch.takesRoom(room, &found) {
		k := slices.IndexFunc(shared, func(room *heldRoom) bool { return ch.takesSharedRoom(room, &found) })
		if k < 0 {
			return found
		}
		room = shared[k]
	}
	ch.journal.Rollback(checkpoint)
	return heldBack(item, room.first.Item.Gang)
}

// heldBack returns the result for an item that has to leave room for a gang. That gang is nil if it does not exist yet.
func heldBack(item *queue.Item, awaited *gang.Info) facts.Result {
	return facts.Result{Reason: plan.WaitingForQuota, Cause: facts.ReservedLimit, Gang: item.Gang, Awaited: awaited}
}

// takesRoom reports whether a result uses room that it has to leave to a gang of its own queue.
func (ch *chooser) takesRoom(room *heldRoom, found *facts.Result) bool {
	if !ch.yieldsTo(room, found.Item) || !ch.usesLimitOf(&room.first, found) {
		return false
	}
	room.trials++
	return room.trials > maxHoldTrials || !ch.tryAfter(room.first.Item, room.awaited).Holds
}

// yieldsTo reports whether an item has to leave held room alone.
func (ch *chooser) yieldsTo(room *heldRoom, item *queue.Item) bool {
	g, first := item.Gang, ch.outcome(room.first.Item.Gang)
	if g == first.Info || first.Result.Holds || g.Priority > first.Priority || ch.accounts.isExempt(g, item.Unit, limits.TurnHolds) {
		return false
	}
	endsInTime := first.Reservation != nil && g.ExpectedRuntime > 0 && !ch.now.Add(g.ExpectedRuntime).After(first.Reservation.Start)
	return !endsInTime
}

// usesLimitOf reports whether a result counts against the limit that has refused another one.
func (ch *chooser) usesLimitOf(refusal, found *facts.Result) bool {
	if l := refusal.Limit; l != nil {
		return l.Resource.Of(found.Item.Request) > 0 && (!l.Quota || found.Item.Gang.NonPreemptible)
	}
	if ch.starts == nil && found.Purchase == nil { // The scaling limits restrict only purchases.
		return false
	}
	return slices.ContainsFunc(found.Placed, func(c snapshot.PlannedChange) bool {
		return refusal.Unavailable.Limit.Covers(ch.snapshot.NodeGroup(c.Node.Group))
	})
}
