package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file finds gangs that cannot start no matter how much other work ends. For such a gang, all other obstacles are irrelevant.

// fitsNoNode returns the reason why an item could not start even if its queue's limit allowed it. It returns nil if the item might start.
func (ch *Chooser) fitsNoNode(item *queue.Item) *facts.Result {
	largest := item.Pods[0]
	suits := func(g *snapshot.NodeGroup) bool { return g.Template == nil || ch.Nodes.Suits(largest, g.Template) }
	if (ch.Nodes.MayFit(largest) || ch.IsForAutoscaler(largest) || slices.ContainsFunc(ch.Snapshot.NodeGroups, suits)) && !ch.ExceedsCluster(item) {
		return nil
	}
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	freeOrNew := func(w rules.Way) bool { return rules.OnlyFree(w) || w == rules.Way{UpTo: placement.Purchased} }
	unlimited := &queue.Item{Gang: item.Gang, Pods: item.Pods, Unit: item.Unit} // Without a request, it exceeds no limit of its queue.
	if result := ch.cheapest(unlimited, freeOrNew, facts.Result{}); !result.Holds {
		result.Item = item
		return &result
	}
	return nil
}

// ExceedsCluster reports whether an item needs more GPUs than the cluster would have at its maximum size. A training cannot work without
// its whole minimum, so that counts even if it has lost only one pod. For a service, only the missing pods count.
func (ch *Chooser) ExceedsCluster(item *queue.Item) bool {
	gpus := item.Request.MilliGPU
	if item.Unit == nil && !item.Gang.StaysUp {
		gpus = max(gpus, item.Gang.Minimum.MilliGPU)
	}
	return gpus > ch.Nodes.Total.MilliGPU && ch.MaxGPUs() > 0 && gpus > ch.MaxGPUs()
}

// MaxGPUs returns how many thousandths of GPUs the cluster has when all node groups are at their maximum size, or 0 if that is unknown.
func (ch *Chooser) MaxGPUs() int64 {
	if ch.mostGPUs != nil {
		return *ch.mostGPUs
	}
	ch.mostGPUs = new(int64)
	if ch.Market == nil && ch.Snapshot.Autoscaler.Exists() {
		return 0
	}
	sum := int64(0)
	for _, g := range ch.Snapshot.NodeGroups {
		if g.Template == nil || g.ObservationError != "" {
			return 0
		}
		sum += g.Template.Allocatable.MilliGPU * int64(max(g.Max, len(g.Instances)))
	}
	for _, n := range ch.Snapshot.Nodes {
		if n.Group == "" {
			sum += n.Allocatable.MilliGPU
		}
	}
	*ch.mostGPUs = sum
	return sum
}
