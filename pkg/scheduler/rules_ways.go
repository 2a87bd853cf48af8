package scheduler

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// way says what one attempt to find capacity may use. The zero value allows free capacity on any node.
type way struct {
	// upTo is the latest capacity that the pods wait for. Purchased means that nodes are bought.
	upTo placement.Availability
	// evicts is true if the way needs victims of the given kind. It fails if it needs none.
	evicts  bool
	victims preempt.Kind

	// gentle takes only victims that lose little.
	gentle bool
	// promised keeps each pod on the node that it was promised.
	promised bool
	// partial holds what there is, even if some pods get no node.
	partial bool
	// unshared uses only nodes on which no other gang has GPUs. A gang that is spread over the free GPUs of many nodes keeps all of them
	// running until it ends.
	unshared bool
	// rearranges gives other nodes to the pods that this decision has placed and does not bind.
	rearranges bool
	// shrinks takes the place of the gang's own elastic pods.
	shrinks bool
	// exchanges empties nodes that use up a scaling limit, so that others can be bought.
	exchanges bool
	// asksAutoscaler leaves some pods to the cluster's own autoscaler.
	asksAutoscaler bool
}

// stopsWork reports whether a way evicts pods of other gangs that are in use.
func (w way) stopsWork() bool { return w.evicts && w.victims != preempt.Unused }

// tier is a set of ways among which the price decides. A tier is tried only if no way of an earlier one works.
type tier []way

// These are all ways in which pods get capacity. Within a tier, the ways that usually cost less come first.
var (
	freeCapacity = tier{
		{promised: true},
		{},
		{upTo: placement.Purchased, unshared: true},
	}
	freeSoon = tier{
		{upTo: placement.Terminating, promised: true},
		{upTo: placement.Terminating},
		{upTo: placement.Terminating, rearranges: true},
		{upTo: placement.Terminating, evicts: true, victims: preempt.Unused},
		{upTo: placement.Terminating, shrinks: true},
	}
	autoscaler = tier{{upTo: placement.Purchased, asksAutoscaler: true}}
	newNodes   = tier{
		{upTo: placement.Booting, promised: true},
		{upTo: placement.Booting},
		{upTo: placement.Booting, evicts: true, victims: preempt.Unused},
		{upTo: placement.Purchased, promised: true, evicts: true, victims: preempt.Unused},
		{upTo: placement.Purchased, promised: true},
		{upTo: placement.Purchased, evicts: true, victims: preempt.Unused},
		{upTo: placement.Purchased},
		{upTo: placement.Purchased, unshared: true},
	}
	evictions = tier{
		{upTo: placement.Terminating, evicts: true, victims: preempt.Movable},
		{upTo: placement.Terminating, evicts: true, victims: preempt.Permitted},
	}
	gentleEvictions = tier{
		{upTo: placement.Terminating, evicts: true, victims: preempt.Movable, gentle: true},
		{upTo: placement.Terminating, evicts: true, victims: preempt.Permitted, gentle: true},
	}
	nodesAndEvictions = tier{
		{upTo: placement.Booting, evicts: true, victims: preempt.Permitted},
		{upTo: placement.Purchased, evicts: true, victims: preempt.Permitted},
	}
	lastResorts = tier{
		{upTo: placement.Purchased, evicts: true, victims: preempt.Permitted, exchanges: true},
		{upTo: placement.Booting, promised: true, partial: true},
	}
)

// These are the orders for a gang that does not fit on the capacity that is free, or will be soon. By default, the price decides. The
// other orders follow from a preemptionDelay, or from non-preemptible work that cannot wait.
var (
	byPrice         = []tier{autoscaler, slices.Concat(newNodes, nodesAndEvictions, evictions, lastResorts)}
	byUrgentPrice   = []tier{slices.Concat(autoscaler, newNodes, nodesAndEvictions, gentleEvictions, evictions, lastResorts)}
	nodesFirst      = []tier{autoscaler, newNodes, evictions, nodesAndEvictions, lastResorts}
	evictionsFirst  = []tier{evictions, autoscaler, newNodes, nodesAndEvictions, lastResorts}
	autoscalerFirst = []tier{autoscaler, evictions, newNodes, nodesAndEvictions, lastResorts}
)

// waysFor yields the tiers of an item in their order. mayUse says which of their ways the item is allowed to take.
func (ru *rules) waysFor(item *queue.Item) iter.Seq[tier] {
	return func(yield func(tier) bool) {
		if yield(freeCapacity) && yield(freeSoon) {
			slices.Values(ru.orderFor(item))(yield)
		}
	}
}

func (ru *rules) orderFor(item *queue.Item) []tier {
	switch {
	case ru.evictsBeforeAutoscaler(item):
		return evictionsFirst
	case ru.evictsFirst(item):
		return autoscalerFirst
	case ru.isUrgent(item.Gang):
		return byUrgentPrice
	case ru.prefersNodes(item.Gang):
		return byPrice
	}
	return nodesFirst
}

// maxUnsharedAttempts is the number of purchases after which a gang takes whatever is free.
const maxUnsharedAttempts = 2

// mayUse reports whether an item is allowed to take a way now.
func (ru *rules) mayUse(item *queue.Item, w way) bool {
	g := item.Gang
	switch {
	case w.asksAutoscaler:
		return ru.snapshot.Autoscaler.Exists() && ru.mayAskAutoscaler(item)
	case w.unshared:
		return ru.market != nil && mayWaitForUnshared(item) && g.PurchaseAttempts < maxUnsharedAttempts
	case w.rearranges:
		return !ru.isTruncated()
	case !w.evicts:
		return true
	case len(ru.victims.ByGang) == 0:
		return false
	case w.upTo == placement.Purchased && (ru.market == nil || ru.failed[g.ID]):
		return false
	case !w.stopsWork():
		return ru.preemption.HasUnused() && ru.mayEvict(item)
	case w.upTo == placement.Booting: // Only a gang whose own nodes are booting may count on victims for later.
		return ru.purchases[g.ID] != nil && ru.mayStopWork(item)
	case w.upTo == placement.Purchased && !w.exchanges:
		return ru.purchases[g.ID] == nil && ru.mayStopWork(item)
	}
	return !ru.triesOtherNodes(g) && ru.mayStopWork(item)
}

// mayWaitForUnshared reports whether an item may wait for nodes of its own although it has another place. What that saves is known only if
// its runtime is.
func mayWaitForUnshared(item *queue.Item) bool {
	g := item.Gang
	isFirstStart := item.Unit == nil && len(g.Running) == 0 && g.RestartOf == nil
	return isFirstStart && g.ExpectedRuntime > 0 && !g.NonPreemptible
}

// scope selects the ways that make sense on some occasion. It never changes their order.
type scope func(way) bool

// ordinary is the scope of an item whose queue has its turn.
func ordinary(w way) bool { return !w.promised && !w.shrinks }

// simple leaves out the ways that only refine a result, and whose effects reach beyond the gang and its victims.
func simple(w way) bool { return ordinary(w) && !w.unshared && !w.rearranges && !w.exchanges }

func onlyFree(w way) bool { return w == way{} }

// onUsableNodes selects the ways that need no new node.
func onUsableNodes(w way) bool { return simple(w) && w.upTo <= placement.Terminating }

// scopeOf returns the ways that a claim covers. These are the promised nodes, and other capacity that is free or on its way. A purchase
// gives no right to start on other nodes, but its minimum may hold, buy and count on whatever it needs beside the new ones.
func (ru *rules) scopeOf(c claim, item *queue.Item) scope {
	g := item.Gang
	if ru.hasNoTurn(g) {
		return func(w way) bool { return !w.evicts && (w.promised || simple(w)) }
	}
	hasBought := item.Unit == nil && ru.purchases[g.ID] != nil
	hasReserved := item.Unit == nil && c == planned
	isOverdue := c == planned && ru.preemptionDelay(g) > 0 && ru.evictsFirst(item)
	isOverdue = isOverdue || (!hasBought && ru.cannotWait(item)) // A minimum keeps its nodes until startEarly has found victims.
	return func(w way) bool {
		switch {
		case w.asksAutoscaler:
			return hasBought || (item.Unit == nil && ru.expectsNodes(g, nil))
		case w.upTo == placement.Purchased, w.partial:
			return hasBought && w.promised
		case w.evicts:
			return hasBought && w.upTo == placement.Booting
		case w.upTo == placement.Booting:
			return !isOverdue && (w.promised || hasBought || hasReserved)
		}
		return w.promised || (simple(w) && c != purchased)
	}
}
