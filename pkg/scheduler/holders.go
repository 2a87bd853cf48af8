package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Capacity for the expected pods of a running gang is held before any queue has its turn, for up to an hour. This must not protect the gang
// better than if these pods were running, so the capacity is given up for any gang that would be allowed to evict them.

// onlyHolds reports whether the capacity that a running gang has got is only for expected pods.
func onlyHolds(o *facts.Outcome) bool {
	return o.Result.Reason == plan.Running && len(o.Running) > 0 && len(o.Missing) > 0 &&
		!slices.ContainsFunc(o.Missing, func(p *snapshot.Pod) bool { return !p.Expected })
}

// scheduleOverHolders schedules an item once more, after the holders that it outranks have given up their capacity. If that does not help,
// it changes nothing and returns the earlier result.
func (d *decision) scheduleOverHolders(item *queue.Item, earlier facts.Result) facts.Result {
	if !d.mayStopWork(item) {
		return earlier
	}
	checkpoint, unschedulable := d.journal.Checkpoint(), d.unschedulable
	var outranked []*facts.Outcome
	for _, h := range d.holders {
		if len(h.Bind) > 0 || !d.outranks(item, h.Info) {
			continue
		}
		outranked = append(outranked, h)
		d.unplace(h.Result.Placed)
		d.queues.Use(h.Info, h.MissingRequest.Times(-1), snapshot.Resources{})
		delete(d.scheduled, h.ID)
		d.journal.Record(func() { d.scheduled[h.ID] = true })
	}
	if len(outranked) == 0 {
		return earlier
	}

	holds := d.holds
	d.journal.Record(func() { d.holds = holds })
	d.holds = slices.DeleteFunc(slices.Clone(holds), func(h hold) bool {
		return h.item.Unit == nil && slices.Contains(outranked, d.outcome(h.item.Gang))
	})
	d.unschedulable = map[podSet]facts.Result{}
	result := d.schedule(item)
	if !result.Holds {
		d.journal.Rollback(checkpoint)
		d.unschedulable = unschedulable
		return earlier
	}
	d.holders = slices.DeleteFunc(d.holders, func(h *facts.Outcome) bool { return slices.Contains(outranked, h) })
	for _, h := range outranked { // The holders may still fit beside the gang, but they do not grow in this decision.
		h.Result, h.Open = facts.Result{}, nil
		d.queues.Push(d.nextItem(h.Info))
	}
	return result
}

// outranks reports whether an item has a better right to some capacity than the gang that holds it. Within a queue, the higher priority
// wins. Between queues, the item wins if it stays within its quota while the holder's queue exceeds its quota.
func (d *decision) outranks(item *queue.Item, holder *gang.Info) bool {
	if holder.NonPreemptible {
		return false
	}
	own, other := d.queues.ByName[item.Gang.Queue], d.queues.ByName[holder.Queue]
	if own == other {
		return item.Gang.Priority > holder.Priority
	}
	branch, _ := queue.Branches(own, other)
	_, withinQuota := own.Within(item.Request, branch.Parent)
	return withinQuota && other.Quota.Exceeded(other.Allocated, item.Request) != snapshot.NumDimensions
}
