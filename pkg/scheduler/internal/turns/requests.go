package turns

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
	"github.com/capmgr/capmgr/pkg/scheduler/internal/choose"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// requests follows the CapacityRequests of earlier decisions to their end.
type requests struct {
	*decision.Decision
	accounts *rules.Accounts
	rules    *rules.Rules
	promises *choose.Promises
	finder   *choose.Finder
	chooser  *choose.Chooser
	turns    *Turns
	recovery *recovery
}

func newRequests(tu *Turns, rc *recovery) *requests {
	return &requests{
		Decision: tu.Decision, accounts: tu.accounts, rules: tu.rules, promises: tu.promises, finder: tu.finder, chooser: tu.chooser,
		turns: tu, recovery: rc,
	}
}

// settleRequests ends the requests that have lost nodes, have timed out or are no longer needed, which frees their nodes for other gangs.
// It returns the requests whose nodes are all usable, the most urgent first.
func (rq *requests) settleRequests() (complete []*snapshot.CapacityRequest) {
	for _, b := range rq.Snapshot.CapacityRequests {
		progress := scaling.ProgressOf(rq.Snapshot, b)
		g := rq.Gangs[b.Gang]
		rq.Buyers[b.Gang] = true
		if !progress.Complete() {
			rq.RequeueAt(progress.Deadline.Add(time.Second)) // Nodes that never join cause no event.
		}
		switch blocked := rq.neverStarts(b, g, progress); {
		case g == nil && !b.Warm:
			rq.updateRequest(b, plan.RequestReleased, facts.GangGone, nil)
		case blocked != nil:
			rq.updateRequest(b, plan.RequestReleased, facts.GangBlocked, blocked)
		case g != nil && wasPreemptedSince(g, b.Created):
			rq.updateRequest(b, plan.RequestReleased, facts.GangPreempted, nil)
		case g != nil && g.HasMinimum && len(g.Elastic) == 0:
			rq.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		case len(progress.Lost) > 0:
			rq.updateRequest(b, plan.RequestFailed, facts.NodesLost, nil)
		case progress.Complete():
			complete = append(complete, b)
		case progress.DriverFailed != nil:
			rq.updateRequest(b, plan.RequestFailed, facts.DriverFailed, nil)
			rq.noteFailure(b)
		case progress.TimedOut != "":
			rq.updateRequest(b, plan.RequestFailed, facts.TimedOut, nil)
			rq.noteFailure(b)
		case !b.Warm:
			rq.Purchases[b.Gang] = progress.With(rq.Purchases[b.Gang])
		}
	}
	// A minimum that was bought in several requests starts when the nodes of the last one are usable.
	complete = slices.DeleteFunc(complete, func(b *snapshot.CapacityRequest) bool {
		waits := rq.Purchases[b.Gang] != nil && !rq.Gangs[b.Gang].HasMinimum
		if waits {
			rq.Purchases[b.Gang] = scaling.ProgressOf(rq.Snapshot, b).With(rq.Purchases[b.Gang])
		}
		return waits
	})
	slices.SortStableFunc(complete, func(a, b *snapshot.CapacityRequest) int {
		return cmp.Compare(priorityOf(rq.Gangs[b.Gang]), priorityOf(rq.Gangs[a.Gang]))
	})
	return complete
}

// wasPreemptedSince reports whether a gang has been stopped for other work after a time, which is in whole seconds. Such a gang has to queue
// again, so it keeps no claim to what was bought for it while it ran.
func wasPreemptedSince(g *gang.Info, t time.Time) bool {
	return g.PreemptedFor != "" && g.LostPods.At.Truncate(time.Second).After(t)
}

// noteFailure keeps the gangs that were waiting for the node groups of a failed request from buying until their back-off is known.
func (rq *requests) noteFailure(b *snapshot.CapacityRequest) {
	rq.Failed[b.Gang] = true
	for _, part := range b.Nodes {
		isAwaited := func(at snapshot.Place) bool {
			return at.Node.Group == part.Group && rq.Nodes.ByName[at.Node.Name] == nil
		}
		for _, promise := range rq.Snapshot.Promises {
			if slices.ContainsFunc(promise.Places, isAwaited) {
				rq.Failed[promise.Gang] = true
			}
		}
	}
}

func priorityOf(g *gang.Info) int32 {
	if g == nil {
		return 0
	}
	return g.Priority
}

// neverStarts returns the reason why a gang will not use the nodes that were bought for it, or nil if it may still use them.
//
// An obstacle in the gang's queue may be a mistake that is about to be corrected, so the gang keeps its nodes until the provision timeout.
// A budget is more often really spent, and must not pay for idle nodes. In that case, the gang keeps them only while they boot. A pause is
// deliberate, so other work may have the nodes at once.
func (rq *requests) neverStarts(b *snapshot.CapacityRequest, g *gang.Info, progress scaling.Progress) *facts.Result {
	if b.Warm || g == nil || (g.HasMinimum && len(g.Elastic) == 0) {
		return nil
	}
	if r := rq.rules.RefusalOfQueue(g); r != nil {
		if rq.HasPassed(progress.Deadline) {
			return r
		}
	} else if r := rq.NotAdmitted(g); r != nil && r.Cause != facts.OldPodsTerminating {
		return r
	}
	if r := rq.rules.PausedEntirely(g); r != nil {
		return r
	}
	if !progress.Complete() {
		return nil
	}
	return rq.accounts.BudgetSpent(g, nil)
}

// usePurchase starts a gang whose nodes are all usable.
func (rq *requests) usePurchase(b *snapshot.CapacityRequest) {
	g, progress := rq.Gangs[b.Gang], scaling.ProgressOf(rq.Snapshot, b)
	if b.Warm {
		rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		cause := facts.KeptWarm
		if b.Replaces != "" {
			cause = facts.ReplacesNode
		}
		rq.updateRequest(b, plan.RequestReleased, cause, nil)
		return
	}
	if len(rq.Outcome(g).Bind) > 0 && rq.NextItem(g) == nil {
		// The gang has already started in this decision, on the nodes of all its requests together.
		rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		return
	}
	item, runs := rq.turns.itemForPurchase(g), rq.runsOn(b, g)
	if item == nil {
		switch {
		case rq.NextItem(g) == nil || runs:
			rq.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		case rq.HasPassed(progress.Deadline):
			rq.updateRequest(b, plan.RequestReleased, facts.NodesUnused, nil)
		default: // Keep waiting. Either the gang's pods are late, or other gangs are using up the queue's limit.
			rq.Purchases[g.ID] = progress.With(rq.Purchases[g.ID])
		}
		return
	}
	if rq.leavesNodesToOwner(item) {
		rq.cedePurchase(b)
		return
	}
	result, awaitsRest := rq.startOnPurchase(item)
	isForOtherPods := !result.Holds && !runs && rq.Purchases[g.ID] != nil
	if awaitsRest || isForOtherPods {
		rq.Purchases[g.ID] = progress.With(rq.Purchases[g.ID])
		return
	}
	rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
	if !result.Holds && rq.Purchases[g.ID] == nil {
		rq.promises.LiftGang(g)
	}
	switch {
	case result.Holds:
		rq.turns.record(item, result)
		rq.promises.KeepPromise(g, rules.Bought)
	case runs:
		rq.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		return
	case rq.recovery.restartOnPurchase(item):
		return
	default:
		rq.abandonPurchase(b, item, result)
		return
	}
	for item := range rq.ItemsOf(g) {
		if !rq.promises.IsPermitted(item) || rq.leavesNodesToOwner(item) {
			continue
		}
		if result := rq.chooser.Take(item, func(w rules.Way) bool { return w == rules.Way{Promised: true} }); result.Holds {
			rq.turns.record(item, result)
		}
	}
}

// leavesNodesToOwner reports whether an item is new work that must not start on its bought nodes, because the owner of a quota needs them.
func (rq *requests) leavesNodesToOwner(item *queue.Item) bool {
	isNewWork := (len(item.Gang.Running) == 0 || item.Unit != nil) && rq.rules.ClaimOf(item.Gang) > rules.Bought
	return isNewWork && rq.chooser.HarmsOwner(item)
}

// cedePurchase leaves the nodes of a request to the owner of a quota. The buyer then has its turn like any other borrower.
func (rq *requests) cedePurchase(b *snapshot.CapacityRequest) {
	rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
	rq.updateRequest(b, plan.RequestReleased, facts.OwnerNeedsNodes, nil)
	rq.promises.LiftGang(rq.Gangs[b.Gang])
	delete(rq.Buyers, b.Gang)
}

// runsOn reports whether a gang has pods on the nodes of a request, or is binding pods to them in this decision.
func (rq *requests) runsOn(b *snapshot.CapacityRequest, g *gang.Info) bool {
	return slices.ContainsFunc(rq.NodesOf(g, rq.Outcome(g).Bind), func(n *snapshot.Node) bool {
		return scaling.HasInstance(b, n.InstanceID)
	})
}

// abandonPurchase ends a request whose nodes are usable but do not let the gang start. The request fails only if its own nodes are
// unsuitable. It is simply released if other pods have yet to leave the additional capacity that the gang needs, if they have taken that
// capacity, or if another request of the gang has just failed.
func (rq *requests) abandonPurchase(b *snapshot.CapacityRequest, item *queue.Item, result facts.Result) {
	g := rq.Gangs[b.Gang]
	if rq.AutoscalerTimeout(item) != nil {
		rq.updateRequest(b, plan.RequestReleased, facts.RestNotAdded, nil)
		return
	}
	isBadLuck := g.HasMinimum || g.PurchaseAttempts-b.EarlierRefusals <= maxUnluckyPurchases
	if isBadLuck && rq.recovery.getsRoom(item) {
		rq.updateRequest(b, plan.RequestReleased, facts.RestIsFreed, nil)
		return
	}
	nodesSuit := result.Nodes == nil || (isBadLuck && result.Nodes.Domain == nil && rq.wouldFit(b, result.Nodes.Pod))
	if rq.Failed[b.Gang] || nodesSuit {
		rq.updateRequest(b, plan.RequestReleased, facts.RestTaken, nil)
		return
	}
	rq.updateRequest(b, plan.RequestFailed, facts.NodesDoNotFit, &result)
	rq.Failed[b.Gang] = true
}

// maxUnluckyPurchases is how many purchases a gang may make before each further one that does not let it start counts as a failure. The
// back-off then limits what is spent on a cause that capmgr does not foresee.
const maxUnluckyPurchases = 3

// wouldFit reports whether a pod would fit on one of a request's nodes if no gang ran there. If so, the nodes are not the reason why the
// gang cannot start.
func (rq *requests) wouldFit(b *snapshot.CapacityRequest, p *snapshot.Pod) bool {
	return slices.ContainsFunc(rq.Snapshot.Nodes, func(n *snapshot.Node) bool {
		if !scaling.HasInstance(b, n.InstanceID) {
			return false
		}
		vacated := *n
		vacated.Pods = slices.DeleteFunc(slices.Clone(n.Pods), func(other *snapshot.Pod) bool { return rq.Gangs[other.Gang] != nil })
		reason, err := rq.Nodes.FitsEmpty(p, n)
		return placement.HasCapacity(&vacated, p) && reason == "" && err == nil
	})
}

// updateRequest adds a step that sets a condition on a CapacityRequest. result gives the details for the causes that have any, and is nil
// otherwise.
func (rq *requests) updateRequest(
	b *snapshot.CapacityRequest, state plan.RequestState, cause facts.RequestCause, result *facts.Result,
) {
	if state == plan.RequestReady && b.Ready { // A request that is already ready stays open until the gang's later pods exist.
		return
	}
	if state != plan.RequestReady {
		rq.Nodes.RemoveUpcoming(b.Request + "/") // Nodes that have not been launched by now never will be.
	}
	step := plan.UpdateCapacityRequest{Namespace: b.Namespace, Request: b.Request, State: state}
	step.Reason, step.Message = rq.Explainer.Condition(cause, new(scaling.ProgressOf(rq.Snapshot, b)), result)
	if state == plan.RequestReady {
		step.Boots = scaling.Boots(rq.Snapshot, b)
	}
	rq.Plan.Steps = append(rq.Plan.Steps, step)
}

// startOnPurchase places an item whose purchased nodes are usable. If these nodes have done their part and only the autoscaler's are
// missing, it changes nothing and reports that the item awaits the rest.
func (rq *requests) startOnPurchase(item *queue.Item) (result facts.Result, awaitsRest bool) {
	if part := rq.chooser.BindPart(item); part.Holds {
		return part, false
	}
	result = rq.chooser.Take(item, func(w rules.Way) bool { return w.UpTo == placement.Free })
	own, theirs := rq.Divide(item)
	if result.Holds || len(theirs) == 0 || item.Unit != nil || !rq.finder.FitsNow(own) {
		return result, false
	}
	checkpoint := rq.Journal.Checkpoint()
	found := rq.chooser.Take(item, func(w rules.Way) bool { return w.AsksAutoscaler })
	if found.Reason == plan.Running {
		return found, false
	}
	rq.Journal.Rollback(checkpoint)
	return result, found.Holds
}
