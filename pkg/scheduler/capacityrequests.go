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

// settleRequests decides what happens to the nodes that were bought in earlier cycles. A gang whose nodes are all usable starts right away,
// before other gangs can take any additional capacity that it needs. A request that has lost nodes, has timed out or is no longer needed is
// ended, which frees its nodes for the gangs that are scheduled afterwards.
func (d *decision) settleRequests() {
	var complete []*snapshot.CapacityRequest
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
	// Reserve the nodes of all complete requests first, so that no gang takes the nodes that were bought for another one.
	reserved := map[*snapshot.CapacityRequest][]*placement.Node{}
	for _, b := range complete {
		if g := d.gangs[b.Gang]; g != nil && !b.Warm {
			reserved[b] = d.reserveBoughtNodes(g)
		}
	}
	defer d.unplace(d.placeholdersOfIncomplete(complete))
	var kept []*placement.Node
	for _, b := range complete {
		if d.usePurchase(b); d.purchases[b.Gang] != nil { // The gang keeps waiting, so the next gang must not take its nodes either.
			kept = append(kept, reserved[b]...)
		} else {
			d.nodes.Unreserve(reserved[b]...)
		}
	}
	d.nodes.Unreserve(kept...)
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
	switch {
	case result.Holds:
		d.record(item, result)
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
		if d.queues.Exceeded(g, item.Request, queue.Allocated) != nil {
			continue
		}
		if result := d.try(item, facts.Result{}, d.useOwn); result.Holds {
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
	if d.failed[b.Gang] || result.Nodes == nil || isBadLuck && result.Nodes.Domain == nil && d.wouldFit(b, result.Nodes.Pod) {
		d.updateRequest(b, plan.RequestReleased, facts.RestTaken, nil)
		return
	}
	d.updateRequest(b, plan.RequestFailed, facts.NodesDoNotFit, &result)
	d.failed[b.Gang] = true
}

// getsRoom reports whether an item fits on the existing nodes once other pods have terminated or have been evicted. It changes nothing.
func (d *decision) getsRoom(item *queue.Item) bool {
	defer d.journal.Rollback(d.journal.Checkpoint())
	return d.try(item, facts.Result{}, d.awaitTerminating, d.evictUnused(placement.Terminating), d.evict).Holds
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

// useOwn places pods on the usable nodes that were bought for their gang.
func (d *decision) useOwn(item *queue.Item) facts.Result {
	return d.place(item, placement.Search{Accept: func(n *placement.Node) bool { return d.boughtFor(item.Gang, n) }}, plan.Running)
}

// holdForPurchase holds the capacity that a gang needs while it waits for the rest of its nodes. It prefers the gang's own nodes, and also
// holds other capacity if they are not enough. If the gang has grown since its purchase, it buys the additional nodes.
func (d *decision) holdForPurchase(item *queue.Item) facts.Result {
	progress := d.purchases[item.Gang.ID]
	waits := facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: progress, ETA: progress.ETA}
	anywhere := placement.Search{UpTo: placement.Booting, Gang: item.Gang}
	// Whether the nodes share a topology domain is known only when all of them have registered.
	own := placement.Search{UpTo: placement.Booting, Gang: item.Gang, AnyDomain: true}
	own.Accept = func(n *placement.Node) bool { return d.boughtFor(item.Gang, n) }

	checkpoint, rest := d.journal.Checkpoint(), *item
	if d.hasBoughtForRestart(item.Gang) {
		d.outcome(item.Gang).AwaitsRestart = !d.place(item, anywhere, plan.WaitingForNodes).Holds
		d.journal.Rollback(checkpoint)
	}
	// placeEach places the pods one by one, and leaves the pods that do not fit in rest. Each pod tries the nodes that were bought for the
	// gang first, unless it is a pod without GPUs in a gang that needs GPUs.
	placeEach := func() {
		rest.Pods = slices.DeleteFunc(slices.Clone(item.Pods), func(p *snapshot.Pod) bool {
			ok := false
			if p.Request.MilliGPU > 0 || item.Request.MilliGPU == 0 {
				ok, _ = d.nodes.Place([]*snapshot.Pod{p}, own)
			}
			if !ok && p.Request.MilliGPU > 0 {
				ok, _ = d.nodes.Place([]*snapshot.Pod{p}, leavingFreeGPUs)
			}
			if !ok {
				ok, _ = d.nodes.Place([]*snapshot.Pod{p}, anywhere)
			}
			return ok
		})
	}
	if placeEach(); len(rest.Pods) == 0 {
		return waits
	}
	d.journal.Rollback(checkpoint)
	// The pods may still fit if they are placed together, which lets the search backtrack.
	if d.place(item, anywhere, plan.WaitingForNodes).Holds {
		return waits
	}
	placeEach()
	if more := d.firstOf(d.evictUnused(placement.Purchased), d.buy)(&rest); more.Holds && more.Purchase != nil {
		return more
	}
	d.journal.Rollback(checkpoint)
	// The gang may have counted on victims. Nodes that it can only use without them must not look idle in the meantime.
	if d.mayStopWork(item) {
		if later := d.awaitToEvict(item); later.Holds {
			return later
		}
		d.journal.Rollback(checkpoint)
	}
	placeEach()
	return waits
}

// boughtFor reports whether a node was bought for a gang.
func (d *decision) boughtFor(g *gang.Info, n *placement.Node) bool {
	return slices.ContainsFunc(d.snapshot.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return b.Gang == g.ID && isOfRequest(n.Node, b)
	})
}

// isOfRequest reports whether a node belongs to a request. A node that has not been launched yet is recognized by its name.
func isOfRequest(n *snapshot.Node, b *snapshot.CapacityRequest) bool {
	return scaling.HasInstance(b, n.InstanceID) || strings.HasPrefix(n.Name, b.Request+"/")
}

// reserveBoughtNodes reserves the nodes that were bought for a gang, and returns them.
func (d *decision) reserveBoughtNodes(g *gang.Info) (reserved []*placement.Node) {
	for _, n := range d.snapshot.Nodes {
		if node := d.nodes.ByName[n.Name]; node != nil && node.Reservation == nil && d.boughtFor(g, node) {
			reserved = append(reserved, node)
		}
	}
	for _, node := range d.nodes.Upcoming {
		if node.Reservation == nil && d.boughtFor(g, node) {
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
	strategies := []strategy{d.useFree}
	if progress == nil {
		strategies = d.waysBeforeAutoscaler(item)
	} else if delay := d.preemptionDelay(item.Gang); delay > 0 && d.hasPassed(progress.Since.Add(delay)) {
		strategies = append(strategies, d.evict)
	}
	spent := d.nodes.Spent
	result := d.try(item, facts.Result{}, strategies...)
	if result.Holds && (result.Victims != nil || progress == nil || !d.waitsForOwnNodes(item, progress, d.nodes.Spent-spent)) {
		d.record(item, result)
		return
	}
	d.journal.Rollback(checkpoint)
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
