package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// evictingFinished wraps a strategy so that it can also use the GPUs of finished and idle gangs. It first evicts all of these gangs in the
// model, runs the strategy, and then takes back the evictions that the item does not need. That way, no nodes are bought and no running
// work is stopped while these GPUs are going to waste.
func (d *decision) evictingFinished(find strategy) strategy {
	return func(item *queue.Item) facts.Result {
		if !d.victims.HasFinished() && len(d.reclaimable) == 0 || item.Request.MilliGPU == 0 || !d.mayEvict(item) {
			return find(item)
		}
		before := d.victims.Evicted
		victims := append(d.preemption.EvictFinished(), d.evictIdle(item.Gang)...)
		found := find(item)
		if !found.Holds {
			return found
		}
		// A pod that depends on other pods has to be placed again to find out whether a victim can stay beside it.
		used := map[*cluster.Node]bool{}
		for _, p := range item.Pods {
			used[d.nodes.NodeOf(p)] = true
		}
		sameNodes := cluster.Search{UpTo: cluster.Terminating, Accept: func(n *cluster.Node) bool { return used[n] }}
		victims, err := d.preemption.Needed(preemptorOf(item, sameNodes), victims)
		switch {
		case err != nil:
			return failure(err)
		case len(victims) > 0 && d.evictsTooMany(before):
			return facts.Result{}
		case len(victims) > 0:
			placed := item
			if found.Reason != plan.WaitingForPreemption || used[nil] { // It needs new nodes as well.
				placed = nil
			}
			d.recordEvictions(item.Gang, placed, victims, false)
			found.Victims = victims
		}
		return found
	}
}

// awaitFreedLimit is the strategy for an item that is within its queue's limits once the finished gangs are gone. If the item also needs
// new nodes, they are only tried out here and a later decision buys them, because nothing is bought with quota that a victim still uses.
func (d *decision) awaitFreedLimit(item *queue.Item) facts.Result {
	if d.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil {
		return facts.Result{}
	}
	if result := d.awaitTerminating(item); result.Holds {
		return result
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	if !d.addToPurchase(item).Holds {
		return facts.Result{}
	}
	return facts.Result{Reason: plan.WaitingForPreemption, Holds: true}
}
