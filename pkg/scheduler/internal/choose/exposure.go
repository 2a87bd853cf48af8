package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The work of a queue is safe while the queue stays within its quota, and the first borrowed GPU ends that. If an owner is waiting already
// and needs more than the borrower would give back, a training would be stopped at once. The borrower waits instead.

// exposure is what the trials of one decision have found out about the borrowers of a queue.
type exposure struct {
	trials int
	// owner is the gang that the last borrower would have let stop work, or nil.
	owner *gang.Info
}

// unlessWorkIsExposed returns a result that has been charged, or a refusal if its start would have running work stopped for an owner.
func (ch *Chooser) unlessWorkIsExposed(found facts.Result) facts.Result {
	item := found.Item
	own := ch.Queues.Of(item.Gang.Queue)
	if ch.Preemption.IsTrial() || item.Request.MilliGPU == 0 || !own.BeginsToBorrow(nil) {
		return found
	}
	if item.Gang.NonPreemptible || ch.UsesPurchase(&found) || ch.accounts.IsExempt(item.Gang, item.Unit, limits.PlaceHolds) {
		return found
	}
	e := ch.exposures[own]
	if e.trials < maxHoldTrials {
		e = exposure{e.trials + 1, ch.ownerThatWouldStopWork(item.Gang)}
		ch.exposures[own] = e
	}
	if e.owner == nil {
		return found
	}
	return heldBack(item, e.owner, facts.ExposesWork)
}

// ownerThatWouldStopWork returns an owner that could stop a whole gang only because a borrower has started, or nil. It changes nothing.
func (ch *Chooser) ownerThatWouldStopWork(borrower *gang.Info) *gang.Info {
	own := ch.Queues.Of(borrower.Queue)
	for _, q := range ch.Queues.All {
		branch, _ := queue.Branches(own, q)
		if branch == nil || !branch.BeginsToBorrow(branch.Parent) {
			continue
		}
		// A team that gives the borrower a higher priority than its other work has asked for that order.
		isExposed := func(v *preempt.Victim) bool {
			isOutranked := v.Gang.Queue == borrower.Queue && v.Gang.Priority < borrower.Priority
			return v.Whole && !v.IsUnused() && !isOutranked && ch.Queues.Of(v.Gang.Queue).IsBelow(branch)
		}
		for _, item := range ch.firstWaiting(q) {
			if ch.isOwner(item) && slices.ContainsFunc(ch.victimsAfterStarts(item), isExposed) {
				return item.Gang
			}
		}
	}
	return nil
}

// victimsAfterStarts returns the work that an owner would stop once everything runs that this decision has found room for. The holds are
// ignored, because these starts may end them. It changes nothing.
func (ch *Chooser) victimsAfterStarts(owner *queue.Item) []*preempt.Victim {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	defer func(all []hold) { ch.Holds.all = all }(ch.Holds.all)
	ch.Holds.all = nil
	ch.Queues.AssumeStarted()
	if found := ch.takeAt(owner, ch.Now); found.Holds && !found.Relocated {
		return found.AllVictims()
	}
	return nil
}
