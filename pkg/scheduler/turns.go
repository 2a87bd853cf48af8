package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// turns serves the gangs in their order, and records their results.
type turns struct {
	*decision
	accounts *accounts
	rules    *rules
	promises *promises
	pricer   *pricer
	finder   *finder
	chooser  *chooser
	reserver *reserver

	// retries has the items that ask the autoscaler again after a timeout, once all others have had their turn.
	retries []*queue.Item
	// holders has the running gangs whose claims have given them capacity that they can do without.
	holders []*facts.Outcome
	// equivalents has the gangs that were skipped because an equal gang could not be scheduled.
	equivalents []equivalents
	// opportunistic has the units beyond the desired replicas, which are scheduled last.
	opportunistic []*queue.Item
}

// scheduleQueues schedules pending gangs in the order of the queue tree. It puts off the items whose result has to come last.
func (tu *turns) scheduleQueues(comesLast func(*facts.Result) bool) {
	for item := tu.queues.Pop(); item != nil; item = tu.queues.Pop() {
		o := tu.outcome(item.Gang)
		hasLostMinimum := o.GaveWay && !o.HasMinimum && !o.Result.Holds
		if item.Unit != nil && (tried(o, item.Unit) || hasLostMinimum) {
			continue
		}
		// A claim has already given the gang capacity. If that capacity is still booting, the gang may be able to start sooner.
		if item.Unit == nil && o.Result.Holds {
			tu.startEarly(o, item)
			tu.pushAhead(o)
			continue
		}
		// The gang is still waiting for the nodes of its minimum, so its elastic units can only buy ahead.
		if item.Unit != nil && o.Result.Reason != plan.Running {
			if !tu.scheduleAhead(item, tu.scopeAhead(item.Gang)) {
				replaceOpen(o, item.Unit, nil)
			}
			tu.pushAhead(o)
			continue
		}
		tu.takeTurn(item, comesLast)
	}
}

// takeTurn schedules an item that has no capacity yet.
func (tu *turns) takeTurn(item *queue.Item, comesLast func(*facts.Result) bool) {
	checkpoint := tu.journal.Checkpoint()
	result, holders := tu.scheduleOverHolders(item)
	// The trial for a wish does not know all that can refuse a purchase, such as a monthly budget.
	if filter := tu.chooser.filter; !result.Holds && filter.dropWishes(item) {
		tu.journal.Rollback(checkpoint)
		filter.areWaived = true
		result, holders = tu.scheduleOverHolders(item)
		filter.areWaived = false
	}
	if !result.Holds {
		if part := tu.chooser.repairPart(item, simple); part.Holds {
			item, result = part.Item, part
		}
	}
	if comesLast(&result) {
		tu.journal.Rollback(checkpoint)
		tu.putOff(item)
		return
	}
	if !result.Holds && item.Unit == nil && result.WaitsForCapacity() && tu.chooser.exceedsCluster(item) {
		result.MaxGPUs, result.Protected = tu.chooser.maxGPUs(), nil
	}
	tu.record(item, result)
	for _, h := range holders {
		tu.reschedule(h)
	}
	if item.Unit == nil && result.AwaitsAutoscaler() {
		tu.pushAhead(tu.outcome(item.Gang))
	}
	if result.Holds {
		return
	}
	reservations := len(tu.plan.Reservations)
	if result.OverBudget == nil {
		tu.reserver.reserve(item)
		tu.chooser.holds.holdTurn(&result)
	}
	// A gang with equal pods would get the same result, unless a cause applies to this gang alone or nodes are now reserved for it.
	if (result.Cause == 0 || result.Cause == facts.ReservedLimit) && len(tu.plan.Reservations) == reservations {
		if equivalent := tu.popEquivalent(item); len(equivalent) > 0 {
			tu.equivalents = append(tu.equivalents, equivalents{item.Gang, equivalent})
		}
	}
}

// record stores the result for an item, and adds the gang's next elastic unit to its queue.
func (tu *turns) record(item *queue.Item, result facts.Result) {
	o := tu.outcome(item.Gang)
	if item.Unit == nil {
		o.Result = result
	} else {
		tu.recordUnit(o, item.Unit, result)
	}
	startsSoon := result.Reason == plan.WaitingForPreemption && item.Unit == nil && result.Holds
	if result.Reason == plan.Running || result.Victims != nil || startsSoon {
		tu.scheduled[item.Gang.ID] = true
	}
	if result.Reason == plan.Running && item.Binds() {
		for _, c := range result.Placed {
			if c.Pod.Exists() {
				o.Bind = append(o.Bind, c)
			}
		}
	}
	if len(result.Placed) > 0 && item.Unit == nil {
		tu.finder.releaseRoom(item.Gang)
	}
	tu.promises.promiseUnbound(&result)
	if len(o.Open) > 0 && (result.Reason == plan.Running || item.Unit != nil) {
		tu.pushNextUnit(o)
	}
}

// recordUnit stores the result of an elastic unit.
func (tu *turns) recordUnit(o *facts.Outcome, u *gang.Unit, result facts.Result) {
	switch {
	case result.Reason == plan.Running && !u.Exists():
		o.PlannedPods += len(u.Pods)
	case result.Reason == plan.Running:
		o.ElasticPods += len(u.Pods)
	case o.Waits == nil:
		o.Next, o.Waits = &result, map[string]*facts.Result{u.Group: &result}
	case o.Waits[u.Group] == nil:
		o.Waits[u.Group] = &result
	}
	if !result.Holds {
		replaceOpen(o, u, nil)
		return
	}
	if result.Reason == plan.WaitingForNodes {
		o.UnitsAwaitingNodes = append(o.UnitsAwaitingNodes, &result)
	}
	replaceOpen(o, u, u.Next)
	o.Units, o.Grown = o.Units+1, o.Grown.Add(gang.Sum(u.Pods))
	if u.Replicas > 0 && (u.Exists() || !slices.ContainsFunc(result.Placed, tu.isOnProbe)) {
		if o.Replicas == nil {
			o.Replicas = map[string]int{}
		}
		o.Replicas[u.Group] += u.Replicas
	}
}

// isOnProbe reports whether a pod is placed on a node that has not been launched, and that the cloud refused the last time. Workers are not
// created for such a node, because they would be deleted again after each refusal.
func (tu *turns) isOnProbe(c snapshot.PlannedChange) bool {
	g := tu.snapshot.NodeGroup(c.Node.Group)
	return g != nil && c.Node.InstanceID == "" && tu.snapshot.Node(c.Node.Name) == nil && g.In(c.Node.Zone).IsProbed()
}

// pushNextUnit adds a gang's next elastic unit to its queue. The gang must be running or about to start.
func (tu *turns) pushNextUnit(o *facts.Outcome) {
	switch item := tu.nextItem(o.Info); {
	case item == nil || item.Unit == nil || tu.victims.OfGang[o.ID] > 0 || tu.queues.ByName[o.Queue] == nil:
	case item.Unit.Opportunistic:
		tu.opportunistic = append(tu.opportunistic, item)
	default:
		tu.queues.Push(item)
	}
}

// growOpportunistically gives capacity that is still free to gangs that can use more than their desired replicas.
func (tu *turns) growOpportunistically() {
	items := tu.opportunistic
	tu.opportunistic = nil
	for _, item := range items {
		tu.queues.Push(item)
	}
	for item := tu.queues.Pop(); item != nil; item = tu.queues.Pop() {
		if !tried(tu.outcome(item.Gang), item.Unit) {
			tu.record(item, tu.chooser.schedule(item))
		}
		for _, next := range tu.opportunistic {
			tu.queues.Push(next)
		}
		tu.opportunistic = nil
	}
}
