package choose

import (
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A gang within its quota usually has its turn before the borrowers. It may stand behind a larger gang of its queue, however, or have to
// wait for protections, of which each new borrower would bring another. Borrowers therefore may not start if that would delay such a gang, or
// have more work stopped for it.

// owner is a waiting gang within its quota that can start in its turn, or when some protections have ended.
type owner struct {
	*queue.Item
	// start is the earliest time at which it can start. The time at which it could have the cheapest victims would move on with each new
	// borrower.
	start time.Time
	// stopped is the thousandths of GPUs that are evicted for it then.
	stopped int64
}

// HoldQuotas keeps borrowers from harming the owners from now on. Finding the owners takes many searches, so it waits until a borrower has
// found capacity, which in a full cluster rarely happens.
func (ch *Chooser) HoldQuotas() { ch.lacksQuotaHolds = true }

// needsQuotaHolds reports whether a result that has been charged is the first one that may harm an owner.
func (ch *Chooser) needsQuotaHolds(found *facts.Result) bool {
	if !ch.lacksQuotaHolds || !found.Holds || ch.Preemption.IsTrial() {
		return false
	}
	return found.Item.Request.MilliGPU > 0 && ch.Quotas.BorrowsGPUs(found.Item)
}

// addQuotaHolds adds a hold for each owner. The owners are tried one after the other, so that no two of them count on the same GPUs.
func (ch *Chooser) addQuotaHolds(borrower *queue.Item) {
	ch.lacksQuotaHolds = false
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	for _, r := range ch.Plan.Reservations { // A mere reservation does not let a borrower go before an owner.
		for _, name := range r.Nodes {
			if n := ch.Nodes.ByName[name]; n != nil && n.Reservation != nil {
				ch.Nodes.Unreserve(n)
			}
		}
	}
	owners := ch.findOwners(ch.firstWaitingOrGrowing, func(item *queue.Item) bool {
		// A reservation is meant to go before the turns.
		isPassed := ch.awaitsTurn(item) && !borrower.Gang.HasReservation && len(ch.Plan.Reservations) == 0
		return isPassed || (item.Unit == nil && len(ch.Preemption.ProtectionEnds(item.Gang)) > 0)
	})
	for k, o := range owners.all {
		yieldsTo := func(item *queue.Item) bool {
			waits := ch.awaitsTurn(o.Item) || (o.Unit == nil && ch.awaitsProtections(o.Gang))
			return !waits || ch.Preemption.IsTrial() || !ch.borrowsFrom(item, o.Item) || ch.leavesInTime(item, o)
		}
		isTakenBy := func(found *facts.Result) bool { return !replacesOwnWork(found) && owners.harmedBy(found)[k] }
		ch.Holds.all = append(ch.Holds.all, hold{o.Gang, limits.PlaceHolds, yieldsTo, isTakenBy, facts.ReservedQuota})
	}
}

// replacesOwnWork reports whether a result stops at least as many GPUs in its own queue as it takes. It is no new borrower then. It also
// inherits the age of its victims, so that its minimum runtime keeps no owner waiting for longer.
func replacesOwnWork(found *facts.Result) bool {
	var freed int64
	for _, v := range found.AllVictims() {
		if v.Gang.Queue == found.Item.Gang.Queue && !v.IsUnused() && !found.Relocated {
			freed += v.Request.MilliGPU
		}
	}
	return freed >= found.Item.Request.MilliGPU
}

// awaitsTurn reports whether the turn of an item is still to come.
func (ch *Chooser) awaitsTurn(item *queue.Item) bool {
	o := ch.Outcomes[item.Gang]
	if item.Unit == nil {
		return o == nil || o.Result.Reason == ""
	}
	return o == nil || (o.Next == nil && o.Units == 0)
}

// awaitsProtections reports whether the turn of an owner has met no obstacle but one that ends with time.
func (ch *Chooser) awaitsProtections(g *gang.Info) bool {
	r, isDelayed := ch.Outcome(g).Result, ch.Now.Before(g.WaitingSince().Add(g.PreemptionDelay))
	return !r.Holds && (r.Protected != nil || isDelayed)
}

// HarmsOwner reports whether a gang would harm an owner by starting on the nodes that it has bought. The owner may have arrived while they
// were booting. It changes nothing.
func (ch *Chooser) HarmsOwner(buyer *queue.Item) bool {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	ch.Promises.Lift(buyer)
	owners := ch.findOwners(ch.firstWaitingOrGrowing, func(item *queue.Item) bool {
		stake := preempt.Stake{Gang: buyer.Gang, Request: buyer.Request}
		return item.Gang.Queue != buyer.Gang.Queue && !ch.Buyers[item.Gang.ID] && ch.Promises.MayStop(item, stake)
	})
	if len(owners.all) == 0 {
		return false
	}
	found := ch.Take(buyer, rules.OnlyFree)
	for k, o := range owners.all {
		if found.Holds && !ch.leavesInTime(buyer, o) && owners.harmedBy(&found)[k] {
			return true
		}
	}
	return false
}

// wouldYieldToOwner reports whether the victims of a borrower leave room in their quota for a waiting gang that needs the same GPUs. The
// borrower would have to give way at once, so the victims would only have been stopped for their peer. It changes nothing.
func (ch *Chooser) wouldYieldToOwner(found *facts.Result) bool {
	item, victims := found.Item, found.AllVictims()
	isReclaimed := func(v *preempt.Victim) bool { return v.Gang.Queue != item.Gang.Queue && !v.IsUnused() }
	if found.Relocated || !slices.ContainsFunc(victims, isReclaimed) || ch.Quotas.Guarantees(item, nil) {
		return false
	}
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	for _, v := range found.LaterVictims {
		ch.Preemption.Stop(v)
	}
	withBorrower := ch.Journal.Checkpoint()
	ch.Finder.ReleaseRoom(item.Gang)
	for _, c := range found.Placed {
		ch.Nodes.Unplace(c.Pod, ch.Nodes.NodeOf(c.Pod))
	}
	owners := ch.findOwners(ch.firstWaiting, func(other *queue.Item) bool {
		isOfItsQueue := func(v *preempt.Victim) bool { return v.Gang.Queue == other.Gang.Queue && isReclaimed(v) }
		return slices.ContainsFunc(victims, isOfItsQueue) && ch.Promises.MayStop(other, preempt.Stake{Gang: item.Gang, Request: item.Request})
	})
	ch.Journal.Rollback(withBorrower)
	ch.Promises.Charge(item.Gang, item.Pods)
	return slices.Contains(owners.harmedBy(found), true)
}

// firstWaiting returns the first gangs of a queue that lack their minimum.
func (ch *Chooser) firstWaiting(q *queue.Queue) []*queue.Item {
	waiting := ch.Queues.Waiting(q.Name)
	return waiting[:min(len(waiting), maxHoldTrials)]
}

// firstWaitingOrGrowing is like firstWaiting, followed by the first elastic units that the running gangs of the queue lack.
func (ch *Chooser) firstWaitingOrGrowing(q *queue.Queue) []*queue.Item {
	if ch.growing == nil {
		ch.growing = map[string][]*queue.Item{}
		for _, g := range ch.Ordered {
			for k := 0; g.HasMinimum && k < len(g.Elastic) && len(ch.growing[g.Queue]) < maxHoldTrials; k++ {
				if u := &g.Elastic[k]; !u.Opportunistic && !u.Incomplete && ch.Wanted(g, u) {
					ch.growing[g.Queue] = append(ch.growing[g.Queue], &queue.Item{Gang: g, Pods: u.Pods, Request: gang.Sum(u.Pods), Unit: u})
				}
			}
		}
	}
	return slices.Concat(ch.firstWaiting(q), ch.growing[q.Name])
}

// findOwners returns the owners that matter to the caller, among some items of each queue. It changes nothing.
func (ch *Chooser) findOwners(among func(*queue.Queue) []*queue.Item, matters func(*queue.Item) bool) *waitingOwners {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	owners := &waitingOwners{Chooser: ch}
	for _, q := range ch.Queues.All {
		for _, item := range among(q) {
			if !ch.isOwner(item) || !matters(item) {
				continue
			}
			if start, found := ch.takeEarliest(item); found.Holds {
				owners.all = append(owners.all, owner{item, start, stoppedGPUs(found)})
			}
		}
	}
	return owners
}

func (ch *Chooser) isOwner(item *queue.Item) bool {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	ch.Promises.Swap(item)
	q := ch.Queues.Of(item.Gang.Queue)
	isWithinQuota := item.Request.MilliGPU > 0 && !item.Gang.LacksQuota && ch.Quotas.Guarantees(item, q.Parent)
	return isWithinQuota && !ch.isServed(item) && ch.Rules.Blocked(item) == nil
}

// isServed reports whether the decision has given an item capacity. For an elastic unit, it is enough that its gang has grown.
func (ch *Chooser) isServed(item *queue.Item) bool {
	o := ch.Outcomes[item.Gang]
	return o != nil && ((item.Unit == nil && o.Result.Holds) || o.Units > 0)
}

// takeEarliest gives an item what it would get at the earliest time at which it can start. The result holds nothing if no wait would help.
// The caller has to roll back.
func (ch *Chooser) takeEarliest(item *queue.Item) (start time.Time, found facts.Result) {
	checkpoint := ch.Journal.Checkpoint()
	startsAt := func(at time.Time) bool {
		ch.Journal.Rollback(checkpoint)
		start, found = at, ch.takeAt(item, at)
		return found.Holds
	}
	ends := ch.Preemption.ProtectionEnds(item.Gang)
	last := len(ends) - 1
	if startsAt(ch.Now) || last < 0 || !startsAt(ends[last]) {
		return start, found
	}
	if earliest := ends[sort.Search(last, func(k int) bool { return startsAt(ends[k]) })]; !start.Equal(earliest) {
		startsAt(earliest)
	}
	return start, found
}

// waitingOwners judges borrowers for all owners at once.
type waitingOwners struct {
	*Chooser
	all []owner

	// harmed says for each owner whether the last result that was judged harms it.
	harmed []bool
	last   *facts.Result
	trials int
}

// harmedBy reports for each owner whether a borrower that has been charged would delay it, or have more work stopped for it.
func (w *waitingOwners) harmedBy(borrower *facts.Result) []bool {
	if isHopeless := w.trials >= maxHoldTrials && slices.Contains(w.harmed, true); borrower == w.last || isHopeless {
		return w.harmed
	}
	w.last, w.harmed, w.trials = borrower, make([]bool, len(w.all)), w.trials+1
	defer w.Journal.Rollback(w.Journal.Checkpoint())
	for k, o := range w.all {
		if !w.isServed(o.Item) {
			then := w.takeAt(o.Item, o.start)
			w.harmed[k] = !then.Holds || stoppedGPUs(then) > o.stopped
		}
	}
	return w.harmed
}

// borrowsFrom reports whether an item that has been charged uses GPUs which an owner in another queue could reclaim.
func (ch *Chooser) borrowsFrom(item, owner *queue.Item) bool {
	stake := preempt.Stake{Gang: item.Gang, Request: item.Request, IsCharged: true}
	return item.Request.MilliGPU > 0 && item.Gang.Queue != owner.Gang.Queue && ch.Promises.MayStop(owner, stake)
}

// leavesInTime reports whether a borrower that has been charged is expected to end before an owner can start. Its protection must have
// ended too, because it may run for longer than it has declared.
func (ch *Chooser) leavesInTime(item *queue.Item, o owner) bool {
	if runtime := item.Gang.ExpectedRuntime; runtime == 0 || ch.Now.Add(runtime).After(o.start) {
		return false
	}
	then := ch.Preemption
	then.WaitsUntil = o.start
	return then.MayStop(o.Item, preempt.Stake{Gang: item.Gang, Request: item.Request, IsCharged: true, Started: ch.Now})
}

// takeAt gives an item what it would get once the protections up to some time have ended. The caller has to roll back.
func (ch *Chooser) takeAt(item *queue.Item, at time.Time) facts.Result {
	defer func(current *snapshot.Gang) { ch.Current = current }(ch.Current)
	defer ch.pretendTime(at)()
	return ch.Take(item, rules.Simple)
}

func stoppedGPUs(r facts.Result) (milliGPU int64) {
	for _, v := range r.AllVictims() {
		if !v.IsUnused() {
			milliGPU += v.Request.MilliGPU
		}
	}
	return milliGPU
}
