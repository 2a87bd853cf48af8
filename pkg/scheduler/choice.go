package scheduler

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Permissions say what a gang may evict and buy. This file decides between the two by what they cost, in dollars.

// cheaperOf returns a strategy that waits for nodes or evicts, whichever is possible and costs less.
func (d *decision) cheaperOf(nodes, evict strategy) strategy {
	return func(item *queue.Item) facts.Result {
		checkpoint := d.journal.Checkpoint()
		var victims []*preempt.Victim
		if d.evictionMayCostLess(item) {
			victims = evict(item).Victims
			d.journal.Rollback(checkpoint)
		}
		changes := len(d.nodes.Changes)
		found := nodes(item)
		if !found.Holds || victims == nil {
			return found
		}
		choice := d.compare(item, found, d.nodes.Changes[changes:], victims)
		if choice.Evicting < choice.Waiting {
			d.journal.Rollback(checkpoint)
			found = evict(item)
		}
		found.Choice = &choice
		return found
	}
}

// evictionMayCostLess reports whether a comparison is worth its time. Victims have to wait for nodes in place of the
// gang, so evicting can win only if they are smaller than the gang, which means that free GPUs make up the difference.
func (d *decision) evictionMayCostLess(item *queue.Item) bool {
	return d.market != nil && item.Request.MilliGPU > 1000 && d.nodes.GPUsFreeSoon > 0 && d.mayStopWork(item) &&
		(len(d.nodes.Upcoming) > 0 || d.purchaseOf(item.Gang).CanBuyAny())
}

// compare prices both ways. Resources are worth their share of the node that the gang would wait for.
func (d *decision) compare(item *queue.Item, nodes facts.Result, placed []snapshot.PlannedChange, victims []*preempt.Victim) facts.Choice {
	worth := d.worthOn(placed)
	boot := max(0, nodes.ETA.Sub(d.now))
	// Whoever gets new nodes waits for them, and they are billed while they boot.
	costOfBoot := func(r snapshot.Resources) float64 { return (scaling.WaitWeight + 1) * worth(r) * boot.Hours() }

	choice := facts.Choice{Waiting: costOfBoot(item.Request)}
	var grace time.Duration
	for _, v := range victims {
		// Lost work is paid for twice, and its owner waits that much longer.
		choice.Evicting += costOfBoot(v.Request) + (scaling.WaitWeight+1)*worth(v.Request)*d.preemption.HoursLost(v)
		for _, p := range v.Pods {
			grace = max(grace, p.TerminationGracePeriod())
		}
	}
	choice.Evicting += scaling.WaitWeight * worth(item.Request) * grace.Hours()
	return choice
}

// worthOn returns the hourly price of resources on the first new node that pods were placed on, by their largest share of it.
func (d *decision) worthOn(placed []snapshot.PlannedChange) func(snapshot.Resources) float64 {
	var node *snapshot.Node
	for _, c := range placed {
		if c.Node == nil || d.snapshot.NodeGroup(c.Node.Group) == nil || d.nodes.Find(c.Node).Availability < cluster.Booting {
			continue
		}
		if node == nil || c.Node.Allocatable.MilliGPU > node.Allocatable.MilliGPU {
			node = c.Node
		}
	}
	return func(r snapshot.Resources) (dollars float64) {
		for dim := range snapshot.NumDimensions {
			if node != nil && dim.Of(node.Allocatable) > 0 {
				price := float64(d.snapshot.NodeGroup(node.Group).Price) / 1e6
				dollars = max(dollars, price*float64(dim.Of(r))/float64(dim.Of(node.Allocatable)))
			}
		}
		return dollars
	}
}
