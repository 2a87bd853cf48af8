package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pods that wait for the cluster's autoscaler hold capacity and a part of their queue's limit. During their first wait, they keep both as if
// capmgr had bought the nodes. After a timeout, their nodes may never come, so they hold only what no other gang can use.

// expectsNodes reports whether the autoscaler has been asked for a gang's minimum or for a unit, and has not failed to deliver yet.
func (d *decision) expectsNodes(g *gang.Info, u *gang.Unit) bool {
	if len(d.snapshot.Autoscaler.Waits) == 0 {
		return false
	}
	wait := d.autoscalerWaits.Of(g, u)
	return !wait.IsNew && !wait.HasFailed()
}

// putOff moves the turn of an item behind all others. The other groups of its gang go on in the meantime.
func (d *decision) putOff(item *queue.Item) {
	d.retries = append(d.retries, item)
	if o := d.outcome(item.Gang); item.Unit != nil {
		replaceOpen(o, item.Unit, nil)
		d.pushNextUnit(o)
	}
}

// retryAutoscaler schedules the items that were put off. Those with the fewest timeouts come first, so that they take turns.
func (d *decision) retryAutoscaler() {
	timeouts := func(item *queue.Item) int { return d.autoscalerWaits.Of(item.Gang, item.Unit).Timeouts }
	slices.SortStableFunc(d.retries, func(a, b *queue.Item) int { return cmp.Compare(timeouts(a), timeouts(b)) })
	for _, item := range d.retries {
		switch o := d.outcome(item.Gang); {
		case item.Unit == nil:
			d.queues.Push(item)
		case !o.GaveWay: // Otherwise, the gang has started over, and the unit may no longer be its next one.
			replaceOpen(o, item.Unit, item.Unit)
			d.pushNextUnit(o)
		}
		d.scheduleQueues(nothing)
	}
}

// asksAgain reports whether a result waits for an autoscaler that has failed these pods before.
func asksAgain(r *facts.Result) bool { return r.AwaitsAutoscaler() && r.Autoscaler.HasFailed() }

func nothing(*facts.Result) bool { return false }
