package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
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
		used := map[*placement.Node]bool{}
		for _, p := range item.Pods {
			used[d.nodes.NodeOf(p)] = true
		}
		sameNodes := placement.Search{UpTo: placement.Terminating, Accept: func(n *placement.Node) bool { return used[n] }}
		victims, err := d.preemption.Needed(preemptorOf(item, sameNodes), victims)
		switch {
		case err != nil:
			return failure(err)
		case len(victims) > 0 && d.evictsTooMany(before):
			return facts.Result{}
		case d.needsNewNodes(item) && slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return v.Idle }):
			return d.evictLater(found, victims) // An idle gang loses nothing if the cloud refuses the nodes.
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

// awaitFreedLimit is the strategy for an item that is within its queue's limits once the finished and idle gangs are gone.
func (d *decision) awaitFreedLimit(item *queue.Item) facts.Result {
	if d.queues.Exceeded(item.Gang, item.Request, queue.Allocated) != nil {
		return facts.Result{}
	}
	if result := d.awaitTerminating(item); result.Holds {
		return result
	}
	if d.failed[item.Gang.ID] {
		return facts.Result{}
	}
	if result := d.addToPurchase(item); result.Holds {
		return result
	}
	return facts.Result{} // The status names the limit, because that is the first obstacle.
}
