package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// spareVictims takes back the evictions that later ones have made unnecessary. A large victim of one gang may leave
// enough for the gangs before it too.
func (d *decision) spareVictims() {
	if len(d.evictions) < 2 {
		return
	}
	last := d.evictions[len(d.evictions)-1].Item // Nothing has been freed since its victims were chosen.
	for _, e := range slices.Clone(d.evictions) {
		if e.Item != nil && e.Item != last && !e.Relocates && !d.outOfBudget() && d.maySpare(e) {
			d.spareVictim(e)
		}
	}
}

// maySpare reports whether only its beneficiary counts on an eviction: on the nodes of the victim, or on its part of a limit.
func (d *decision) maySpare(e facts.Eviction) bool {
	if d.queues.Exceeded(e.Gang, e.Request, queue.Allocated) != nil || !e.Whole && d.victims.OfGang[e.Gang.ID] == len(e.Gang.Running) {
		return false
	}
	return !slices.ContainsFunc(d.nodes.Changes, func(c snapshot.PlannedChange) bool {
		return c.Node != nil && e.RunsOn(c.Node.Name) && c.Pod.Gang != e.Gang.ID &&
			!slices.Contains(e.Item.Pods, c.Pod)
	})
}

// spareVictim takes back an eviction if its beneficiary finds another place.
func (d *decision) spareVictim(e facts.Eviction) {
	item, checkpoint := e.Item, d.journal.Checkpoint()
	d.queues.Use(item.Gang, item.Request.Times(-1), snapshot.Resources{})
	p := preemptorOf(item, cluster.Search{UpTo: cluster.Terminating})
	if needed, err := d.preemption.Needed(p, []*preempt.Victim{e.Victim}); len(needed) > 0 || err != nil {
		d.journal.Rollback(checkpoint)
		return
	}
	d.queues.Use(item.Gang, item.Request, snapshot.Resources{})
	d.evictions = slices.DeleteFunc(slices.Clone(d.evictions), func(o facts.Eviction) bool { return o.Victim == e.Victim })

	var placed []snapshot.PlannedChange
	for _, pod := range item.Pods {
		n := d.nodes.NodeOf(pod)
		placed = append(placed, snapshot.PlannedChange{Pod: pod, Node: n.Node})
		if pod.Exists() {
			d.plan.Nominations[pod.UID] = n.Name
		}
	}
	o := d.outcome(item.Gang)
	for _, r := range []*facts.Result{&o.Result, o.Next} {
		if r != nil && r.Item == item {
			r.Placed = placed
			if r.Victims = slices.DeleteFunc(slices.Clone(r.Victims), func(v *preempt.Victim) bool { return v == e.Victim }); len(r.Victims) == 0 {
				r.Victims = nil
			}
		}
	}
}
