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
// other orders follow from a preemptionDelay, or from work that is non-preemptible.
var (
	byPrice         = []tier{autoscaler, slices.Concat(newNodes, nodesAndEvictions, evictions, lastResorts)}
	nodesFirst      = []tier{autoscaler, newNodes, evictions, nodesAndEvictions, lastResorts}
	evictionsFirst  = []tier{evictions, autoscaler, newNodes, nodesAndEvictions, lastResorts}
	autoscalerFirst = []tier{autoscaler, evictions, newNodes, nodesAndEvictions, lastResorts}
)

// waysFor yields the tiers of an item in their order. mayUse says which of their ways the item is allowed to take.
func (d *decision) waysFor(item *queue.Item) iter.Seq[tier] {
	return func(yield func(tier) bool) {
		if yield(freeCapacity) && yield(freeSoon) {
			slices.Values(d.orderFor(item))(yield)
		}
	}
}

func (d *decision) orderFor(item *queue.Item) []tier {
	switch {
	case d.evictsBeforeAutoscaler(item):
		return evictionsFirst
	case d.evictsFirst(item.Gang):
		return autoscalerFirst
	case d.prefersNodes(item.Gang):
		return byPrice
	}
	return nodesFirst
}

// maxUnsharedAttempts is the number of purchases after which a gang takes whatever is free.
const maxUnsharedAttempts = 2

// mayUse reports whether an item is allowed to take a way now.
func (d *decision) mayUse(item *queue.Item, w way) bool {
	g := item.Gang
	switch {
	case w.asksAutoscaler:
		return d.snapshot.Autoscaler.Exists() && d.mayAskAutoscaler(item)
	case w.unshared:
		return d.market != nil && mayWaitForUnshared(item) && g.PurchaseAttempts < maxUnsharedAttempts
	case w.rearranges:
		return !d.isTruncated()
	case !w.evicts:
		return true
	case w.upTo == placement.Purchased && (d.market == nil || d.failed[g.ID]):
		return false
	case !w.stopsWork():
		return d.preemption.HasUnused() && d.mayEvict(item)
	case w.upTo == placement.Booting: // Only a gang whose own nodes are booting may count on victims for later.
		return d.purchases[g.ID] != nil && d.mayStopWork(item)
	case w.upTo == placement.Purchased && !w.exchanges:
		return d.purchases[g.ID] == nil && d.mayStopWork(item)
	}
	return !d.triesOtherNodes(g) && d.mayStopWork(item)
}

// mayWaitForUnshared reports whether an item may wait for nodes of its own although it has another place. What that saves is known only if
// its runtime is.
func mayWaitForUnshared(item *queue.Item) bool {
	g := item.Gang
	isFirstStart := item.Unit == nil && len(g.Running) == 0 && g.RestartOf == nil
	return isFirstStart && g.Runtime > 0 && !g.NonPreemptible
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
