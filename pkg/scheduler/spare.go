package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// maxSparingPods limits how many pods are placed again for each victim that might be spared.
const maxSparingPods = 64

// spareVictims takes back evictions that other evictions have made unnecessary. For example, a large victim of one gang may also leave
// enough capacity for the gangs that were scheduled before it.
func (d *decision) spareVictims() {
	if len(d.evictions) < 2 {
		return
	}
	waiting, pods := d.waitingForVictims(), 0
	for _, item := range waiting {
		pods += len(item.Pods)
	}
	if len(waiting) < 2 || pods > maxSparingPods {
		return
	}
	for _, e := range slices.Clone(d.evictions) {
		checkpoint := d.journal.Checkpoint()
		if e.Item == nil || !d.canDoWithout(e, waiting) {
			d.journal.Rollback(checkpoint)
			continue
		}
		d.evictions = slices.DeleteFunc(slices.Clone(d.evictions), func(o facts.Eviction) bool { return o.Victim == e.Victim })
		for _, item := range waiting {
			d.updatePlacement(item, e.Victim)
		}
	}
}

// waitingForVictims returns the items that are placed on the capacity of pods which have not terminated yet.
func (d *decision) waitingForVictims() (items []*queue.Item) {
	for _, e := range d.evictions {
		if e.Item != nil && !slices.Contains(items, e.Item) {
			items = append(items, e.Item)
		}
	}
	evicting := len(items)
	for _, o := range d.outcomes {
		if r := &o.Result; r.Reason == plan.WaitingForPreemption && len(r.Placed) > 0 && !slices.Contains(items, r.Item) {
			items = append(items, r.Item)
		}
	}
	slices.SortFunc(items[evicting:], func(a, b *queue.Item) int { return cmp.Compare(a.Gang.ID, b.Gang.ID) })
	return items
}

// canDoWithout takes back an eviction, places the waiting items again, and reports whether they all still fit. If it returns false, the
// caller must roll back.
func (d *decision) canDoWithout(e facts.Eviction, waiting []*queue.Item) bool {
	stopsAnyway := !e.Whole && d.victims.OfGang[e.Gang.ID] == len(e.Gang.Running)
	if stopsAnyway || !e.Relocates && d.queues.Exceeded(e.Gang, e.Request, queue.Allocated) != nil {
		return false
	}
	for _, item := range waiting {
		for _, p := range item.Pods {
			if n := d.nodes.NodeOf(p); n != nil {
				d.nodes.Unplace(p, n)
			}
		}
	}
	if e.Relocates {
		d.preemption.Stay(e.Victim)
	} else {
		d.preemption.Spare(e.Victim)
	}
	// Pods other than the waiting items may have been placed there too.
	isNeeded := slices.ContainsFunc(e.Pods, func(p *snapshot.Pod) bool {
		return d.nodes.ByName[p.Node] != nil && d.nodes.ByName[p.Node].IsOvercommitted()
	})
	return !isNeeded && d.placeTogether(waiting)
}

// placeTogether places items on free and terminating capacity, and reports whether all of them fit. An item that does not fit after
// the others goes first in the next attempt, because they may have more choices.
func (d *decision) placeTogether(items []*queue.Item) bool {
	items = slices.Clone(items)
	for range items {
		checkpoint := d.journal.Checkpoint()
		failed := slices.IndexFunc(items, func(item *queue.Item) bool {
			return !d.place(item, cluster.Search{UpTo: cluster.Terminating}, plan.WaitingForPreemption).Holds
		})
		if failed <= 0 {
			return failed < 0
		}
		d.journal.Rollback(checkpoint)
		items = slices.Concat(items[failed:failed+1], items[:failed], items[failed+1:])
	}
	return false
}

// updatePlacement updates an item's results and nominations after a victim was spared and the item's pods were placed again.
func (d *decision) updatePlacement(item *queue.Item, spared *preempt.Victim) {
	var placed []snapshot.PlannedChange
	for _, p := range item.Pods {
		n := d.nodes.NodeOf(p)
		placed = append(placed, snapshot.PlannedChange{Pod: p, Node: n.Node})
		if _, isNominated := d.plan.Nominations[p.UID]; isNominated {
			d.plan.Nominations[p.UID] = n.Name
		}
	}
	o := d.outcome(item.Gang)
	for _, r := range []*facts.Result{&o.Result, o.Next} {
		if r != nil && r.Item == item {
			r.Placed, r.Victims = placed, slices.DeleteFunc(slices.Clone(r.Victims), func(v *preempt.Victim) bool { return v == spared })
			if len(r.Victims) == 0 {
				r.Victims = nil
			}
		}
	}
}
