package choose

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// A gang that needs most of a limit never starts while smaller ones take whatever becomes free. Later work therefore has to leave it room.

const (
	// maxHold is the age from which a running workload is no longer waited for, and thus the longest time for which room is held.
	maxHold = 24 * time.Hour
	// maxHoldTrials limits how many gangs of a queue are tried for a hold, and how many items are tried beside each hold.
	maxHoldTrials = 16
)

// HoldTurn holds room for a gang that has found none in its turn, unless an earlier gang of its queue has such a hold.
func (hs *Holds) HoldTurn(r *facts.Result) {
	if r.Item == nil || r.Item.IsElastic() || r.MaxGPUs > 0 {
		return
	}
	hs.noteRefusal(r)
	q := hs.Queues.Of(r.Item.Gang.Queue)
	hasGround := lacksOnlyNodes(r) || hs.limitingQueue(r) != nil || awaitsReplacements(r)
	if hs.trials[q] == maxHoldTrials || !hasGround {
		return
	}
	first, top := r.Item, hs.highestLimit(q)
	if !hs.mayHold(first.Gang, r, top) {
		return
	}
	hs.trials[q]++
	// Work that is as large as a refused gang has not overtaken it by being small.
	isRefused := lacksOnlyNodes(r)
	isRival := func(item *queue.Item) bool {
		return item.Gang.Queue == q.Name && (!isRefused || isSmaller(item, first))
	}
	if h, helps := hs.holdFor(*r, top, isRival); helps {
		hs.all, hs.trials[q] = append(hs.all, h), maxHoldTrials
	}
}

// holdTurnsBelow holds room against the other queues that share a parent's limit. These may have their turn first, so it tries the oldest
// gangs below that parent ahead of time.
func (ch *Chooser) holdTurnsBelow(top *queue.Queue) {
	hs := ch.Holds
	ch.holdRefused()
	if len(top.Children) == 0 || hs.trials[top] > 0 {
		return
	}
	defer func(current *snapshot.Gang) { ch.Current = current }(ch.Current)
	var found []hold
	for _, first := range hs.overdueBelow(top) {
		hasHold := slices.ContainsFunc(found, func(h hold) bool { return h.gang.Queue == first.Gang.Queue })
		if hasHold || hs.trials[top] == maxHoldTrials || ch.Rules.Blocked(first) != nil {
			continue
		}
		hs.trials[top]++
		checkpoint := ch.Journal.Checkpoint()
		r := ch.Take(first, func(w rules.Way) bool { return rules.Simple(w) && !w.Evicts })
		ch.Journal.Rollback(checkpoint)
		if !hs.mayHold(first.Gang, &r, top) {
			continue
		}
		if h, helps := hs.holdFor(r, top, func(item *queue.Item) bool { return hs.overtakesFromOutside(item, first, top) }); helps {
			found = append(found, h)
		}
	}
	hs.all, hs.trials[top] = append(hs.all, found...), maxHoldTrials
}

// mayHold reports whether room may be held for a gang with a result. A gang that has just been refused keeps only the room that it has.
func (hs *Holds) mayHold(g *gang.Info, r *facts.Result, top *queue.Queue) bool {
	if r.Holds || lacksOnlyNodes(r) {
		return hs.keepsRoom(g) || hs.isOverdue(g, top)
	}
	if hs.limitingQueue(r) != nil {
		return hs.isOverdue(g, top)
	}
	return awaitsReplacements(r) && !hs.Now.Before(hs.holdsFrom(g))
}

// awaitsReplacements reports whether a gang that has lost pods waits for capacity. It is the next of its queue to start, so later work has to
// leave it any capacity, and not only the room within the limits of the queue.
func awaitsReplacements(r *facts.Result) bool {
	return r.Item != nil && r.Item.Gang.Place.IsFirst && r.WaitsForCapacity()
}

// overdueBelow returns the overdue gangs at the front of the queues below a parent, the oldest first.
func (hs *Holds) overdueBelow(top *queue.Queue) (overdue []*queue.Item) {
	for _, q := range top.WithDescendants() {
		waiting := hs.Queues.Waiting(q.Name)
		for _, item := range waiting[:min(len(waiting), maxHoldTrials)] {
			if o := hs.Outcomes[item.Gang]; (o == nil || !o.Result.Holds) && hs.isOverdue(item.Gang, top) {
				overdue = append(overdue, item)
			}
		}
	}
	slices.SortStableFunc(overdue, func(a, b *queue.Item) int { return hs.holdsFrom(a.Gang).Compare(hs.holdsFrom(b.Gang)) })
	return overdue
}

// overtakesFromOutside reports whether an item of another queue has to leave room for a gang. Only later and smaller work has to, so that
// fair shares still decide between equal gangs, and no two gangs wait for each other. Work that could stop the gang does not have to either.
func (hs *Holds) overtakesFromOutside(item, first *queue.Item, top *queue.Queue) bool {
	q := hs.Queues.Of(item.Gang.Queue)
	if q.Name == first.Gang.Queue || !q.IsBelow(top) {
		return false
	}
	isLater := item.Unit != nil || item.Gang.Created.After(first.Gang.Created)
	return isLater && isSmaller(item, first) && !hs.mayStop(item, preempt.Stake{Gang: first.Gang, Request: first.Request})
}

func isSmaller(item, first *queue.Item) bool {
	contested := first.Request.Dominant()
	return contested.Of(item.Request) < contested.Of(first.Request)
}

// holdFor returns a hold against some rivals, and whether the gang could start if they waited. A rival may still start if it fits beside
// the gang once the work that was there before the hold has ended.
func (hs *Holds) holdFor(r facts.Result, top *queue.Queue, isRival func(*queue.Item) bool) (h hold, helps bool) {
	first, ending, hasRoom := r.Item, []*gang.Info(nil), r.Holds || lacksOnlyNodes(&r)
	if !hasRoom {
		ending = hs.worthAwaiting(first.Gang, top)
	}
	if !hs.tryAfter(first, ending).Holds || (!hasRoom && hs.isRefusedAgain(first)) {
		return hold{}, false
	}
	earlier := slices.DeleteFunc(slices.Clone(ending), func(g *gang.Info) bool { return !hs.StartOf(g).Before(hs.holdsFrom(first.Gang)) })
	awaited := hs.awaitedAmong(ending, first)
	yieldsTo := func(item *queue.Item) bool {
		return !isRival(item) || hs.yieldsTurn(first, item, hs.plannedStartOf(first.Gang)) ||
			(item.Unit != nil && slices.Contains(awaited, item.Gang))
	}
	trials, obstacle := 0, facts.Result{}
	isTakenBy := func(found *facts.Result) bool {
		if trials++; trials <= maxHoldTrials || obstacle.Holds {
			// A worker does not outlive its gang, so the end of that gang makes no room beside it.
			obstacle = hs.tryAfter(first, slices.DeleteFunc(slices.Clone(earlier), func(g *gang.Info) bool { return g == found.Item.Gang }))
		}
		if found.Item.Gang.Queue == first.Gang.Queue && !hasRoom { // The gang's own turn has shown which limit it waits for.
			competes := hs.limitingQueue(&r) == nil && first.Request.Dominant().Of(found.Item.Request) > 0
			return !obstacle.Holds && (competes || hs.usesLimitOf(&r, found))
		}
		return hs.usesLimitOf(&obstacle, found)
	}
	return hold{first.Gang, limits.TurnHolds, yieldsTo, isTakenBy, facts.ReservedLimit}, true
}

// plannedStartOf returns the known end after which a gang is expected to start, or zero if there is none.
func (hs *Holds) plannedStartOf(g *gang.Info) time.Time {
	if after := hs.Outcome(g).StartsAfter; after != nil {
		return after.ExpectedEnd
	}
	return time.Time{}
}

// awaitedAmong returns the growing jobs that an item has to wait for even if all others end. More workers for such a job delay nobody, and
// bring its end closer.
func (hs *Holds) awaitedAmong(ending []*gang.Info, first *queue.Item) []*gang.Info {
	growing := slices.DeleteFunc(slices.Clone(ending), func(g *gang.Info) bool { return len(g.Elastic) == 0 || g.NeverEnds() })
	return slices.DeleteFunc(growing[:min(len(growing), maxHoldTrials)], func(g *gang.Info) bool {
		return hs.tryAfter(first, slices.DeleteFunc(slices.Clone(ending), func(other *gang.Info) bool { return other == g })).Holds
	})
}

// worthAwaiting returns the gangs below a queue whose end would make room for the first one.
func (hs *Holds) worthAwaiting(first *gang.Info, top *queue.Queue) (ending []*gang.Info) {
	from := hs.holdsFrom(first)
	for _, q := range top.WithDescendants() {
		for g := range q.Gangs {
			if g != first && hs.isWorthAwaiting(g, first, from) && !hs.reclaimsFrom(g, first) {
				ending = append(ending, g)
			}
		}
	}
	return ending
}

// isWorthAwaiting reports whether a gang has or holds capacity, and may end while room is held for the first one.
func (hs *Holds) isWorthAwaiting(g, first *gang.Info, from time.Time) bool {
	if o := hs.Outcomes[g]; g.IsReplica() || (len(g.Running) == 0 && (o == nil || !o.Result.Holds)) {
		return false
	}
	start := hs.StartOf(g)
	mayOvertake := g.Priority > first.Priority || g.Queue != first.Queue
	if mayOvertake && start.After(from) { // Such work could prolong the hold for ever.
		start = from
	}
	outlasts := !g.EndsByDeadline && g.ExpectedEnd.After(start.Add(maxHold))
	return !outlasts && !hs.HasPassed(start.Add(maxHold))
}

// holdsFrom returns the time from which room may be held for a gang.
func (hs *Holds) holdsFrom(g *gang.Info) time.Time {
	from := hs.Queues.Of(g.Queue).OverdueFrom(g)
	if r := hs.refusalOf(g); r != nil {
		return times.Latest(from, r.NextHold())
	}
	return from
}

// isOverdue reports whether the work below a queue has overtaken a gang for long enough.
func (hs *Holds) isOverdue(g *gang.Info, top *queue.Queue) bool {
	return !top.LastStart().Before(g.WaitingSince().Truncate(time.Second)) && !hs.Now.Before(hs.holdsFrom(g))
}

// tryAfter says whether an item could start once some gangs have ended, or which limit is in the way. It changes nothing in the model.
func (hs *Holds) tryAfter(item *queue.Item, ending []*gang.Info) facts.Result {
	defer hs.Journal.Rollback(hs.Journal.Checkpoint())
	hs.finder.promises.Swap(item)
	slices.SortFunc(ending, func(a, b *gang.Info) int { return cmp.Compare(a.ID, b.ID) })
	for _, g := range ending {
		freed := snapshot.Resources{}
		if o := hs.Outcomes[g]; o != nil && len(g.Running) == 0 {
			hs.finder.promises.Revoke(g)
		}
		for _, p := range g.Running {
			if !hs.Victims.IsEvicted(p) {
				hs.Nodes.Evict(p, 1)
				freed = freed.Add(p.Request)
			}
		}
		hs.Queues.Release(g, freed)
	}
	if limit := hs.Quotas.Exceeded(item, queue.Allocated); limit != nil {
		return facts.Result{Limit: limit}
	}
	own, _ := hs.Divide(item)
	if hs.finder.Place(own, placement.Search{UpTo: placement.Booting}).Holds {
		return facts.Result{Holds: true}
	}
	if hs.Market != nil {
		why := hs.TrialPurchase(item.Gang).AddLater(own.Pods)
		if r := (facts.Result{Holds: why == nil, Unavailable: why}); r.Holds || hs.limitingQueue(&r) != nil {
			return r
		}
	}
	return facts.Result{Holds: hs.Quotas.Guarantees(item, nil)} // It can then reclaim its capacity.
}

// limitingQueue returns the queue in whose limit a result lacks room, or nil if there is none.
func (hs *Holds) limitingQueue(r *facts.Result) *queue.Queue {
	switch {
	case r.Limit != nil:
		return r.Limit.Queue
	case lacksRoom(r):
		return hs.Queues.ByName[r.Unavailable.Limit.Queue]
	}
	return nil
}

// usesLimitOf reports whether a result counts against the limit that has refused another one.
func (hs *Holds) usesLimitOf(refusal, found *facts.Result) bool {
	if !hs.Queues.Of(found.Item.Gang.Queue).IsBelow(hs.limitingQueue(refusal)) {
		return false
	}
	if l := refusal.Limit; l != nil {
		isOfModel := func(c snapshot.PlannedChange) bool {
			return c.Pod.Request.MilliGPU > 0 && snapshot.IsModel(c.Node.GPUModel, l.Model)
		}
		counts := l.Resource.Of(found.Item.Request) > 0 && (l.Model == "" || slices.ContainsFunc(found.Placed, isOfModel))
		return counts && (!l.Quota || found.Item.Gang.NonPreemptible)
	}
	return slices.ContainsFunc(found.Placed, func(c snapshot.PlannedChange) bool {
		return refusal.Unavailable.Limit.Covers(hs.Snapshot.NodeGroup(c.Node.Group))
	})
}

// highestLimit returns the highest ancestor of a queue that has a limit, or else the queue itself.
func (hs *Holds) highestLimit(q *queue.Queue) *queue.Queue {
	top := q
	for p := q.Parent; p != nil; p = p.Parent {
		hasLimit := max(p.Limit.MilliGPU, p.Limit.MilliCPU, p.Limit.Memory) != snapshot.Unlimited
		hasLimit = hasLimit || slices.ContainsFunc(p.GPUModels, func(m snapshot.ModelQuota) bool { return m.Limit != snapshot.Unlimited })
		for l := range limits.SettingsOf(hs.Snapshot, p.Path[:1]) {
			limitsNodes := slices.ContainsFunc(hs.Snapshot.NodeGroups, func(g *snapshot.NodeGroup) bool { return l.LimitsNodesOf(g.Name) })
			hasLimit = hasLimit || (limitsNodes && l.Source != limits.InDefaults)
		}
		if hasLimit {
			top = p
		}
	}
	return top
}

// reclaimsFrom reports whether a gang of another queue, or its successor, could stop a waiting gang even if that had its own queue to itself.
// It would be of no use to wait for such a gang to end.
func (hs *Holds) reclaimsFrom(other, waiting *gang.Info) bool {
	if other.Queue == waiting.Queue {
		return false
	}
	defer hs.Journal.Rollback(hs.Journal.Checkpoint())
	own, item := hs.Queues.Of(waiting.Queue), &queue.Item{Gang: other, Request: other.Allocated}
	if o := hs.Outcomes[other]; o != nil {
		item.Request = item.Request.Add(o.Charged())
	}
	hs.Queues.Release(waiting, own.Allocated().Sub(own.Finished))
	return hs.mayStop(item, preempt.Stake{Gang: waiting, Request: waiting.MissingRequest})
}
