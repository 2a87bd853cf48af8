package scheduler

import (
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A gang that is spread over the free GPUs of many nodes keeps all of these nodes running until it ends. If it is cheaper to give the gang
// its own nodes, capmgr buys them.

// maxOwnAttempts is the number of purchases after which a gang takes whatever is free.
const maxOwnAttempts = 2

// orOwnNodes wraps a strategy. The returned strategy buys nodes for the gang alone if that costs less than the capacity that the wrapped
// strategy finds.
func (d *decision) orOwnNodes(find strategy) strategy {
	return func(item *queue.Item) facts.Result {
		checkpoint, before := d.journal.Checkpoint(), d.nodes.Spent
		found := find(item)
		shared := d.nodes.Spent - before
		if !found.Holds || item.Gang.PurchaseAttempts >= maxOwnAttempts || !d.ownNodesCostLess(item, shared) {
			return found
		}
		d.journal.Rollback(checkpoint)
		o := d.outcome(item.Gang)
		o.Purchase = d.newPurchase(item.Gang)
		o.Purchase.OwnNodes = true
		if own := d.buy(item); own.Holds && own.Purchase != nil && d.nodes.Spent-before < shared {
			return own
		}
		d.journal.Rollback(checkpoint)
		o.Purchase = nil
		return find(item)
	}
}

// ownNodesCostLess reports whether a gang can wait for new nodes, and whether these nodes would cost less than the given amount.
func (d *decision) ownNodesCostLess(item *queue.Item, dollars float64) bool {
	g := item.Gang
	return dollars > 0 && item.Unit == nil && len(g.Running) == 0 && !g.NonPreemptible &&
		d.newPurchase(g).CostOfOwnNodes(item.Pods) < dollars
}

// waitsForOwnNodes reports whether a gang should keep waiting for the nodes that were bought for it, instead of starting on free capacity
// that would cost the given amount. It waits for at most twice the expected boot time.
func (d *decision) waitsForOwnNodes(item *queue.Item, progress *scaling.Progress, dollars float64) bool {
	return d.ownNodesCostLess(item, dollars) && !d.hasPassed(progress.ETA.Add(progress.ETA.Sub(progress.Since)))
}
