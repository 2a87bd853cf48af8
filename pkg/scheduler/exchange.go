package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A scaling limit may be used up by nodes that do not suit a gang, and on which work runs that the gang could evict. These nodes are then
// exchanged in three steps. evictForRoom evicts the work, makeRoom terminates the nodes when they are empty, and the gang buys its own. In
// the meantime, holdRoom keeps the victims from coming back to their old nodes.

// evictForRoom empties nodes that count against a limit.
func (d *decision) evictForRoom(item *queue.Item, limit *scaling.ExceededLimit) facts.Result {
	g := item.Gang
	// Whether a monthly budget allows a gang with a declared runtime is known only when the gang has its nodes.
	if item.Request.MilliGPU == 0 || (g.ExpectedRuntime > 0 && len(d.budgets.Of(g.Queue)) > 0) {
		return facts.Result{}
	}
	before := d.victims.Evicted
	victims := d.preemption.Vacate(preemptorOf(item, placement.Search{}),
		func(n *snapshot.Node) bool {
			return (limit.Kind != scaling.MaxNodesOfGroup || limit.ProviderLimit != "" || n.Group == limit.Group.Name) && d.market.MayGiveWay(n)
		},
		func(v *preempt.Victim) bool {
			return limit.Queue == "" || slices.Contains(d.queues.Path(v.Gang.Queue), limit.Queue)
		})
	if victims = d.neededForRoom(item, victims); len(victims) == 0 || d.evictsTooMany(before) {
		return facts.Result{}
	}
	return d.useVacated(item, victims)
}

// useVacated holds the nodes that some victims leave empty. If these nodes suit the item after all, this is an eviction like any other.
func (d *decision) useVacated(item *queue.Item, victims []*preempt.Victim) facts.Result {
	var placed *queue.Item
	var err error
	if d.place(item, placement.Search{UpTo: placement.Terminating}).Holds {
		placed = item
		victims, err = d.preemption.Needed(preemptorOf(item, placement.Search{UpTo: placement.Terminating}), victims)
	} else {
		d.holdRoom(item)
	}
	if err != nil {
		return failure(err)
	}
	d.recordEvictions(item.Gang, placed, victims, false)
	return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Victims: victims}
}

// neededForRoom returns the victims without which an item cannot buy its nodes, and takes back the eviction of the others. It returns nil
// if all of them are not enough.
func (d *decision) neededForRoom(item *queue.Item, victims []*preempt.Victim) []*preempt.Victim {
	if len(victims) == 0 {
		return nil
	}
	room, ok := d.findRoom(item, victims)
	if !ok {
		return nil
	}
	isInTheWay := func(p *snapshot.Pod) bool {
		n := d.snapshot.Node(p.Node)
		return n != nil && (room.Freed[n.InstanceID] || room.Needed[n.Name])
	}
	for k, v := range slices.Backward(victims) {
		others := slices.Delete(slices.Clone(victims), k, k+1)
		if slices.ContainsFunc(others, func(o *preempt.Victim) bool { return o.Whole && o.Gang == v.Gang }) {
			continue // These pods stop anyway.
		}
		checkpoint := d.journal.Checkpoint()
		mayBeNeeded := len(room.Freed) == 0 || slices.ContainsFunc(v.Pods, isInTheWay) || d.nodes.DependsOnOthers(item.Pods...)
		d.preemption.Spare(v)
		if mayBeNeeded {
			without, ok := d.findRoom(item, others)
			if !ok {
				d.journal.Rollback(checkpoint)
				continue
			}
			room = without
		}
		victims = others
	}
	if room.IsDoubtful && slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return !v.Gang.IsAbandoned() }) {
		return nil
	}
	return victims
}

// findRoom tries out whether an item could buy its nodes once the leaving pods are gone and empty nodes are terminated. It prefers the
// nodes of the earlier victims, and changes nothing.
func (d *decision) findRoom(item *queue.Item, victims []*preempt.Victim) (scaling.Room, bool) {
	if d.market == nil || d.isTruncated() {
		return scaling.Room{}, false
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	used, rank := d.usedNodes(), map[string]int{}
	for k, v := range victims {
		for _, p := range v.Pods {
			rank[p.Node] = k + 1
		}
	}
	inUse := func(name string) bool { return used[name] }
	vacated := d.market.VacatedNodes(inUse, func(p *snapshot.Pod) bool { return p.Terminating || d.victims.IsEvicted(p) })
	slices.SortStableFunc(vacated, func(a, b scaling.EmptyNode) int { return rank[a.Node] - rank[b.Node] })
	nodes := append(d.market.EmptyNodes(inUse), vacated...)
	if len(nodes) == 0 {
		return scaling.Room{}, false
	}
	return d.trialPurchase(item.Gang).MakeRoom(item.Pods, nodes)
}

// awaitsRoom reports whether an item only has to wait until nodes that nobody uses are terminated, and can then buy its own.
func (d *decision) awaitsRoom(item *queue.Item) bool {
	defer d.journal.Rollback(d.journal.Checkpoint())
	return d.holdRoom(item)
}

// holdRoom reserves the nodes that have to be terminated before an item can buy its own, and the emptied nodes that it will use. It reports
// whether any nodes have to be terminated, and the cloud is expected to deliver the new ones.
func (d *decision) holdRoom(item *queue.Item) bool {
	room, _ := d.findRoom(item, nil)
	if len(room.Freed)+len(room.Kept) == 0 {
		return false
	}
	held := d.room[item.Gang]
	d.journal.Record(func() { d.room[item.Gang] = held })
	for _, n := range d.snapshot.Nodes {
		if node := d.nodes.ByName[n.Name]; node != nil && node.Reservation == nil && (room.Freed[n.InstanceID] || room.Kept[n.InstanceID]) {
			d.nodes.Reserve(node, placement.Reservation{Gang: item.Gang})
			d.room[item.Gang] = append(d.room[item.Gang], node)
		}
	}
	if before := d.exchanging; len(room.Freed) > 0 && !room.IsDoubtful {
		d.exchanging = append(slices.Clip(before), item)
		d.journal.Record(func() { d.exchanging = before })
		return true
	}
	return false
}

// releaseRoom ends the reservations that holdRoom has made for a gang. Once its pods have a place, other gangs may use what they leave free.
func (d *decision) releaseRoom(g *gang.Info) {
	if held := d.room[g]; len(held) > 0 {
		d.nodes.Unreserve(slices.DeleteFunc(slices.Clone(held), func(n *placement.Node) bool { return n.Reservation == nil })...)
		d.room[g] = nil
		d.journal.Record(func() { d.room[g] = held })
	}
}

// spoilsExchange reports whether the nodes that a gang has just added to its purchase take the room that is being made for another gang.
// That gang would then have evicted in vain, and would evict again.
func (d *decision) spoilsExchange(g *gang.Info) bool {
	return slices.ContainsFunc(d.exchanging, func(item *queue.Item) bool {
		if item.Gang == g {
			return false
		}
		_, ok := d.findRoom(item, nil)
		return !ok
	})
}
