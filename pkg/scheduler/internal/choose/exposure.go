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
// A kept place counts as running work here, or the borrower would start as soon as the training loses a pod.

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
	if ch.Preemption.IsTrial() || item.Request.MilliGPU == 0 || item.Gang.NonPreemptible {
		return found
	}
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	ch.chargeStakes(ch.Holds.placesOfOthers(item), 1)
	if !own.BeginsToBorrow(nil) || ch.UsesPurchase(&found) || ch.accounts.IsExempt(item.Gang, item.Unit, limits.PlaceHolds) {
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

// ownerThatWouldStopWork returns an owner that could stop a whole gang, or take its place, only because a borrower has started. It returns
// nil if there is none, and changes nothing.
func (ch *Chooser) ownerThatWouldStopWork(borrower *gang.Info) *gang.Info {
	own := ch.Queues.Of(borrower.Queue)
	for _, q := range ch.Queues.All {
		branch, _ := queue.Branches(own, q)
		if branch == nil || !branch.BeginsToBorrow(branch.Parent) {
			continue
		}
		// A team that gives the borrower a higher priority than its other work has asked for that order.
		isExposed := func(g *gang.Info) bool {
			isOutranked := g.Queue == borrower.Queue && g.Priority < borrower.Priority
			return !isOutranked && ch.Queues.Of(g.Queue).IsBelow(branch)
		}
		for _, item := range ch.firstWaiting(q) {
			if ch.isOwner(item) && slices.ContainsFunc(ch.harmedAfterStarts(item, borrower), isExposed) {
				return item.Gang
			}
		}
	}
	return nil
}

// harmedAfterStarts returns the gangs that an owner would stop, or whose places it could take, once everything runs that this decision has
// found room for. The holds are ignored, because these starts may end them. It changes nothing.
func (ch *Chooser) harmedAfterStarts(owner *queue.Item, borrower *gang.Info) (harmed []*gang.Info) {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	defer func(all []hold) { ch.Holds.all = all }(ch.Holds.all)
	ch.Holds.all = nil
	ch.Queues.AssumeStarted()
	// Lost pods are no victims, so no search can tell whether the owner would use its right to their place. A place is soon filled or given
	// up, which keeps a needless wait short.
	for _, p := range ch.Holds.places {
		stake := preempt.Stake{Gang: p.Holder(), Request: p.Held.Request(), IsCharged: true, Started: p.Held.StartedAt}
		if p.Workload != borrower.ReplacedBy() && ch.Preemption.MayStop(owner, stake) {
			harmed = append(harmed, stake.Gang)
		}
	}
	if found := ch.takeAt(owner, ch.Now); found.Holds && !found.Relocated {
		for _, v := range found.AllVictims() {
			if v.Whole && !v.IsUnused() {
				harmed = append(harmed, v.Gang)
			}
		}
	}
	return harmed
}
