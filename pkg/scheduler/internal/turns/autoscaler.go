package turns

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pods that wait for the cluster's autoscaler hold capacity and a part of their queue's limit. During their first wait, they keep both as if
// capmgr had bought the nodes. After a timeout, their nodes may never come, so they hold only what no other gang can use.

// putOff moves the turn of an item behind all others. The other groups of its gang go on in the meantime.
func (tu *Turns) putOff(item *queue.Item) {
	tu.retries = append(tu.retries, item)
	if o := tu.Outcome(item.Gang); item.Unit != nil {
		decision.ReplaceOpen(o, item.Unit, nil)
		tu.pushNextUnit(o)
	}
}

// retryAutoscaler schedules the items that were put off. Those with the fewest timeouts come first, so that they take turns.
func (tu *Turns) retryAutoscaler() {
	timeouts := func(item *queue.Item) int { return tu.AutoscalerWaits.Of(item.Gang, item.Unit).Timeouts }
	slices.SortStableFunc(tu.retries, func(a, b *queue.Item) int { return cmp.Compare(timeouts(a), timeouts(b)) })
	for _, item := range tu.retries {
		switch o := tu.Outcome(item.Gang); {
		case item.Unit == nil:
			tu.Queues.Push(item)
		case !o.GaveWay: // Otherwise, the gang has started over, and the unit may no longer be its next one.
			decision.ReplaceOpen(o, item.Unit, item.Unit)
			tu.pushNextUnit(o)
		}
		tu.scheduleQueues(nothing)
	}
}

// asksAgain reports whether a result waits for an autoscaler that has failed these pods before.
func asksAgain(r *facts.Result) bool { return r.AwaitsAutoscaler() && r.Autoscaler.HasFailed() }

func nothing(*facts.Result) bool { return false }
