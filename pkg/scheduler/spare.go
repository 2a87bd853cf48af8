package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// spareVictims takes back evictions that other evictions have made unnecessary. For example, a large victim of one gang may also leave
// enough capacity for the gangs that were scheduled before it.
func (d *decision) spareVictims() {
	if len(d.evictions) < 2 || len(d.holds) < 2 || !areFew(d.holds) {
		return
	}
	// The elastic pods of a gang can stay only if the rest of it stays, so whole gangs come first.
	whole := slices.DeleteFunc(slices.Clone(d.evictions), func(e facts.Eviction) bool { return !e.Whole })
	parts := slices.DeleteFunc(slices.Clone(d.evictions), func(e facts.Eviction) bool { return e.Whole })
	for _, e := range append(whole, parts...) {
		checkpoint := d.journal.Checkpoint()
		waiting := slices.DeleteFunc(d.movableHolds(), func(h hold) bool { return h.pods[0] == e.Pods[0] })
		if e.Item == nil || !d.canDoWithout(e, waiting) {
			d.journal.Rollback(checkpoint)
			continue
		}
		d.evictions = slices.DeleteFunc(slices.Clone(d.evictions), func(o facts.Eviction) bool { return o.Victim == e.Victim })
		d.updatePlacements(waiting)
		for _, r := range d.resultsOf(e.Item) {
			if r.Victims = slices.DeleteFunc(slices.Clone(r.Victims), func(v *preempt.Victim) bool { return v == e.Victim }); len(r.Victims) == 0 {
				r.Victims = nil
			}
		}
	}
}

// canDoWithout takes back an eviction, places the waiting pods again, and reports whether they all still fit. If it returns false, the
// caller must roll back.
func (d *decision) canDoWithout(e facts.Eviction, waiting []hold) bool {
	stopsAnyway := !e.Whole && d.victims.OfGang[e.Gang.ID] == len(e.Gang.Running)
	if stopsAnyway || !e.Relocates && d.queues.Exceeded(e.Gang, e.Request, queue.Allocated) != nil {
		return false
	}
	d.release(waiting)
	if e.Relocates {
		d.preemption.Stay(e.Victim)
	} else {
		d.preemption.Spare(e.Victim)
	}
	// Pods other than the waiting ones may have been placed there too.
	isNeeded := slices.ContainsFunc(e.Pods, func(p *snapshot.Pod) bool {
		return d.nodes.ByName[p.Node] != nil && d.nodes.ByName[p.Node].IsOvercommitted()
	})
	return !isNeeded && d.placeTogether(waiting)
}

// buysInVain reports whether the pods of a gang's purchase now fit without it. That can happen after evictions for other gangs, when
// other pods that they depend on have been placed after them, or when placeholders have been removed.
func (d *decision) buysInVain(o *facts.Outcome) bool {
	if o.Purchase == nil || o.Purchase.OwnNodes || o.Purchase.Pods() == nil {
		return false
	}
	defer d.journal.Rollback(d.journal.Checkpoint())
	holds := append(d.movableHolds(), hold{item: &queue.Item{Gang: o.Info}, pods: o.Purchase.Pods(), upTo: placement.Booting})
	d.release(holds)
	return d.placeTogether(holds)
}
