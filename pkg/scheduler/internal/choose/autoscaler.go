package choose

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The cluster's own autoscaler adds the nodes that capmgr does not buy. It is asked in the same way as for the provider unschedulable-pods,
// by marking pods as unschedulable. But its nodes have no template, so the pods that need them stay without a place in the model.

// awaitAutoscaler is the way of an item with pods for which the autoscaler has to add nodes. It holds capacity for the item's other
// pods, and buys their nodes at the same time. It fails if those pods have no way to start, so that the autoscaler adds no node in vain.
func (ch *Chooser) awaitAutoscaler(item *queue.Item) facts.Result {
	own, theirs := ch.Divide(item)
	if len(theirs) == 0 {
		return facts.Result{}
	}
	if ch.Finder.deficitOf(own).ofNodes && !ch.tryDisplacing(own, rules.Simple, facts.Result{}).Holds {
		return facts.Result{}
	}
	wait, checkpoint := ch.AutoscalerWaits.Of(item.Gang, item.Unit), ch.Journal.Checkpoint()
	if wait.IsNew && ch.needsNoAutoscaler(item, own, theirs) {
		return facts.Result{}
	}
	result := ch.findWay(own)
	if !result.Holds {
		return facts.Result{}
	}
	unplaced := ch.placeOnUsable(item, theirs)
	wait.FaultyNode = ch.FaultyNodeFor(unplaced)
	switch {
	case len(unplaced) == 0:
		return facts.Result{}
	case !slices.ContainsFunc(unplaced, func(p *snapshot.Pod) bool { return !p.Expected }):
		return result // The autoscaler cannot see these pods, and they are not created until the others run.
	case wait.HasFailed(), result.Relocated:
		// After a timeout, the nodes may never come, and GPUs that are kept until then would be paid for in vain again and again. Other pods
		// are not moved before the nodes have come either.
		ch.Journal.Rollback(checkpoint)
		result, unplaced = facts.Result{}, ch.placeOnUsable(item, theirs)
	case result.Victims != nil: // The victims keep working until the nodes have come, but no other gang may count on them.
		ch.DropEvictions(result.Victims...)
		result = ch.Finder.evictLater(facts.Result{Purchase: result.Purchase, Progress: result.Progress}, result.Victims)
	}
	result.Reason, result.Holds, result.ETA = plan.WaitingForNodes, true, time.Time{}
	result.Autoscaler = &facts.Autoscaler{Wait: wait, Unplaced: unplaced}
	return result
}

// needsNoAutoscaler reports whether all pods of an item have a place on nodes that exist, are booting, or are bought for its own pods. It
// changes nothing.
func (ch *Chooser) needsNoAutoscaler(item, own *queue.Item, theirs []*snapshot.Pod) bool {
	checkpoint := ch.Journal.Checkpoint()
	defer ch.Journal.Rollback(checkpoint)
	if ch.Finder.Fits(item, placement.Booting) {
		return true
	}
	// If the pods fit on free capacity, the autoscaler would add nothing for them. They have to take it, even from their own workers.
	if len(own.Pods) > 0 && len(ch.placeOnUsable(item, theirs)) == 0 && ch.findWay(own).Holds {
		return true
	}
	ch.Journal.Rollback(checkpoint)
	rest := &queue.Item{Gang: item.Gang, Pods: theirs}
	return ch.findWay(own).Holds && ch.Finder.Place(rest, placement.Search{UpTo: placement.Purchased}).Holds
}

// findWay finds capacity for a part of an item. Unlike Take, it charges nothing, because that is done for the whole item.
func (ch *Chooser) findWay(part *queue.Item) facts.Result {
	if len(part.Pods) == 0 {
		return facts.Result{Reason: plan.Running, Holds: true}
	}
	within, progress := rules.Simple, ch.Purchases[part.Gang.ID]
	hasBought := progress != nil && part.Unit == nil
	if hasBought {
		within = ch.Rules.ScopeOf(rules.Bought, part)
	}
	found := ch.cheapest(part, func(w rules.Way) bool { return rules.OnlyFree(w) || (within(w) && !w.AsksAutoscaler) }, facts.Result{})
	if hasBought && found.Reason == plan.WaitingForNodes && found.Purchase == nil {
		found.Progress = progress
	}
	return found
}

// placeOnUsable places as many pods as fit on free capacity, and returns the others. Expected pods come last, because the autoscaler does
// not know that they need room.
func (ch *Chooser) placeOnUsable(item *queue.Item, pods []*snapshot.Pod) (unplaced []*snapshot.Pod) {
	for _, expected := range []bool{false, true} {
		for k, p := range pods {
			if p.Expected != expected {
				continue
			}
			if ok, _ := ch.Nodes.Place(pods[k:k+1], placement.Search{Gang: item.Gang}); !ok { // useFree reports any error.
				unplaced = append(unplaced, p)
			}
		}
	}
	return unplaced
}
