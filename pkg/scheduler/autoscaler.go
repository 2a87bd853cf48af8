package scheduler

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The cluster's own autoscaler adds the nodes that capmgr does not buy. It is asked in the same way as for the provider unschedulable-pods,
// by marking pods as unschedulable. But its nodes have no template, so the pods that need them stay without a place in the model.

// awaitAutoscaler is the way of an item with pods for which the autoscaler has to add nodes. It holds capacity for the item's other
// pods, and buys their nodes at the same time. It fails if those pods have no way to start, so that the autoscaler adds no node in vain.
func (d *decision) awaitAutoscaler(item *queue.Item) facts.Result {
	own, theirs := d.divide(item)
	if len(theirs) == 0 {
		return facts.Result{}
	}
	wait, checkpoint, evictions := d.autoscalerWaits.Of(item.Gang, item.Unit), d.journal.Checkpoint(), len(d.evictions)
	if wait.IsNew && d.needsNoAutoscaler(item, own, theirs) {
		return facts.Result{}
	}
	result := d.findWay(own)
	if !result.Holds {
		return facts.Result{}
	}
	unplaced := d.placeOnUsable(item, theirs)
	switch {
	case len(unplaced) == 0:
		return facts.Result{}
	case !slices.ContainsFunc(unplaced, func(p *snapshot.Pod) bool { return !p.Expected }):
		return result // The autoscaler cannot see these pods, and they are not created until the others run.
	case wait.Timeouts > 0, result.Relocated:
		// After a timeout, the nodes may never come, and GPUs that are kept until then would be paid for in vain again and again. Other pods
		// are not moved before the nodes have come either.
		d.journal.Rollback(checkpoint)
		result, unplaced = facts.Result{}, d.placeOnUsable(item, theirs)
	case result.Victims != nil: // The victims keep working until the nodes have come, but no other gang may count on them.
		d.evictions = d.evictions[:evictions]
		result = d.evictLater(facts.Result{Purchase: result.Purchase, Progress: result.Progress}, result.Victims)
	}
	result.Reason, result.Holds, result.ETA = plan.WaitingForNodes, true, time.Time{}
	result.Autoscaler = &facts.Autoscaler{Wait: wait, Unplaced: unplaced}
	return result
}

// divide returns an item with only the pods whose nodes capmgr provides, and the pods whose nodes come from the autoscaler. The item keeps
// its whole request, because the limits of its queue apply to all of its pods.
func (d *decision) divide(item *queue.Item) (own *queue.Item, theirs []*snapshot.Pod) {
	if !d.snapshot.Autoscaler.Exists() {
		return item, nil
	}
	own = new(*item)
	own.Pods = nil
	for _, p := range item.Pods {
		if d.isForAutoscaler(p) {
			theirs = append(theirs, p)
		} else {
			own.Pods = append(own.Pods, p)
		}
	}
	return own, theirs
}

func (d *decision) isForAutoscaler(p *snapshot.Pod) bool {
	return scaling.IsForAutoscaler(d.snapshot, d.nodes, p)
}

// needsNoAutoscaler reports whether all pods of an item have a place on nodes that exist, are booting, or are bought for its own pods. It
// changes nothing.
func (d *decision) needsNoAutoscaler(item, own *queue.Item, theirs []*snapshot.Pod) bool {
	checkpoint := d.journal.Checkpoint()
	defer d.journal.Rollback(checkpoint)
	if d.fits(item, placement.Booting) {
		return true
	}
	// If the pods fit on free capacity, the autoscaler would add nothing for them. They have to take it, even from their own workers.
	if len(own.Pods) > 0 && len(d.placeOnUsable(item, theirs)) == 0 && d.findWay(own).Holds {
		return true
	}
	d.journal.Rollback(checkpoint)
	rest := &queue.Item{Gang: item.Gang, Pods: theirs}
	return d.findWay(own).Holds && d.place(rest, placement.Search{UpTo: placement.Purchased}).Holds
}

// findWay finds capacity for a part of an item. Unlike take, it charges nothing, because that is done for the whole item.
func (d *decision) findWay(part *queue.Item) facts.Result {
	if len(part.Pods) == 0 {
		return facts.Result{Reason: plan.Running, Holds: true}
	}
	within, progress := simple, d.purchases[part.Gang.ID]
	hasBought := progress != nil && part.Unit == nil
	if hasBought {
		within = d.scopeOf(purchased, part)
	}
	found := d.cheapest(part, func(w way) bool { return onlyFree(w) || (within(w) && !w.asksAutoscaler) }, facts.Result{})
	if hasBought && found.Reason == plan.WaitingForNodes && found.Purchase == nil {
		found.Progress = progress
	}
	return found
}

// placeOnUsable places as many pods as fit on free capacity, and returns the others. Expected pods come last, because the autoscaler does
// not know that they need room.
func (d *decision) placeOnUsable(item *queue.Item, pods []*snapshot.Pod) (unplaced []*snapshot.Pod) {
	for _, expected := range []bool{false, true} {
		for k, p := range pods {
			if p.Expected != expected {
				continue
			}
			if ok, _ := d.nodes.Place(pods[k:k+1], placement.Search{Gang: item.Gang}); !ok { // useFree reports any error.
				unplaced = append(unplaced, p)
			}
		}
	}
	return unplaced
}

// startOnPurchase places an item whose purchased nodes are usable. If these nodes have done their part and only the autoscaler's are
// missing, it changes nothing and reports that the item awaits the rest.
func (d *decision) startOnPurchase(item *queue.Item) (result facts.Result, awaitsRest bool) {
	result = d.take(item, func(w way) bool { return w.upTo == placement.Free })
	own, theirs := d.divide(item)
	if result.Holds || len(theirs) == 0 || item.Unit != nil || !d.fitsNow(own) {
		return result, false
	}
	checkpoint := d.journal.Checkpoint()
	found := d.take(item, func(w way) bool { return w.asksAutoscaler })
	if found.Reason == plan.Running {
		return found, false
	}
	d.journal.Rollback(checkpoint)
	return result, found.Holds
}

// autoscalerLead is how long Karpenter needs to see a pod and to create a NodeClaim for it. It collects pods for up to ten seconds.
const autoscalerLead = 15 * time.Second

// autoscalerGoesFirst reports whether the purchase for a gang has to wait, because its minimum also needs a node from the autoscaler.
// The autoscaler gets a lead if its pod could run on the new GPU nodes. Karpenter does not know about the workers that will fill them, so it
// would add no node once it has seen them.
func (d *decision) autoscalerGoesFirst(o *facts.Outcome) bool {
	if !o.Result.AwaitsAutoscaler() {
		return false
	}
	a := o.Result.Autoscaler
	orders, _ := o.Purchase.Orders()
	misleads := slices.ContainsFunc(orders, func(order scaling.Order) bool {
		return slices.ContainsFunc(a.Unplaced, func(p *snapshot.Pod) bool { return d.nodes.Suits(p, order.Template) })
	})
	return misleads && !d.hasPassed(a.Since.Add(autoscalerLead))
}

// autoscalerTimeout returns the wait of an item that is pausing after a timeout, or nil if it is not.
func (d *decision) autoscalerTimeout(item *queue.Item) *facts.Autoscaler {
	if len(d.snapshot.Autoscaler.Waits) == 0 {
		return nil
	}
	if wait := d.autoscalerWaits.Of(item.Gang, item.Unit); wait.TimedOut {
		return &facts.Autoscaler{Wait: wait}
	}
	return nil
}
