package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A change to a Queue blocks new work at once. It may be a mistake, however, so whatever cannot be undone has to wait: evictions, and
// giving up nodes. These waits also hold if no manager was running at the time of the change.

// refusalOfQueue returns why the queue of a gang would not admit it even if nothing else ran there. It returns nil if the queue would admit
// the gang, or if the gang itself is the obstacle.
func (ru *rules) refusalOfQueue(g *gang.Info) *facts.Result {
	if r := ru.notAdmitted(g); r != nil {
		switch r.Cause {
		case facts.MissingQueue, facts.InvalidQueue, facts.ParentQueue, facts.OtherNamespace:
			return r
		}
		return nil
	}
	if limit := ru.queues.Exceeded(g, g.Minimum, queue.Nothing); limit != nil {
		return &facts.Result{Limit: limit}
	}
	return nil
}

// isHeldUpByQueue reports whether the queue of a gang is in a state in which the gang could not have started.
func (ru *rules) isHeldUpByQueue(g *gang.Info) bool {
	_, isAboveLimit := ru.queues.ByName[g.Queue].AboveLimitSince(g.Requested)
	return isAboveLimit || ru.refusalOfQueue(g) != nil
}

// keepsPurchase reports whether nodes are kept for pods of a gang that its queue or its budget does not let start at the moment. That ends
// with the provision timeout at the latest.
func (ru *rules) keepsPurchase(g *gang.Info) bool {
	if ru.purchases[g.ID] == nil {
		return false
	}
	o := ru.outcome(g)
	isRefused := func(r *facts.Result) bool { return r != nil && !r.Holds && (r.Limit != nil || r.OverBudget != nil) }
	return ru.isHeldUpByQueue(g) || isRefused(&o.Result) || isRefused(o.Next)
}

// awaitsLimitCorrection reports whether an item has to wait before it evicts, because its queue is above its limit. The item would have to
// evict the whole excess in addition to what it needs, so a single pod could stop all work of a team for a mistyped limit.
func (ru *rules) awaitsLimitCorrection(item *queue.Item) bool {
	g := item.Gang
	since, isAbove := ru.queues.ByName[g.Queue].AboveLimitSince(item.Request)
	return isAbove && (ru.purchases[g.ID] != nil || !ru.hasPassed(since.Add(snapshot.CorrectionTime)))
}
