package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// While the nodes for the minimum of a gang boot, nodes are bought for its elastic pods too, so that the whole gang
// waits for one boot. They get a CapacityRequest of their own. A request is all or nothing, and the minimum must not
// fail because the cloud lacks capacity for pods that the gang can do without.

// pushAhead makes the next elastic unit pending, if the gang waits for nodes that were bought for its minimum.
func (d *decision) pushAhead(o *outcome) {
	if o.Result.Reason != plan.WaitingForNodes || o.Result.Progress == nil || o.Units == len(o.Elastic) {
		return
	}
	if u := &o.Elastic[o.Units]; !u.Opportunistic && !u.Incomplete && d.wanted(o.Info, u) {
		d.queues.Push(&queue.Item{Gang: o.Info, Pods: u.Pods, Request: gang.Sum(u.Pods), Unit: u, Grown: o.Units > 0})
	}
}

// scheduleAhead holds or buys capacity for such a unit. It binds and evicts nothing before the minimum runs.
func (d *decision) scheduleAhead(o *outcome, item *queue.Item) {
	if d.blocked(item) != nil || d.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil {
		return
	}
	if result := d.try(item, Result{}, d.awaitBooting, d.buy); result.Holds {
		recordUnit(o, item.Unit, result)
		d.pushAhead(o)
	}
}
