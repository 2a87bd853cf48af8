package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file finds gangs that cannot start whatever other work ends. That makes all other obstacles irrelevant.

// fitsNoNode returns why an item would not start even within the limit of its queue, nil if it may.
func (d *decision) fitsNoNode(item *queue.Item) *facts.Result {
	largest := item.Pods[0]
	suits := func(g *snapshot.NodeGroup) bool { return g.Template == nil || d.nodes.Suits(largest, g.Template) }
	if (d.nodes.MayFit(largest) || slices.ContainsFunc(d.snapshot.NodeGroups, suits)) && !d.exceedsCluster(item) {
		return nil
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	if result := d.try(item, facts.Result{}, d.useFree, d.addToPurchase); !result.Holds {
		return &result
	}
	return nil
}

// exceedsCluster reports whether an item needs more GPUs than all nodes have that may exist.
func (d *decision) exceedsCluster(item *queue.Item) bool {
	gpus := item.Request.MilliGPU
	return gpus > d.nodes.Total.MilliGPU && d.maxGPUs() > 0 && gpus > d.maxGPUs()
}

// maxGPUs returns the thousandths of GPUs of the cluster when all node groups have their maximum size; 0: unknown.
func (d *decision) maxGPUs() int64 {
	if d.mostGPUs != nil {
		return *d.mostGPUs
	}
	d.mostGPUs = new(int64)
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
