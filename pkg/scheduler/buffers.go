package scheduler

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// fillBuffer places the pods that a CapacityBuffer stands for on capacity that is left, and buys nodes for the others.
// It buys nothing if the decision is out of budget.
func (d *decision) fillBuffer(buffer snapshot.Buffer) (plan.BufferStatus, []plan.Step) {
	b := gang.New(buffer.Gang)
	s := plan.BufferStatus{Buffer: b.Ref(), Queue: b.Queue}
	if r := d.notAdmitted(b); r != nil {
		s.NotReady, s.Reason, s.Message = true, r.Reason, d.explainer.Text(r)
		return s, nil
	}
	pods, changes := d.podsOfBuffer(buffer), len(d.nodes.Changes)
	if len(pods) == 0 {
		return s, nil
	}
	s.Pods, s.Free = len(pods), len(pods)
	purchase := d.market.NewPurchase(b, d.queues.Path(b.Queue))
	why, err := purchase.Add(pods)
	if why != nil || err != nil { // capacity for some of them is useful as well
		s.Free, why, err = addEach(purchase, pods)
	}
	if why != nil || err != nil {
		r := facts.Result{Reason: plan.BackingOff, Err: err}
		if err == nil {
			r.Reason, r.Unavailable = reasonOfUnavailable(why), why
			r.Nodes, r.Err = d.nodes.Diagnose(pods[s.Free], cluster.Search{UpTo: cluster.Purchased, Gang: b})
			d.requeueAt(why.Until())
		}
		s.Reason, s.Message = r.Reason, d.explainer.Text(&r)
	}
	s.HourlyCost = d.market.HourlyCostSince(changes)
	if d.outOfBudget() {
		return s, nil
	}
	return s, purchase.Steps()
}

// addEach adds one pod after the other until one cannot be added. It returns how many were, and why the next one was
// not.
func addEach(p *scaling.Purchase, pods []*snapshot.Pod) (added int, why *scaling.Unavailable, err error) {
	for ; added < len(pods); added++ {
		if why, err = p.Add(pods[added : added+1]); why != nil || err != nil {
			return added, why, err
		}
	}
	return added, nil, nil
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
