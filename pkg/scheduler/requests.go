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

// requests follows the CapacityRequests of earlier decisions to their end.
type requests struct {
	*decision
	accounts *accounts
	rules    *rules
	promises *promises
	finder   *finder
	chooser  *chooser
	turns    *turns
	recovery *recovery
}

// settleRequests ends the requests that have lost nodes, have timed out or are no longer needed, which frees their nodes for other gangs.
// It returns the requests whose nodes are all usable, the most urgent first.
func (rq *requests) settleRequests() (complete []*snapshot.CapacityRequest) {
	for _, b := range rq.snapshot.CapacityRequests {
		progress := scaling.ProgressOf(rq.snapshot, b)
		g := rq.gangs[b.Gang]
		rq.buyers[b.Gang] = true
		if !progress.Complete() {
			rq.requeueAt(progress.Deadline.Add(time.Second)) // Nodes that never join cause no event.
		}
		switch blocked := rq.neverStarts(b, g, progress); {
		case g == nil && !b.Warm:
			rq.updateRequest(b, plan.RequestReleased, facts.GangGone, nil)
		case blocked != nil:
			rq.updateRequest(b, plan.RequestReleased, facts.GangBlocked, blocked)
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
			rq.purchases[b.Gang] = progress.With(rq.purchases[b.Gang])
		}
	}
	// A minimum that was bought in several requests starts when the nodes of the last one are usable.
	complete = slices.DeleteFunc(complete, func(b *snapshot.CapacityRequest) bool {
		waits := rq.purchases[b.Gang] != nil && !rq.gangs[b.Gang].HasMinimum
		if waits {
			rq.purchases[b.Gang] = scaling.ProgressOf(rq.snapshot, b).With(rq.purchases[b.Gang])
		}
		return waits
	})
	slices.SortStableFunc(complete, func(a, b *snapshot.CapacityRequest) int {
		return cmp.Compare(priorityOf(rq.gangs[b.Gang]), priorityOf(rq.gangs[a.Gang]))
	})
	return complete
}

// noteFailure keeps the gangs that were waiting for the node groups of a failed request from buying until their back-off is known.
func (rq *requests) noteFailure(b *snapshot.CapacityRequest) {
	rq.failed[b.Gang] = true
	for _, part := range b.Nodes {
		isAwaited := func(at snapshot.Place) bool {
			return at.Node.Group == part.Group && rq.nodes.ByName[at.Node.Name] == nil
		}
		for _, promise := range rq.snapshot.Promises {
			if slices.ContainsFunc(promise.Places, isAwaited) {
				rq.failed[promise.Gang] = true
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
// A budget is more often really spent, and must not pay for idle nodes. In that case, the gang keeps them only while they boot.
func (rq *requests) neverStarts(b *snapshot.CapacityRequest, g *gang.Info, progress scaling.Progress) *facts.Result {
	if b.Warm || g == nil || (g.HasMinimum && len(g.Elastic) == 0) {
		return nil
	}
	if r := rq.rules.refusalOfQueue(g); r != nil {
		if rq.hasPassed(progress.Deadline) {
			return r
		}
	} else if r := rq.notAdmitted(g); r != nil && r.Cause != facts.OldPodsTerminating {
		return r
	}
	if !progress.Complete() {
		return nil
	}
	return rq.accounts.budgetSpent(g, nil)
}

// usePurchase starts a gang whose nodes are all usable.
func (rq *requests) usePurchase(b *snapshot.CapacityRequest) {
	g, progress := rq.gangs[b.Gang], scaling.ProgressOf(rq.snapshot, b)
	if b.Warm {
		rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		cause := facts.KeptWarm
		if b.Replaces != "" {
			cause = facts.ReplacesNode
		}
		rq.updateRequest(b, plan.RequestReleased, cause, nil)
		return
	}
	if len(rq.outcome(g).Bind) > 0 && rq.nextItem(g) == nil {
		// The gang has already started in this decision, on the nodes of all its requests together.
		rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		return
	}
	item, runs := rq.turns.itemForPurchase(g), rq.runsOn(b, g)
	if item == nil {
		switch {
		case rq.nextItem(g) == nil || runs:
			rq.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		case rq.hasPassed(progress.Deadline):
			rq.updateRequest(b, plan.RequestReleased, facts.NodesUnused, nil)
		default: // Keep waiting. Either the gang's pods are late, or other gangs are using up the queue's limit.
			rq.purchases[g.ID] = progress.With(rq.purchases[g.ID])
		}
		return
	}
	result, awaitsRest := rq.startOnPurchase(item)
	isForOtherPods := !result.Holds && !runs && rq.purchases[g.ID] != nil
	if awaitsRest || isForOtherPods {
		rq.purchases[g.ID] = progress.With(rq.purchases[g.ID])
		return
	}
	rq.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
	if !result.Holds && rq.purchases[g.ID] == nil {
		rq.promises.liftGang(g)
	}
	switch {
	case result.Holds:
		rq.turns.record(item, result)
		rq.promises.keepPromise(g, purchased)
	case runs:
		rq.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		return
	case rq.recovery.restartOnPurchase(item):
		return
	default:
		rq.abandonPurchase(b, item, result)
		return
	}
	for item := range rq.itemsOf(g) {
		if result := rq.chooser.take(item, func(w way) bool { return w == way{promised: true} }); result.Holds {
			rq.turns.record(item, result)
		}
	}
}

// runsOn reports whether a gang has pods on the nodes of a request, or is binding pods to them in this decision.
func (rq *requests) runsOn(b *snapshot.CapacityRequest, g *gang.Info) bool {
	return slices.ContainsFunc(rq.nodesOf(g, rq.outcome(g).Bind), func(n *snapshot.Node) bool {
		return scaling.HasInstance(b, n.InstanceID)
	})
}

// abandonPurchase ends a request whose nodes are usable but do not let the gang start. The request fails only if its own nodes are
// unsuitable. It is simply released if other pods have yet to leave the additional capacity that the gang needs, if they have taken that
// capacity, or if another request of the gang has just failed.
func (rq *requests) abandonPurchase(b *snapshot.CapacityRequest, item *queue.Item, result facts.Result) {
	g := rq.gangs[b.Gang]
	if rq.autoscalerTimeout(item) != nil {
		rq.updateRequest(b, plan.RequestReleased, facts.RestNotAdded, nil)
		return
	}
	isBadLuck := g.HasMinimum || g.PurchaseAttempts-b.EarlierRefusals <= maxUnluckyPurchases
	if isBadLuck && rq.recovery.getsRoom(item) {
		rq.updateRequest(b, plan.RequestReleased, facts.RestIsFreed, nil)
		return
	}
	nodesSuit := result.Nodes == nil || (isBadLuck && result.Nodes.Domain == nil && rq.wouldFit(b, result.Nodes.Pod))
	if rq.failed[b.Gang] || nodesSuit {
		rq.updateRequest(b, plan.RequestReleased, facts.RestTaken, nil)
		return
	}
	rq.updateRequest(b, plan.RequestFailed, facts.NodesDoNotFit, &result)
	rq.failed[b.Gang] = true
}

// maxUnluckyPurchases is how many purchases a gang may make before each further one that does not let it start counts as a failure. The
// back-off then limits what is spent on a cause that capmgr does not foresee.
const maxUnluckyPurchases = 3

// wouldFit reports whether a pod would fit on one of a request's nodes if that node were empty. If so, the nodes are not the reason why the
// gang cannot start.
func (rq *requests) wouldFit(b *snapshot.CapacityRequest, p *snapshot.Pod) bool {
	return slices.ContainsFunc(rq.snapshot.Nodes, func(n *snapshot.Node) bool {
		if !scaling.HasInstance(b, n.InstanceID) || !placement.HasCapacity(n, p) {
			return false
		}
		reason, err := rq.nodes.FitsEmpty(p, n)
		return reason == "" && err == nil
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
		rq.nodes.RemoveUpcoming(b.Request + "/") // Nodes that have not been launched by now never will be.
	}
	step := plan.UpdateCapacityRequest{Namespace: b.Namespace, Request: b.Request, State: state}
	step.Reason, step.Message = rq.explainer.Condition(cause, new(scaling.ProgressOf(rq.snapshot, b)), result)
	if state == plan.RequestReady {
		step.Boots = scaling.Boots(rq.snapshot, b)
	}
	rq.plan.Steps = append(rq.plan.Steps, step)
}

// startOnPurchase places an item whose purchased nodes are usable. If these nodes have done their part and only the autoscaler's are
// missing, it changes nothing and reports that the item awaits the rest.
func (rq *requests) startOnPurchase(item *queue.Item) (result facts.Result, awaitsRest bool) {
	if part := rq.chooser.bindPart(item); part.Holds {
		return part, false
	}
	result = rq.chooser.take(item, func(w way) bool { return w.upTo == placement.Free })
	own, theirs := rq.divide(item)
	if result.Holds || len(theirs) == 0 || item.Unit != nil || !rq.finder.fitsNow(own) {
		return result, false
	}
	checkpoint := rq.journal.Checkpoint()
	found := rq.chooser.take(item, func(w way) bool { return w.asksAutoscaler })
	if found.Reason == plan.Running {
		return found, false
	}
	rq.journal.Rollback(checkpoint)
	return result, found.Holds
}
