package scheduler

import (
	"cmp"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// settleRequests ends the requests that have lost nodes, have timed out or are no longer needed, which frees their nodes for other gangs.
// It returns the requests whose nodes are all usable, the most urgent first.
func (d *decision) settleRequests() (complete []*snapshot.CapacityRequest) {
	for _, b := range d.snapshot.CapacityRequests {
		progress := scaling.ProgressOf(d.snapshot, b)
		g := d.gangs[b.Gang]
		d.buyers[b.Gang] = true
		switch blocked := d.neverStarts(b, g, progress); {
		case g == nil && !b.Warm:
			d.updateRequest(b, plan.RequestReleased, facts.GangGone, nil)
		case blocked != nil:
			d.updateRequest(b, plan.RequestReleased, facts.GangBlocked, blocked)
		case g != nil && g.HasMinimum && len(g.Elastic) == 0:
			d.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		case len(progress.Lost) > 0:
			d.updateRequest(b, plan.RequestFailed, facts.NodesLost, nil)
		case progress.Complete():
			complete = append(complete, b)
		case progress.DriverFailed != nil:
			d.updateRequest(b, plan.RequestFailed, facts.DriverFailed, nil)
			d.failed[b.Gang] = true
		case progress.TimedOut != "":
			d.updateRequest(b, plan.RequestFailed, facts.TimedOut, nil)
			d.failed[b.Gang] = true
		case !b.Warm:
			d.purchases[b.Gang] = progress.With(d.purchases[b.Gang])
		}
	}
	// A minimum that was bought in several requests starts when the nodes of the last one are usable.
	complete = slices.DeleteFunc(complete, func(b *snapshot.CapacityRequest) bool {
		waits := d.purchases[b.Gang] != nil && !d.gangs[b.Gang].HasMinimum
		if waits {
			d.purchases[b.Gang] = scaling.ProgressOf(d.snapshot, b).With(d.purchases[b.Gang])
		}
		return waits
	})
	slices.SortStableFunc(complete, func(a, b *snapshot.CapacityRequest) int {
		return cmp.Compare(priorityOf(d.gangs[b.Gang]), priorityOf(d.gangs[a.Gang]))
	})
	return complete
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
func (d *decision) neverStarts(b *snapshot.CapacityRequest, g *gang.Info, progress scaling.Progress) *facts.Result {
	if b.Warm || g == nil || g.HasMinimum && len(g.Elastic) == 0 {
		return nil
	}
	if r := d.refusalOfQueue(g); r != nil {
		if d.hasPassed(progress.Deadline) {
			return r
		}
	} else if r := d.notAdmitted(g); r != nil && r.Cause != facts.OldPodsTerminating {
		return r
	}
	if !progress.Complete() {
		return nil
	}
	return d.budgetSpent(g, nil)
}

// usePurchase starts a gang whose nodes are all usable.
func (d *decision) usePurchase(b *snapshot.CapacityRequest) {
	g, progress := d.gangs[b.Gang], scaling.ProgressOf(d.snapshot, b)
	if b.Warm {
		d.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		d.updateRequest(b, plan.RequestReleased, facts.KeptWarm, nil)
		return
	}
	if len(d.outcome(g).Bind) > 0 && d.nextItem(g) == nil {
		// The gang has already started in this decision, on the nodes of all its requests together.
		d.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
		return
	}
	item, runs := d.itemForPurchase(g), d.runsOn(b, g)
	if item == nil {
		switch {
		case d.nextItem(g) == nil || runs:
			d.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		case d.hasPassed(progress.Deadline):
			d.updateRequest(b, plan.RequestReleased, facts.NodesUnused, nil)
		default: // Keep waiting. Either the gang's pods are late, or other gangs are using up the queue's limit.
			d.purchases[g.ID] = progress.With(d.purchases[g.ID])
		}
		return
	}
	result, awaitsRest := d.startOnPurchase(item)
	isForOtherPods := !result.Holds && !runs && d.purchases[g.ID] != nil
	if awaitsRest || isForOtherPods {
		d.purchases[g.ID] = progress.With(d.purchases[g.ID])
		return
	}
	d.updateRequest(b, plan.RequestReady, facts.NodesUsable, nil)
	if !result.Holds && d.purchases[g.ID] == nil {
		d.liftGang(g)
	}
	switch {
	case result.Holds:
		d.record(item, result)
		d.keepPromise(g, purchased)
	case runs:
		d.updateRequest(b, plan.RequestReleased, facts.GangRuns, nil)
		return
	case d.restartOnPurchase(item):
		return
	default:
		d.abandonPurchase(b, result)
		return
	}
	for item := range d.itemsOf(g) {
		if result := d.take(item, func(w way) bool { return w == way{promised: true} }); result.Holds {
			d.record(item, result)
		}
	}
}

// runsOn reports whether a gang has pods on the nodes of a request, or is binding pods to them in this decision.
func (d *decision) runsOn(b *snapshot.CapacityRequest, g *gang.Info) bool {
	return slices.ContainsFunc(d.nodesOf(g, d.outcome(g).Bind), func(n *snapshot.Node) bool {
		return scaling.HasInstance(b, n.InstanceID)
	})
}

// nodesOf returns the node of each running pod of a gang, and of each pod of the gang that the given changes place.
func (d *decision) nodesOf(g *gang.Info, changes []snapshot.PlannedChange) (nodes []*snapshot.Node) {
	for _, p := range g.Running {
		if n := d.snapshot.Node(p.Node); n != nil {
			nodes = append(nodes, n)
		}
	}
	for _, c := range changes {
		if c.Node != nil && c.Pod.Gang == g.ID {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// abandonPurchase ends a request whose nodes are usable but do not let the gang start. The request fails only if its own nodes are
// unsuitable. It is simply released if other pods have yet to leave the additional capacity that the gang needs, if they have taken that
// capacity, or if another request of the gang has just failed.
func (d *decision) abandonPurchase(b *snapshot.CapacityRequest, result facts.Result) {
	g := d.gangs[b.Gang]
	if d.autoscalerTimeout(result.Item) != nil {
		d.updateRequest(b, plan.RequestReleased, facts.RestNotAdded, nil)
		return
	}
	isBadLuck := g.HasMinimum || g.PurchaseAttempts <= maxUnluckyPurchases
	if isBadLuck && d.getsRoom(result.Item) {
		d.updateRequest(b, plan.RequestReleased, facts.RestIsFreed, nil)
		return
	}
	nodesSuit := result.Nodes == nil || (isBadLuck && result.Nodes.Domain == nil && d.wouldFit(b, result.Nodes.Pod))
	if d.failed[b.Gang] || nodesSuit {
		d.updateRequest(b, plan.RequestReleased, facts.RestTaken, nil)
		return
	}
	d.updateRequest(b, plan.RequestFailed, facts.NodesDoNotFit, &result)
	d.failed[b.Gang] = true
}

// getsRoom reports whether an item fits on the existing nodes once other pods have terminated or have been evicted. It changes nothing.
func (d *decision) getsRoom(item *queue.Item) bool {
	defer d.journal.Rollback(d.journal.Checkpoint())
	return d.take(item, onUsableNodes).Holds
}

// maxUnluckyPurchases is how many purchases a gang may make before each further one that does not let it start counts as a failure. The
// back-off then limits what is spent on a cause that capmgr does not foresee.
const maxUnluckyPurchases = 3

// wouldFit reports whether a pod would fit on one of a request's nodes if that node were empty. If so, the nodes are not the reason why the
// gang cannot start.
func (d *decision) wouldFit(b *snapshot.CapacityRequest, p *snapshot.Pod) bool {
	return slices.ContainsFunc(d.snapshot.Nodes, func(n *snapshot.Node) bool {
		if !scaling.HasInstance(b, n.InstanceID) || !placement.HasCapacity(n, p) {
			return false
		}
		reason, err := d.nodes.FitsEmpty(p, n)
		return reason == "" && err == nil
	})
}

// boughtFor reports whether a node was bought for a gang.
func (d *decision) boughtFor(g *gang.Info, n *snapshot.Node) bool {
	return slices.ContainsFunc(d.snapshot.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return b.Gang == g.ID && isOfRequest(n, b)
	})
}

// isOfRequest reports whether a node belongs to a request. A node that has not been launched yet is recognized by its name.
func isOfRequest(n *snapshot.Node, b *snapshot.CapacityRequest) bool {
	return scaling.HasInstance(b, n.InstanceID) || strings.HasPrefix(n.Name, b.Request+"/")
}

// reserveBoughtNodes reserves the nodes that were bought for a gang, and returns them.
func (d *decision) reserveBoughtNodes(g *gang.Info) (reserved []*placement.Node) {
	for _, n := range d.snapshot.Nodes {
		if node := d.nodes.ByName[n.Name]; node != nil && node.Reservation == nil && d.boughtFor(g, node.Node) {
			reserved = append(reserved, node)
		}
	}
	for _, node := range d.nodes.Upcoming {
		if node.Reservation == nil && d.boughtFor(g, node.Node) {
			reserved = append(reserved, node)
		}
	}
	for _, node := range reserved {
		d.nodes.Reserve(node, placement.Reservation{Gang: g})
	}
	return reserved
}

// startEarly starts a gang that is waiting for nodes on free capacity instead, if enough is free when its turn comes. If the nodes take
// longer than the queue's preemptionDelay, the gang may also evict other work. That delay counts from the purchase, which may be much later
// than the creation of the gang, so nothing is evicted for a gang whose nodes arrive in time.
func (d *decision) startEarly(o *facts.Outcome, item *queue.Item) {
	progress, awaitsAutoscaler := o.Result.Progress, o.Result.AwaitsAutoscaler() && o.Result.Purchase == nil
	if o.Result.Reason != plan.WaitingForNodes || (progress == nil && !awaitsAutoscaler) {
		return
	}
	checkpoint := d.journal.Checkpoint()
	d.unplace(o.Result.Placed)
	d.queues.Use(item.Gang, item.Request.Times(-1), snapshot.Resources{})
	spent := d.nodes.Spent
	result := d.take(item, d.scopeOfEarlyStart(item, progress))
	mayPreferOwnNodes := result.Victims == nil && progress != nil
	if result.Holds && (!mayPreferOwnNodes || !d.waitsForUnshared(item, progress, d.nodes.Spent-spent)) {
		d.record(item, result)
		return
	}
	d.journal.Rollback(checkpoint)
}

// scopeOfEarlyStart returns the ways of an item that waits for a purchase or, if progress is nil, for the autoscaler.
func (d *decision) scopeOfEarlyStart(item *queue.Item, progress *scaling.Progress) scope {
	if progress == nil {
		return func(w way) bool { return onUsableNodes(w) && (!w.stopsWork() || d.evictsBeforeAutoscaler(item)) }
	}
	if delay := d.preemptionDelay(item.Gang); delay > 0 && d.hasPassed(progress.Since.Add(delay)) {
		return onUsableNodes
	}
	return onlyFree
}

// waitsForUnshared reports whether a gang should keep waiting for the nodes that were bought for it, instead of starting on free capacity
// that would cost the given amount. It waits for at most twice the expected boot time.
func (d *decision) waitsForUnshared(item *queue.Item, progress *scaling.Progress, dollars float64) bool {
	return mayWaitForUnshared(item) && d.unsharedNodesCostLess(item, dollars) && !d.hasPassed(progress.ETA.Add(progress.ETA.Sub(progress.Since)))
}

// updateRequest adds a step that sets a condition on a CapacityRequest. result gives the details for the causes that have any, and is nil
// otherwise.
func (d *decision) updateRequest(
	b *snapshot.CapacityRequest, state plan.RequestState, cause facts.RequestCause, result *facts.Result,
) {
	if state == plan.RequestReady && b.Ready { // A request that is already ready stays open until the gang's later pods exist.
		return
	}
	if state != plan.RequestReady {
		d.nodes.RemoveUpcoming(b.Request + "/") // Nodes that have not been launched by now never will be.
	}
	step := plan.UpdateCapacityRequest{Namespace: b.Namespace, Request: b.Request, State: state}
	step.Reason, step.Message = d.explainer.Condition(cause, new(scaling.ProgressOf(d.snapshot, b)), result)
	if state == plan.RequestReady {
		step.Boots = scaling.Boots(d.snapshot, b)
	}
	d.plan.Steps = append(d.plan.Steps, step)
}
