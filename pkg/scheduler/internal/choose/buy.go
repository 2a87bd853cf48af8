package choose

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// buy places an item's pods on new nodes that are bought for them, together with any existing and booting nodes.
func (fi *Finder) buy(item *queue.Item) facts.Result {
	if fi.Failed[item.Gang.ID] { // The back-off for the failed purchase only shows up in the next snapshot.
		return facts.Result{Reason: plan.BackingOff, Cause: facts.PurchaseFailed, Gang: item.Gang, Provisional: true}
	}
	if fi.IsTruncated() {
		return facts.Result{}
	}
	// A gang that restarts counts against the limit itself until its new nodes are usable.
	if limit := fi.Quotas.Exceeded(item, queue.AllocatedAndLeaving); limit != nil && item.Gang.RestartOf == nil {
		return awaitLimit(item, limit)
	}
	if fi.hasUnusedNodeFor(item) {
		progress := fi.Purchases[item.Gang.ID]
		return facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: progress, ETA: progress.ETA}
	}
	return fi.addToPurchase(item)
}

// canBuySoon reports whether a refused purchase only has to wait until leaving pods are gone, or unused nodes are terminated. It changes
// nothing.
func (fi *Finder) canBuySoon(item *queue.Item, refusal *facts.Result) bool {
	if fi.Quotas.Exceeded(item, queue.Allocated) != nil {
		return false
	}
	if awaitsLeavingPods(refusal) {
		defer fi.Journal.Rollback(fi.Journal.Checkpoint())
		why, err := fi.TrialPurchase(item.Gang).Add(item.Pods)
		if why == nil || !why.WaitsForRoom() {
			return why == nil && err == nil
		}
	}
	return !fi.hasExchange(item.Gang) && fi.AwaitsRoom(item)
}

// hasUnusedNodeFor reports whether the item's gang has already bought a node that has none of its pods yet and that may suit the item. Not
// everything is known about a node before it registers, so the pods may only appear not to fit there. They wait for that node, because
// otherwise every decision would buy another one.
func (fi *Finder) hasUnusedNodeFor(item *queue.Item) bool {
	if fi.Purchases[item.Gang.ID] == nil {
		return false
	}
	unused, known := fi.unusedNodes[item.Gang.ID]
	if !known {
		unused = fi.groupsWithUnusedNodes(item.Gang)
		fi.unusedNodes[item.Gang.ID] = unused
	}
	return slices.ContainsFunc(unused, func(g *snapshot.NodeGroup) bool {
		return g.Template == nil || fi.Nodes.Suits(item.Pods[0], g.Template)
	})
}

// groupsWithUnusedNodes returns the node groups in which a gang has bought a node that has none of the gang's pods yet.
func (fi *Finder) groupsWithUnusedNodes(g *gang.Info) (groups []*snapshot.NodeGroup) {
	nodes := fi.NodesOf(g, fi.Nodes.PlacedSince(0, g.ID))
	for _, b := range fi.Snapshot.CapacityRequests {
		if b.Gang != g.ID {
			continue
		}
		for _, part := range b.Nodes {
			used := map[string]bool{}
			for _, n := range nodes {
				if n.Group == part.Group && (part.Zone == "" || n.Zone == part.Zone) && decision.IsOfRequest(n, b) {
					used[n.Name] = true
				}
			}
			if group := fi.Snapshot.NodeGroup(part.Group); group != nil && len(used) < part.Count {
				groups = append(groups, group.In(part.Zone))
			}
		}
	}
	return groups
}

// addToPurchase adds nodes for an item's pods to their gang's purchase, within the scaling limits.
func (fi *Finder) addToPurchase(item *queue.Item) facts.Result {
	if fi.Market == nil {
		return facts.Result{}
	}
	fi.PurchaseOf(item.Gang).IsPatient = fi.rules.IsPatient(item)
	unavailable, err := fi.PurchaseOf(item.Gang).Add(item.Pods)
	switch {
	case err != nil:
		return failure(err)
	case unavailable != nil:
		return fi.AwaitCloud(unavailable)
	}
	return fi.awaitPurchase(item)
}

// AwaitCloud returns the result for pods whose nodes cannot be bought now, and asks for another decision when that may have changed.
func (fi *Finder) AwaitCloud(u *scaling.Unavailable) facts.Result {
	fi.RequeueAt(u.Until())
	for k := range fi.Market.Offers { // A node group may help in combination with others, although the result names another obstacle.
		o := &fi.Market.Offers[k]
		fi.RequeueAt(o.RetryAt)
		fi.RequeueAt(o.Until)
		for _, b := range scaling.PodSetBackoffs(o.Group, fi.Now) {
			fi.RequeueAt(b.Until)
		}
	}
	return facts.Result{Reason: ReasonOfUnavailable(u), Unavailable: u, ETA: u.Until()}
}

// awaitPurchase returns the result for an item whose pods were placed as part of their gang's purchase.
func (fi *Finder) awaitPurchase(item *queue.Item) facts.Result {
	if other := fi.SpoiledExchange(item.Gang); other != nil {
		return heldBack(item, other, facts.ReservedForExchange)
	}
	purchase := fi.PurchaseOf(item.Gang)
	orders, ready := purchase.Orders()
	if len(orders) == 0 { // The pods fit on the nodes that this decision buys for other gangs.
		return facts.Result{Reason: plan.WaitingForNodes, Holds: true}
	}
	return facts.Result{Reason: plan.WaitingForNodes, Holds: true, Purchase: purchase, ETA: ready}
}

// retryOnRejected returns the earliest time at which the pods can be tried again on a node whose kubelet recently rejected similar pods. It
// returns zero if no such node has room for them.
func (fi *Finder) retryOnRejected(pods []*snapshot.Pod) (at time.Time) {
	for _, n := range fi.Nodes.Notable {
		node := fi.Nodes.ByName[n.Name]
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

// ReasonOfUnavailable returns the reason why no nodes are bought. Permanent obstacles take precedence over temporary ones.
func ReasonOfUnavailable(u *scaling.Unavailable) plan.Reason {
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

// unlessWaitIsBetter turns a purchase into a wait, either for an existing node that can be tried again sooner, or for a sold-out node group
// that costs much less. The price of the other ways has already allowed for that wait. The caller has to roll back
// if the result holds no capacity.
func (ch *Chooser) unlessWaitIsBetter(found facts.Result) facts.Result {
	if !found.Holds || found.Purchase == nil {
		return found
	}
	if retry := ch.Finder.retryOnRejected(found.Item.Pods); !retry.IsZero() && retry.Before(found.ETA) {
		return facts.Result{Reason: plan.BackingOff, ETA: retry, Item: found.Item}
	}
	if !ch.Rules.IsPatient(found.Item) {
		return found
	}
	g, s := found.Item.Gang, found.Purchase.Shortage(found.Item.Pods)
	if s == nil {
		return found
	}
	if delay := max(g.PreemptionDelay, ch.Rules.PreemptionDelay(g)); delay > 0 { // Its nodes must be usable before it would evict.
		s.Until = times.Earliest(s.Until, g.WaitingSince().Add(delay-s.OnSale.BootTime-rules.BootTolerance))
	}
	if g.Place.IsHeld { // It must buy while its room in the limits is still held.
		s.Until = times.Earliest(s.Until, ch.Snapshot.Losses[g.ReplacedBy()].Kept().HeldUntil().Add(-rules.BootTolerance))
	}
	if ch.HasPassed(s.Until) {
		return found
	}
	waits := ch.Finder.AwaitCloud(&scaling.Unavailable{Pod: s.Pod, Offer: s.SoldOut, Shortage: s})
	waits.Item = found.Item
	return waits
}
