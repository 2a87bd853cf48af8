package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// improve takes back the evictions, the purchases and the uses of empty nodes that later turns have made unnecessary. For example, a large
// victim of one gang may also leave enough capacity for the gangs before it. The test is the same for all three: the pods that have been
// placed must still fit without it.
func (d *decision) improve() {
	if len(d.evictions) > 1 && len(d.made) > 1 && areFew(d.made) {
		// The elastic pods of a gang can stay only if the rest of it stays, so whole gangs come first.
		whole := slices.DeleteFunc(slices.Clone(d.evictions), func(e facts.Eviction) bool { return !e.Whole })
		parts := slices.DeleteFunc(slices.Clone(d.evictions), func(e facts.Eviction) bool { return e.Whole })
		for _, e := range append(whole, parts...) {
			d.takeBackEviction(e)
		}
		d.scheduleQueues(nothing)
	}
	if d.market == nil {
		return
	}
	for _, o := range d.sortedOutcomes() {
		d.takeBackPurchase(o)
		if len(d.made) > 0 && len(o.Bind) <= maxRearrangedPods && !d.isTruncated() {
			for _, n := range slices.Backward(d.nodes.RunningOnlyFor(o.Bind)) {
				d.takeBackNode(o, n)
			}
		}
	}
}

// takeBackEviction lets a victim stay if the gangs that have a right to its capacity can do without it. Gangs that have only counted on
// what the victim leaves over get another turn.
func (d *decision) takeBackEviction(e facts.Eviction) {
	stopsAnyway := !e.Whole && d.victims.OfGang[e.Gang.ID] == len(e.Gang.Running)
	if e.Item == nil || stopsAnyway {
		return
	}
	canStay := func() bool {
		waiting := slices.DeleteFunc(d.movable(), func(p promise) bool { return p.pods[0] == e.Pods[0] })
		return d.rearrange(waiting, func() bool { return d.letStay(e) })
	}
	var bystanders []*facts.Outcome
	if !canStay() {
		checkpoint := d.journal.Checkpoint()
		bystanders = d.bystanders()
		for _, o := range bystanders {
			d.giveWay(o)
		}
		if len(bystanders) == 0 || !canStay() {
			d.journal.Rollback(checkpoint)
			return
		}
	}
	d.evictions = slices.DeleteFunc(slices.Clone(d.evictions), func(o facts.Eviction) bool { return o.Victim == e.Victim })
	for _, r := range d.resultsOf(e.Item) {
		r.Victims = slices.DeleteFunc(slices.Clone(r.Victims), func(v *preempt.Victim) bool { return v == e.Victim })
		if len(r.Victims) == 0 {
			r.Victims = nil
		}
	}
	for _, o := range bystanders {
		d.reschedule(o)
	}
}

// bystanders returns the gangs that wait for victims of this decision, although nothing is evicted for them.
func (d *decision) bystanders() (gangs []*facts.Outcome) {
	for _, p := range d.made {
		o := d.outcome(p.item.Gang)
		if p.awaitsOthersVictims && d.canGiveWay(o) && !slices.Contains(gangs, o) {
			gangs = append(gangs, o)
		}
	}
	return gangs
}

// letStay undoes an eviction in the model, and reports whether the victim's queue and nodes still have room for it.
func (d *decision) letStay(e facts.Eviction) bool {
	switch {
	case e.Relocates:
		d.preemption.Stay(e.Victim)
	case d.queues.Exceeded(e.Gang, e.Request, queue.Allocated) != nil:
		return false
	default:
		d.preemption.Spare(e.Victim)
	}
	return !slices.ContainsFunc(e.Pods, func(p *snapshot.Pod) bool {
		return d.nodes.ByName[p.Node] != nil && d.nodes.ByName[p.Node].IsOvercommitted()
	})
}

// takeBackPurchase leaves out a purchase whose pods now fit without it. That can happen after evictions for other gangs, or when pods that
// they depend on have been placed after them. The next decision gives them that place.
func (d *decision) takeBackPurchase(o *facts.Outcome) {
	if o.Purchase == nil || o.Purchase.OwnNodes || o.Purchase.Pods() == nil {
		return
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	own := promise{item: &queue.Item{Gang: o.Info}, pods: o.Purchase.Pods(), upTo: placement.Booting}
	o.PurchaseIsUnneeded = d.rearrange(append(d.movable(), own), nil)
}

// takeBackNode binds a gang elsewhere if that leaves a billed node empty, and uses no other empty node instead.
func (d *decision) takeBackNode(o *facts.Outcome, node *placement.Node) {
	own := promise{item: cmp.Or(o.Result.Item, &queue.Item{Gang: o.Info})}
	for _, c := range o.Bind {
		own.pods = append(own.pods, c.Pod)
	}
	promises, used := append([]promise{own}, d.movable()...), map[*placement.Node]bool{}
	for k, promise := range promises {
		promises[k].accept = func(n *placement.Node) bool { return n != node && (used[n] || n.RunsAnyway()) }
		for _, p := range promise.pods {
			used[d.nodes.NodeOf(p)] = true
		}
	}
	if !d.boughtFor(o.Info, node.Node) {
		d.rearrange(promises, nil)
	}
}
