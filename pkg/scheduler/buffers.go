package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// fillBuffer places the pods that a CapacityBuffer stands for on the capacity that is left, and buys nodes for the pods that do not fit. It
// buys nothing if the decision has used up its work budget.
func (d *decision) fillBuffer(buffer snapshot.Buffer) (plan.BufferStatus, []plan.Step) {
	b := gang.New(buffer.Gang)
	s := plan.BufferStatus{Buffer: b.Ref(), Queue: b.Queue, Default: buffer.IsDefault()}
	if r := d.notAdmitted(b); r != nil {
		s.NotReady, s.Reason, s.Message = true, r.Reason, d.explainer.Text(r)
		return s, nil
	}
	pods, changes := d.podsOfBuffer(buffer), len(d.nodes.Changes)
	if len(pods) == 0 {
		return s, nil
	}
	if spent := d.budgets.Spent(b.Queue); spent != nil { // The buffer's nodes would be charged to the queue.
		r := d.overBudget(facts.OverBudget{Budget: *spent})
		s.NotReady, s.Reason, s.Message = true, r.Reason, d.explainer.Text(r)
		return s, nil
	}
	s.Pods, s.Free = len(pods), len(pods)
	purchase := d.market.NewPurchase(b, d.queues.Path(b.Queue))
	mayBuy := d.mayBuyFor(buffer, b)
	isAffordable := func() bool {
		orders, _ := purchase.Orders()
		return (mayBuy || len(orders) == 0) && d.market.MayCost(buffer, d.market.HourlyCostSince(changes))
	}
	checkpoint := d.journal.Checkpoint()
	var why *scaling.Unavailable
	// A purchase would rather add nodes than use several zones, which is not worth it if the existing nodes are enough.
	fits, err := d.nodes.Place(pods, placement.Search{UpTo: placement.Purchased, Gang: b})
	if !fits && err == nil {
		why, err = purchase.Add(pods)
	}
	if why != nil || err != nil || !isAffordable() { // Unlike a gang, a buffer is also useful if only some of its pods get capacity.
		d.journal.Rollback(checkpoint)
		s.Free, why, err = d.addEach(purchase, pods, isAffordable)
	}
	if why == nil && err == nil {
		s.Pods = s.Free
	}
	if why != nil || err != nil {
		r := facts.Result{Reason: plan.BackingOff, Err: err}
		if err == nil {
			r.Reason, r.Unavailable = reasonOfUnavailable(why), why
			r.Nodes, r.Err = d.nodes.Diagnose(pods[s.Free], placement.Search{UpTo: placement.Purchased, Gang: b})
			d.requeueAt(why.Until())
		}
		s.Reason, s.Message = r.Reason, d.explainer.Text(&r)
	}
	s.HourlyCost = d.market.HourlyCostSince(changes)
	if d.isTruncated() {
		return s, nil
	}
	return s, purchase.Steps()
}

// mayBuyFor reports whether new nodes may be bought for a buffer. If not, the buffer can only keep idle nodes.
//
// Nobody has asked for the default buffer, so it has to be careful. It buys nothing that its queue would not be allowed to use. It also
// buys nothing under a limit on new nodes per hour, because terminating its nodes would not give that allowance back.
func (d *decision) mayBuyFor(buffer snapshot.Buffer, b *gang.Info) bool {
	if !buffer.IsDefault() {
		return true
	}
	for limits := range scaling.AllLimitsOf(d.snapshot, d.queues.Path(b.Queue)) {
		if limits.MaxNewNodesPerHour != nil {
			return false
		}
	}
	return d.snapshot.Limits.MaxNewNodesPerHour == nil && d.queues.Exceeded(b, b.Groups[0].Request, queue.Allocated) == nil
}

// addEach adds pods to a purchase one at a time, for as long as that is possible and affordable. It returns how many pods it has added, and
// why the next one could not be added.
func (d *decision) addEach(p *scaling.Purchase, pods []*snapshot.Pod, isAffordable func() bool) (int, *scaling.Unavailable, error) {
	for k := range pods {
		checkpoint := d.journal.Checkpoint()
		if why, err := p.Add(pods[k : k+1]); why != nil || err != nil || !isAffordable() {
			d.journal.Rollback(checkpoint)
			return k, why, err
		}
	}
	return len(pods), nil, nil
}

func (d *decision) podsOfBuffer(b snapshot.Buffer) []*snapshot.Pod {
	size, next := d.market.BufferSize(b)
	d.requeueAt(next)
	pods := make([]*snapshot.Pod, size)
	for k := range pods {
		pods[k] = new(*b.Groups[0].Template)
	}
	return pods
}
