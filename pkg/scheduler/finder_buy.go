package scheduler

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// buy places an item's pods on new nodes that are bought for them, together with any existing and booting nodes.
func (fi *finder) buy(item *queue.Item, w way) facts.Result {
	if fi.failed[item.Gang.ID] { // The back-off for the failed purchase only shows up in the next snapshot.
		return facts.Result{Reason: plan.BackingOff, Cause: facts.PurchaseFailed, Gang: item.Gang, Provisional: true}
	}
	if fi.isTruncated() {
		return facts.Result{}
	}
	// A gang that restarts counts against the limit itself until its new nodes are usable.
	if limit := fi.queues.Exceeded(item.Gang, item.Request, queue.AllocatedAndLeaving); limit != nil && item.Gang.RestartOf == nil {
		return awaitLimit(item, limit)
	}
	if w.unshared {
		return fi.buyUnshared(item)
	}
	if fi.hasUnusedNodeFor(item) {
		progress := fi.purchases[item.Gang.ID]
		return facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: progress, ETA: progress.ETA}
	}
	return fi.addToPurchase(item)
}

// buyUnshared buys nodes for an item alone.
func (fi *finder) buyUnshared(item *queue.Item) facts.Result {
	o := fi.outcome(item.Gang)
	before := o.Purchase
	fi.journal.Record(func() { o.Purchase = before })
	o.Purchase = fi.newPurchase(item.Gang)
	o.Purchase.OwnNodes = true
	found := fi.buy(item, way{upTo: placement.Purchased})
	if found.Purchase == nil {
		return facts.Result{}
	}
	return found
}

// hasUnusedNodeFor reports whether the item's gang has already bought a node that has none of its pods yet and that may suit the item. Not
// everything is known about a node before it registers, so the pods may only appear not to fit there. They wait for that node, because
// otherwise every decision would buy another one.
func (fi *finder) hasUnusedNodeFor(item *queue.Item) bool {
	if fi.purchases[item.Gang.ID] == nil {
		return false
	}
	unused, known := fi.unusedNodes[item.Gang.ID]
	if !known {
		unused = fi.groupsWithUnusedNodes(item.Gang)
		fi.unusedNodes[item.Gang.ID] = unused
	}
	return slices.ContainsFunc(unused, func(g *snapshot.NodeGroup) bool {
		return g.Template == nil || fi.nodes.Suits(item.Pods[0], g.Template)
	})
}

// groupsWithUnusedNodes returns the node groups in which a gang has bought a node that has none of the gang's pods yet.
func (fi *finder) groupsWithUnusedNodes(g *gang.Info) (groups []*snapshot.NodeGroup) {
	nodes := fi.nodesOf(g, fi.nodes.PlacedSince(0, g.ID))
	for _, b := range fi.snapshot.CapacityRequests {
		if b.Gang != g.ID {
			continue
		}
		for _, part := range b.Nodes {
			used := map[string]bool{}
			for _, n := range nodes {
				if n.Group == part.Group && (part.Zone == "" || n.Zone == part.Zone) && isOfRequest(n, b) {
					used[n.Name] = true
				}
			}
			if group := fi.snapshot.NodeGroup(part.Group); group != nil && len(used) < part.Count {
				groups = append(groups, group.In(part.Zone))
			}
		}
	}
	return groups
}

// addToPurchase adds nodes for an item's pods to their gang's purchase, within the scaling limits.
func (fi *finder) addToPurchase(item *queue.Item) facts.Result {
	if fi.market == nil {
		return facts.Result{}
	}
	fi.purchaseOf(item.Gang).IsPatient = fi.rules.isPatient(item)
	unavailable, err := fi.purchaseOf(item.Gang).Add(item.Pods)
	switch {
	case err != nil:
		return failure(err)
	case unavailable != nil:
		return fi.awaitCloud(unavailable)
	}
	return fi.awaitPurchase(item)
}

// awaitCloud returns the result for pods whose nodes cannot be bought now, and asks for another decision when that may have changed.
func (fi *finder) awaitCloud(u *scaling.Unavailable) facts.Result {
	fi.requeueAt(u.Until())
	for k := range fi.market.Offers { // A node group may help in combination with others, although the result names another obstacle.
		o := &fi.market.Offers[k]
		fi.requeueAt(o.RetryAt)
		fi.requeueAt(o.Until)
		for _, b := range scaling.PodSetBackoffs(o.Group, fi.now) {
			fi.requeueAt(b.Until)
		}
	}
	return facts.Result{Reason: reasonOfUnavailable(u), Unavailable: u, ETA: u.Until()}
}

// awaitPurchase returns the result for an item whose pods were placed as part of their gang's purchase.
func (fi *finder) awaitPurchase(item *queue.Item) facts.Result {
	if fi.spoilsExchange(item.Gang) {
		return facts.Result{}
	}
	purchase := fi.purchaseOf(item.Gang)
	orders, ready := purchase.Orders()
	if len(orders) == 0 { // The pods fit on the nodes that this decision buys for other gangs.
		return facts.Result{Reason: plan.WaitingForNodes, Holds: true}
	}
	return facts.Result{Reason: plan.WaitingForNodes, Holds: true, Purchase: purchase, ETA: ready}
}

// retryOnRejected returns the earliest time at which the pods can be tried again on a node whose kubelet recently rejected similar pods. It
// returns zero if no such node has room for them.
func (fi *finder) retryOnRejected(pods []*snapshot.Pod) (at time.Time) {
	for _, n := range fi.nodes.Notable {
		node := fi.nodes.ByName[n.Name]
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

// reasonOfUnavailable returns the reason why no nodes are bought. Permanent obstacles take precedence over temporary ones.
func reasonOfUnavailable(u *scaling.Unavailable) plan.Reason {
	switch {
	case u.Limit != nil && (u.Limit.Kind == limits.MaxHourlyCost || u.Limit.Kind == limits.MaxMonthlyCost):
		return plan.BudgetExceeded
	case u.Limit != nil && u.Limit.Kind == limits.NotConfigured:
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
