package scheduler

import (
	"time"

	"github.com/capmgr/capmgr/pkg/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/snapshot"
)

// buy places the pods on nodes that are bought for them, together with existing and booting nodes.
func (d *decision) buy(item *queue.Item) Result {
	if progress := d.purchases[item.Gang.ID]; progress != nil { // one purchase at a time
		return Result{Reason: plan.WaitingForNodes, Progress: progress, ETA: progress.ETA}
	}
	if d.failed[item.Gang.ID] { // its back-off is in the next snapshot
		return Result{Reason: plan.BackingOff, Cause: explain.PurchaseFailed, Gang: item.Gang, Provisional: true}
	}
	if d.outOfBudget() {
		return Result{}
	}
	if limit := d.queues.Exceeded(item.Gang, item.Request, queue.AllocatedAndLeaving); limit != nil {
		return d.awaitLimit(item, limit)
	}
	return d.addToPurchase(item)
}

// addToPurchase adds nodes for the pods to the purchase of their gang, within the scaling limits.
func (d *decision) addToPurchase(item *queue.Item) Result {
	o := d.outcome(item.Gang)
	if d.market == nil {
		return Result{}
	}
	if o.Purchase == nil {
		o.Purchase = d.market.NewPurchase(item.Gang, d.queues.Path(item.Gang.Queue), d.homeZone(item.Gang))
	}
	unavailable, err := o.Purchase.Add(item.Pods)
	switch {
	case err != nil:
		return failure(err)
	case unavailable != nil:
		d.requeueAt(unavailable.Until())
		return Result{Reason: reasonOfUnavailable(unavailable), Unavailable: unavailable, ETA: unavailable.Until()}
	}
	orders, ready := o.Purchase.Orders()
	if len(orders) == 0 { // those that the decision buys for others have room
		return Result{Reason: plan.WaitingForNodes, Holds: true}
	}
	if retry := d.retryOnRejected(item.Pods); !retry.IsZero() && retry.Before(ready) {
		return Result{Reason: plan.BackingOff, ETA: retry}
	}
	return Result{Reason: plan.WaitingForNodes, Holds: true, Purchase: o.Purchase, ETA: ready}
}

// retryOnRejected returns when pods can be tried again on a node whose kubelet recently rejected similar ones; zero:
// there is no such node.
func (d *decision) retryOnRejected(pods []*snapshot.Pod) (at time.Time) {
	for _, n := range d.snapshot.Nodes {
		node := d.nodes.ByName[n.Name]
		if len(n.KubeletRejections) == 0 || node == nil {
			continue
		}
		for _, p := range pods {
			r := n.RejectionOf(p.Class)
			if r != nil && p.RequestOn(n).FitsIn(node.FreeSoon()) && (at.IsZero() || r.Until.Before(at)) {
				at = r.Until
			}
		}
	}
	return at
}

// reasonOfUnavailable returns why no nodes are bought: what will stand when everything else has passed weighs most.
func reasonOfUnavailable(u *scaling.Unavailable) plan.Reason {
	switch {
	case u.Limit != nil && u.Limit.Kind == scaling.MaxHourlyCost:
		return plan.BudgetExceeded
	case u.Limit != nil && u.Limit.Kind == scaling.NotConfigured:
		return plan.PurchasesDisabled
	case u.Limit != nil:
		return plan.ScalingLimitReached
	case u.Offer != nil:
		return plan.CapacityUnavailable
	case u.Rejected != nil || u.Failed != nil:
		return plan.BackingOff
	}
	return plan.NoMatchingNodeGroup
}
