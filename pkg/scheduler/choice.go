package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Permissions determine what a gang may evict and what it may buy. If it may do both, this file chooses by their cost in dollars.

// orEvict wraps a strategy that waits for nodes. The returned strategy evicts other work instead if that costs less than the wait.
func (d *decision) orEvict(awaitNodes strategy) strategy {
	return func(item *queue.Item) facts.Result {
		checkpoint, changes := d.journal.Checkpoint(), len(d.nodes.Changes)
		// After an eviction, the victims have to wait for nodes instead of the gang. Evicting can therefore win only if the victims are
		// smaller than the gang, which means that free GPUs must make up the difference.
		mayWin := item.Request.MilliGPU > 1000 && d.nodes.GPUsFreeSoon > 0
		found := awaitNodes(item)
		if !found.Holds || found.LaterVictims == nil && (!mayWin || !d.mayStopWork(item)) {
			return found
		}
		prices := prices{d.worthOn(d.largestNode(d.nodes.Changes[changes:], placement.Booting)), max(0, found.ETA.Sub(d.now))}
		d.journal.Rollback(checkpoint)
		evicting := d.evict(item)
		if d.journal.Rollback(checkpoint); !evicting.Holds {
			return awaitNodes(item)
		}
		return d.choose(item, prices, evicting.Victims, awaitNodes, found.LaterVictims)
	}
}

// evictOrExchange is the strategy for an item whose nodes cannot be bought. If evicting would stop a whole gang, it may cost less to evict
// other work, terminate its nodes and buy different ones. For example, one elastic worker may give way to the node for a head.
func (d *decision) evictOrExchange(item *queue.Item) facts.Result {
	checkpoint, changes := d.journal.Checkpoint(), len(d.nodes.Changes)
	evicting := d.evict(item)
	if d.market == nil || !slices.ContainsFunc(evicting.Victims, stopsWork) {
		return evicting
	}
	node := d.largestNode(d.nodes.Changes[changes:], placement.Free)
	d.journal.Rollback(checkpoint)
	why, _ := d.trialPurchase(item.Gang).Add(item.Pods) // The real purchase has already reported any error.
	if d.journal.Rollback(checkpoint); why == nil || !why.WaitsForRoom() || gainsLittle(why.Limit, item) {
		return d.evict(item)
	}
	exchange := d.evictForRoom(why.Limit)
	exchanging := exchange(item)
	if d.journal.Rollback(checkpoint); !exchanging.Holds {
		return d.evict(item)
	}
	prices := prices{d.worthOn(cmp.Or(node, why.Limit.Group.Template)), why.Limit.Group.ExpectedBootTime}
	return d.choose(item, prices, evicting.Victims, exchange, exchanging.Victims)
}

// largeGroup is the size of a node group above which the search for an exchange takes a noticeable part of a decision.
const largeGroup = 100

// gainsLittle reports whether an exchange is not worth comparing with an eviction. The search tries to empty every node of the group. If
// the limit only lets it replace a node with an equal one, it can at best find slightly better victims, and a large group has given the
// eviction many to choose from already.
func gainsLittle(l *scaling.ExceededLimit, item *queue.Item) bool {
	return l.Kind == scaling.MaxNodesOfGroup && l.ProviderLimit == "" && len(l.Group.Instances) > largeGroup &&
		len(l.Group.Zones) == 0 && item.Gang.Topology == nil
}

func stopsWork(v *preempt.Victim) bool { return v.Whole && v.Gang.End == nil }

// choose either evicts some victims, or follows a strategy that waits for nodes and needs other victims. It takes the cheaper way.
func (d *decision) choose(item *queue.Item, p prices, victims []*preempt.Victim, await strategy, others []*preempt.Victim) facts.Result {
	choice := facts.Choice{Evicting: d.costOfVictims(item, victims, p), Waiting: p.ofBoot(item.Request) + d.costOfVictims(item, others, p)}
	if choice.Evicting < choice.Waiting {
		await = d.evict
	}
	found := await(item)
	found.Choice = &choice
	return found
}

// prices has what is needed to convert time into dollars.
type prices struct {
	// worth returns the hourly price of some resources.
	worth func(snapshot.Resources) float64
	// boot is how long new nodes take to become usable.
	boot time.Duration
}

// ofBoot returns the cost of booting new nodes for some resources. The nodes are billed while they boot, and their user has to wait.
func (p prices) ofBoot(r snapshot.Resources) float64 {
	return (scaling.WaitWeight + 1) * p.worth(r) * p.boot.Hours()
}

// costOfVictims returns the cost of evicting some victims for an item. It has three parts. The victims need new nodes instead of the item.
// Their lost work has to be paid for again and delays their owners. Finally, the item has to wait for the victims to terminate.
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

// largestNode returns the node with the most GPUs among some placements, or nil if there is none. Only nodes of a node group count, and
// only if they are not available sooner than from.
func (d *decision) largestNode(placed []snapshot.PlannedChange, from placement.Availability) (node *snapshot.Node) {
	for _, c := range placed {
		if c.Node == nil || d.snapshot.NodeGroup(c.Node.Group) == nil || d.nodes.Find(c.Node).Availability < from {
			continue
		}
		if node == nil || c.Node.Allocatable.MilliGPU > node.Allocatable.MilliGPU {
			node = c.Node
		}
	}
	return node
}

// worthOn returns a function that gives the hourly price of some resources, based on the largest share of a node that they take.
func (d *decision) worthOn(node *snapshot.Node) func(snapshot.Resources) float64 {
	return func(r snapshot.Resources) (dollars float64) {
		for dim := range snapshot.NumDimensions {
			if node != nil && dim.Of(node.Allocatable) > 0 {
				// Both options use the same price, so any value will do if it is unknown.
				price := cmp.Or(float64(d.snapshot.NodeGroup(node.Group).Price)/1e6, 1)
				dollars = max(dollars, price*float64(dim.Of(r))/float64(dim.Of(node.Allocatable)))
			}
		}
		return dollars
	}
}
