package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// paidBy returns what a lost pod counted against the limits of its queue, apart from the number of nodes.
func (l *Account) paidBy(p snapshot.LostPod) amount {
	g := l.snapshot.NodeGroup(p.NodeGroup)
	if g == nil {
		return amount{}
	}
	return amountOfNodes(g, 1).share(p.Share, snapshot.WholeNode, p.Hourly)
}

// CrowdsOutOfQueue reports whether some placements of a queue have used room within its scaling limits that a loss needs, given that the
// earlier losses get theirs.
func (l *Account) CrowdsOutOfQueue(queue string, placed []snapshot.PlannedChange, loss snapshot.Loss, earlier []snapshot.Loss) bool {
	for g, isBought := range l.limitedGroupsOf(placed) {
		for _, settings := range l.SettingsAlong(l.pathOf(queue)) {
			own, others := l.lostBy(settings.Queue, g.Name, loss), l.lostBy(settings.Queue, g.Name, earlier...)
			for kind := range NumKinds {
				allowed, isSet := kind.OfQueue(&settings.PurchaseLimits, g.Name)
				isUsed := kind.measure(amountOfPurchase(g, 1)) > 0 && (isBought || kind.CountsExistingNodes())
				if !isSet || !isUsed || kind.measure(own) == 0 {
					continue
				}
				// If less than nothing is left, a credit has paid for the placements.
				left := allowed - l.usedLater(kind, settings.Queue, g.Name)
				if left >= 0 && left+kind.roundingError() < kind.measure(own.plus(others, 1)) {
					return true
				}
			}
		}
	}
	return false
}

// CrowdsOutOfCluster is like CrowdsOutOfQueue, for the limits of the node groups and the cluster. These count whole nodes, so a loss needs
// room only for the nodes that are gone.
func (l *Account) CrowdsOutOfCluster(placed []snapshot.PlannedChange, loss snapshot.Loss, earlier []snapshot.Loss) bool {
	defer l.journal.Rollback(l.journal.Checkpoint())
	for _, g := range l.goneNodes(append(slices.Clip(earlier), loss)...) {
		l.Charge(nil, g, 1)
	}
	for g, isBought := range l.limitedGroupsOf(placed) {
		isShared := func(e Exceeded) bool { return !e.Kind.IsPerGroup() || e.Group.Name == g.Name || e.ProviderLimit != "" }
		for _, lost := range l.goneNodes(loss) {
			if isBought && slices.ContainsFunc(l.exceededOfCluster(lost, 0), isShared) {
				return true
			}
		}
	}
	return false
}

// limitedGroupsOf returns the node groups in which some placements count against limits, and whether they buy nodes there.
func (l *Account) limitedGroupsOf(placed []snapshot.PlannedChange) map[*snapshot.NodeGroup]bool {
	groups := map[*snapshot.NodeGroup]bool{}
	for _, c := range placed {
		g, isBought := l.snapshot.NodeGroup(c.Node.Group), l.purchases[c.Node].gang == c.Pod.Gang
		if g != nil && (isBought || (!l.snapshot.Scheduling.LimitsOnlyPurchases && !l.tariff.StaysAnyway(g, c.Node))) {
			groups[g] = groups[g] || isBought
		}
	}
	return groups
}

// lostBy returns what the lost pods of a queue and its descendants need of its limits, from the point of view of a node group.
func (l *Account) lostBy(queue, group string, losses ...snapshot.Loss) (sum amount) {
	var shares int64
	for _, loss := range losses {
		if !slices.Contains(l.pathOf(loss.Admission.Queue), queue) {
			continue
		}
		sum.launches += len(l.goneNodes(loss))
		for _, p := range loss.Pods {
			if sum = sum.plus(l.paidBy(p), 1); p.NodeGroup == group {
				shares += p.Share
			}
		}
	}
	sum.nodesInGroup = int((shares + snapshot.WholeNode - 1) / snapshot.WholeNode)
	return sum
}

// goneNodes returns the group of each node on which some lost pods ran, and which no longer counts against the limits.
func (l *Account) goneNodes(losses ...snapshot.Loss) map[string]*snapshot.NodeGroup {
	gone := map[string]*snapshot.NodeGroup{}
	for _, loss := range losses {
		for _, p := range loss.Pods {
			stillCounts := func(i snapshot.Instance) bool {
				return i.Node != "" && i.Node == p.Node && i.State != snapshot.InstanceTerminating
			}
			if g := l.snapshot.NodeGroup(p.NodeGroup); g != nil && !slices.ContainsFunc(g.Instances, stillCounts) {
				gone[p.Node] = g
			}
		}
	}
	return gone
}
