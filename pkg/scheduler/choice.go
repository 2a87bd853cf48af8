package scheduler

import (
	"cmp"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Permissions say what a gang may evict and buy. This file decides between the two by what they cost, in dollars.

// orEvict returns a strategy that evicts instead of waiting for the nodes that another one finds, if that costs less.
func (d *decision) orEvict(awaitNodes strategy) strategy {
	return func(item *queue.Item) facts.Result {
		checkpoint, changes := d.journal.Checkpoint(), len(d.nodes.Changes)
		// Victims have to wait for nodes in place of the gang. So evicting can win only if they are smaller than the gang,
		// which means that free GPUs make up the difference.
		mayWin := item.Request.MilliGPU > 1000 && d.nodes.GPUsFreeSoon > 0
		found := awaitNodes(item)
		if !found.Holds || found.LaterVictims == nil && (!mayWin || !d.mayStopWork(item)) {
			return found
		}
		prices := prices{d.worthOn(d.nodes.Changes[changes:]), max(0, found.ETA.Sub(d.now))}
		d.journal.Rollback(checkpoint)
		choice := facts.Choice{Waiting: prices.ofBoot(item.Request) + d.costOfVictims(item, found.LaterVictims, prices)}
		if found = d.evict(item); !found.Holds {
			d.journal.Rollback(checkpoint)
			return awaitNodes(item)
		}
		d.journal.Rollback(checkpoint)
		choice.Evicting = d.costOfVictims(item, found.Victims, prices)
		if choice.Evicting < choice.Waiting {
			found = d.evict(item)
		} else {
			found = awaitNodes(item)
		}
		found.Choice = &choice
		return found
	}
}

// prices turns time into dollars.
type prices struct {
	worth func(snapshot.Resources) float64 // It returns the hourly price of resources.
	boot  time.Duration                    // New nodes take this long.
}

// ofBoot returns the cost of new nodes for some resources. Their user waits for them, and they are billed meanwhile.
func (p prices) ofBoot(r snapshot.Resources) float64 {
	return (scaling.WaitWeight + 1) * p.worth(r) * p.boot.Hours()
}

// costOfVictims returns what evictions cost. The gang waits for the victims to terminate. These need new nodes in its
// place, and their lost work is paid for twice and delays their owners.
func (d *decision) costOfVictims(item *queue.Item, victims []*preempt.Victim, p prices) (dollars float64) {
	var grace time.Duration
	for _, v := range victims {
		dollars += p.ofBoot(v.Request) + (scaling.WaitWeight+1)*p.worth(v.Request)*d.preemption.TimeLost(v).Hours()
		for _, pod := range v.Pods {
			grace = max(grace, pod.TerminationGracePeriod())
		}
	}
	return dollars + scaling.WaitWeight*p.worth(item.Request)*grace.Hours()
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
				price := cmp.Or(float64(d.snapshot.NodeGroup(node.Group).Price)/1e6, 1) // If it is unknown, any price will do.
				dollars = max(dollars, price*float64(dim.Of(r))/float64(dim.Of(node.Allocatable)))
			}
		}
		return dollars
	}
}
