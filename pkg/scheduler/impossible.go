package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file finds gangs that cannot start no matter how much other work ends. For such a gang, all other obstacles are irrelevant.

// fitsNoNode returns the reason why an item could not start even if its queue's limit allowed it. It returns nil if the item might start.
func (d *decision) fitsNoNode(item *queue.Item) *facts.Result {
	largest := item.Pods[0]
	suits := func(g *snapshot.NodeGroup) bool { return g.Template == nil || d.nodes.Suits(largest, g.Template) }
	if (d.nodes.MayFit(largest) || d.isForAutoscaler(largest) || slices.ContainsFunc(d.snapshot.NodeGroups, suits)) && !d.exceedsCluster(item) {
		return nil
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	freeOrNew := func(w way) bool { return onlyFree(w) || w == way{upTo: placement.Purchased} }
	unlimited := &queue.Item{Gang: item.Gang, Pods: item.Pods, Unit: item.Unit} // Without a request, it exceeds no limit of its queue.
	if result := d.cheapest(unlimited, freeOrNew, facts.Result{}); !result.Holds {
		result.Item = item
		return &result
	}
	return nil
}

// exceedsCluster reports whether an item needs more GPUs than the cluster would have at its maximum size.
func (d *decision) exceedsCluster(item *queue.Item) bool {
	gpus := item.Request.MilliGPU
	return gpus > d.nodes.Total.MilliGPU && d.maxGPUs() > 0 && gpus > d.maxGPUs()
}

// maxGPUs returns how many thousandths of GPUs the cluster has when all node groups are at their maximum size, or 0 if that is unknown.
func (d *decision) maxGPUs() int64 {
	if d.mostGPUs != nil {
		return *d.mostGPUs
	}
	d.mostGPUs = new(int64)
	if d.market == nil && d.snapshot.Autoscaler.Exists() {
		return 0
	}
	sum := int64(0)
	for _, g := range d.snapshot.NodeGroups {
		if g.Template == nil || g.ObservationError != "" {
			return 0
		}
		sum += g.Template.Allocatable.MilliGPU * int64(max(g.Max, len(g.Instances)))
	}
	for _, n := range d.snapshot.Nodes {
		if n.Group == "" {
			sum += n.Allocatable.MilliGPU
		}
	}
	*d.mostGPUs = sum
	return sum
}
