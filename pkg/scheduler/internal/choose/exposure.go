package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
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
	if ch.UsesPurchase(&found) || ch.accounts.IsExempt(item.Gang, item.Unit, limits.PlaceHolds) {
		return found
	}
	if owner := ch.exposesWorkTo(item); owner != nil {
		return heldBack(item, owner, facts.ExposesWork)
	}
	return found
}

// exposesWorkTo returns an owner that could stop a whole gang, or take its place, only because an item that has been charged would borrow.
// It returns nil if there is none, and changes nothing.
func (ch *Chooser) exposesWorkTo(borrower *queue.Item) *gang.Info {
	if ch.Preemption.IsTrial() || borrower.Request.MilliGPU == 0 || borrower.Gang.NonPreemptible {
		return nil
	}
	own := ch.Queues.Of(borrower.Gang.Queue)
	var teams []*queue.Queue
	for team := own; team != nil; team = team.Parent {
		if ch.Quotas.BeginsToBorrow(team) {
			teams = append(teams, team)
		}
	}
	if len(teams) == 0 {
		return nil
	}
	e := ch.exposures[own]
	if e.trials < maxHoldTrials {
		e = exposure{e.trials + 1, ch.ownerThatWouldStopWork(borrower, teams)}
		ch.exposures[own] = e
	}
	return e.owner
}

// ownerThatWouldStopWork returns an owner that would harm one of the teams which a borrower takes above their quotas, or nil.
func (ch *Chooser) ownerThatWouldStopWork(borrower *queue.Item, teams []*queue.Queue) *gang.Info {
	g := borrower.Gang
	for _, q := range ch.Queues.All {
		team, _ := queue.Branches(ch.Queues.Of(g.Queue), q)
		if !slices.Contains(teams, team) {
			continue
		}
		// A team that gives the borrower a higher priority than its other work has asked for that order.
		isExposed := func(harmed *gang.Info) bool {
			isOutranked := harmed.Queue == g.Queue && harmed.Priority < g.Priority
			return !isOutranked && ch.Queues.Of(harmed.Queue).IsBelow(team)
		}
		for _, item := range ch.firstWaiting(q) {
			if ch.isOwner(item) && slices.ContainsFunc(ch.harmedAfterStarts(item, borrower), isExposed) {
				return item.Gang
			}
		}
	}
	return nil
}

// harmedAfterStarts returns the gangs that an owner would stop, and those whose lost pods it could take, once everything runs
// that this decision has found room for. The holds are ignored, because these starts may end them. It changes nothing.
func (ch *Chooser) harmedAfterStarts(owner, borrower *queue.Item) (harmed []*gang.Info) {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	defer func(all []hold) { ch.Holds.all = all }(ch.Holds.all)
	ch.Holds.all = nil
	ch.Queues.AssumeStarted()
	// The lost pods would be victims as soon as they are back. Their promise soon ends, which keeps a needless wait short.
	for _, l := range ch.Promises.lost {
		isSuccessor := borrower.Unit == nil && l.Workload == borrower.Gang.ReplacedBy()
		if len(l.Held.Pods) > 0 && !isSuccessor && ch.Promises.MayStop(owner, l.stake()) {
			harmed = append(harmed, l.Holder())
		}
	}
	if found := ch.takeAt(owner, ch.Now); found.Holds && !found.Relocated {
		for _, v := range found.AllVictims() {
			if (v.Whole || v.OfMinimum) && !v.IsUnused() {
				harmed = append(harmed, v.Gang)
			}
		}
	}
	return harmed
}
