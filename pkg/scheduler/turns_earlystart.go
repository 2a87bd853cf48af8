package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// startEarly starts a gang that is waiting for nodes on free capacity instead, if enough is free when its turn comes. If the nodes take
// longer than the queue's preemptionDelay, the gang may also evict other work. That delay counts from the purchase, which may be much later
// than the creation of the gang, so nothing is evicted for a gang whose nodes arrive in time.
func (tu *turns) startEarly(o *facts.Outcome, item *queue.Item) {
	progress, awaitsAutoscaler := o.Result.Progress, o.Result.AwaitsAutoscaler() && o.Result.Purchase == nil
	if o.Result.Reason != plan.WaitingForNodes || (progress == nil && !awaitsAutoscaler) {
		return
	}
	checkpoint := tu.journal.Checkpoint()
	tu.unplace(o.Result.Placed)
	tu.queues.Use(item.Gang, item.Request.Times(-1), snapshot.Resources{})
	spent := tu.nodes.Spent
	result := tu.chooser.take(item, tu.scopeOfEarlyStart(item, progress))
	mayPreferOwnNodes := result.Victims == nil && progress != nil
	if result.Holds && (!mayPreferOwnNodes || !tu.waitsForOwnNodes(&result, progress, tu.nodes.Spent-spent)) {
		tu.record(item, result)
		return
	}
	tu.journal.Rollback(checkpoint)
}

// scopeOfEarlyStart returns the ways of an item that waits for a purchase or, if progress is nil, for the autoscaler.
func (tu *turns) scopeOfEarlyStart(item *queue.Item, progress *scaling.Progress) scope {
	if progress == nil {
		return func(w way) bool { return onUsableNodes(w) && (!w.stopsWork() || tu.rules.evictsBeforeAutoscaler(item)) }
	}
	delay := tu.rules.preemptionDelay(item.Gang)
	if tu.rules.cannotWait(item) || (delay > 0 && tu.hasPassed(progress.Since.Add(delay))) {
		return onUsableNodes
	}
	return onlyFree
}

// waitsForOwnNodes reports whether a gang should keep waiting for the nodes that were bought for it, instead of starting on free capacity
// that would cost the given amount. It waits for at most twice the expected boot time.
func (tu *turns) waitsForOwnNodes(free *facts.Result, progress *scaling.Progress, dollars float64) bool {
	item := free.Item
	costLess := (mayWaitForUnshared(item) && tu.pricer.unsharedNodesCostLess(item, dollars)) || len(tu.chooser.dearGroups(item, free)) > 0
	return costLess && !tu.hasPassed(progress.ETA.Add(progress.ETA.Sub(progress.Since)))
}
