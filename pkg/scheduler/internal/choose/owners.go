package choose

import (
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A gang within its quota has its turn before the borrowers. That is not enough while minimum runtimes keep it waiting, because each new
// borrower would bring a new one. Borrowers therefore may not start if that would delay such a gang, or have more work stopped for it.

// HoldQuotas adds a hold for the first gang of each queue that is within its quota, and could start when some minimum runtimes have ended.
func (ch *Chooser) HoldQuotas() {
	if !ch.Queues.HasMinRuntimes {
		return
	}
	for _, q := range ch.Queues.All {
		waiting := ch.Queues.Waiting(q.Name)
		for _, item := range waiting[:min(len(waiting), maxHoldTrials)] {
			if ch.isOwner(item) && ch.holdQuota(item) {
				break
			}
		}
	}
}

func (ch *Chooser) isOwner(item *queue.Item) bool {
	q, o := ch.Queues.Of(item.Gang.Queue), ch.Outcomes[item.Gang]
	isWithinQuota := item.Request.MilliGPU > 0 && !item.Gang.LacksQuota && q.Guarantees(item.Request, q.Parent)
	return isWithinQuota && (o == nil || !o.Result.Holds) && ch.Rules.Blocked(item) == nil
}

// holdQuota reports whether an owner has got a hold. The hold is for the earliest time at which the owner can start. The time at which it
// could have the cheapest victims would move on with each new borrower.
func (ch *Chooser) holdQuota(owner *queue.Item) bool {
	ends := ch.Preemption.MinRuntimeEnds(owner.Gang)
	if len(ends) == 0 {
		return false
	}
	startsAt := func(k int) bool { return ch.tryAt(owner, ends[k]).Holds }
	if !startsAt(len(ends) - 1) {
		return false
	}
	start := ch.Now
	if !ch.tryAt(owner, start).Holds {
		start = ends[sort.Search(len(ends)-1, startsAt)]
	}
	yieldsTo := func(item *queue.Item) bool {
		o := ch.Outcome(owner.Gang).Result
		hasOtherObstacle := o.Reason != "" && o.Protected == nil
		endsInTime := item.Gang.ExpectedRuntime > 0 && !ch.Now.Add(item.Gang.ExpectedRuntime).After(start)
		return o.Holds || hasOtherObstacle || endsInTime || !ch.borrowsFrom(item, owner)
	}
	stopped, trials, isTaken := stoppedGPUs(ch.tryAt(owner, start)), 0, false
	isTakenBy := func(*facts.Result) bool {
		if trials++; trials <= maxHoldTrials || !isTaken {
			then := ch.tryAt(owner, start)
			isTaken = !then.Holds || stoppedGPUs(then) > stopped
		}
		return isTaken
	}
	ch.Holds.all = append(ch.Holds.all, hold{owner.Gang, limits.PlaceHolds, yieldsTo, isTakenBy, facts.ReservedQuota})
	return true
}

// borrowsFrom reports whether an item that has been charged uses GPUs which an owner in another queue could reclaim.
func (ch *Chooser) borrowsFrom(item, owner *queue.Item) bool {
	stake := preempt.Stake{Gang: item.Gang, Request: item.Request, IsCharged: true}
	return item.Request.MilliGPU > 0 && item.Gang.Queue != owner.Gang.Queue && ch.Preemption.MayStop(owner, stake)
}

// tryAt returns what an item would get once the minimum runtimes up to some time have ended. It changes nothing.
func (ch *Chooser) tryAt(item *queue.Item, at time.Time) facts.Result {
	defer func(current *snapshot.Gang) { ch.Current, ch.Preemption.WaitsUntil = current, time.Time{} }(ch.Current)
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	ch.Preemption.WaitsUntil = at
	return ch.Take(item, rules.Simple)
}

func stoppedGPUs(r facts.Result) (milliGPU int64) {
	for _, v := range slices.Concat(r.Victims, r.LaterVictims) {
		if !v.IsUnused() {
			milliGPU += v.Request.MilliGPU
		}
	}
	return milliGPU
}
