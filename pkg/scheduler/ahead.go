package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// While the nodes for the minimum of a gang boot, nodes are bought for its elastic pods too, so that the whole gang
// waits for one boot. They get a CapacityRequest of their own. A request is all or nothing, and the minimum must not
// fail because the cloud lacks capacity for pods that the gang can do without.

// nextAhead returns the next elastic unit of a gang that waits for the nodes of its minimum, or nil if there is none.
// It starts at a position in Info.Elastic.
func (d *decision) nextAhead(o *facts.Outcome, position int) *queue.Item {
	if o.Result.Reason != plan.WaitingForNodes || o.Result.Progress == nil {
		return nil
	}
	if item := d.nextUnit(o, position); item != nil && !item.Unit.Opportunistic {
		return item
	}
	return nil
}

// pushAhead makes that unit pending.
func (d *decision) pushAhead(o *facts.Outcome) {
	if item := d.nextAhead(o, 0); item != nil {
		d.queues.Push(item)
	}
}

// holdAhead keeps the nodes that have been bought ahead for their units. These will get them when they are usable, so
// other gangs must not count on them, or on that part of the queue's limit.
func (d *decision) holdAhead(o *facts.Outcome) {
	for item := d.nextAhead(o, 0); item != nil; item = d.nextAhead(o, item.Unit.Order+1) {
		d.scheduleAhead(item, d.awaitOwn)
	}
}

// scheduleAhead holds capacity for such a unit, and reports whether there was any. Nothing is bound or evicted for it
// before the minimum runs.
func (d *decision) scheduleAhead(item *queue.Item, strategies ...strategy) bool {
	if !d.isPermitted(item) {
		return false
	}
	result := d.try(item, facts.Result{}, strategies...)
	if result.Holds {
		recordUnit(d.outcome(item.Gang), item.Unit, result)
	}
	return result.Holds
}

// buyAhead buys nodes for such a unit, unless a purchase for the gang has failed. Its minimum may then never start.
func (d *decision) buyAhead(item *queue.Item) facts.Result {
	if d.hasFailedPurchase(item.Gang, d.now) {
		return facts.Result{}
	}
	return d.buy(item)
}
