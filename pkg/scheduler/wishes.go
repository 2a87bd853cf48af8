package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pods also stay off nodes for other reasons than Spot, as long as they can get better ones. A trial decides that for the rest of the
// decision, because a claim may cover only the very nodes that the pods should avoid.

// wishes is the part of the spotFilter that holds these reasons.
type wishes struct {
	finder *finder

	// avoidsOutdated is nil if no node is to be avoided.
	avoidsOutdated map[*snapshot.Pod]bool
	// avoidsPredecessors is nil unless a service is about to lose a node.
	avoidsPredecessors map[*snapshot.Pod]bool
	// areWaived is true while an item is tried again without its wishes.
	areWaived bool
}

func isOutdated(n *snapshot.Node) bool { return !n.OutdatedSince.IsZero() }

// watchOutdatedNodes adds the outdated nodes to those that pods may shun.
func (sp *spotFilter) watchOutdatedNodes() {
	if sp.snapshot.Limits.KeepsOutdatedNodes || !slices.ContainsFunc(sp.nodes.Notable, isOutdated) {
		return
	}
	sp.avoidsOutdated = map[*snapshot.Pod]bool{}
	shunsKind := sp.nodes.Shuns
	sp.nodes.Shuns = func(p *snapshot.Pod, n *placement.Node) bool {
		return (isOutdated(n.Node) && sp.avoidsOutdated[p]) || (shunsKind != nil && shunsKind(p, n))
	}
}

// chooseShunned decides which nodes an item's pods stay off. It reports whether they pass over nodes for a reason that does not justify
// stopping other work.
func (sp *spotFilter) chooseShunned(item *queue.Item) (passesOver bool) {
	sp.dropWishes(item)
	savesMoney := sp.chooseKinds(item)
	sp.spreadOverZones(item)
	sp.avoidPredecessors(item)
	return sp.avoidOutdated(item) || savesMoney
}

// mayWait reports whether an item can afford to wait for better nodes. It does not give up capacity that was vacated or reserved for it.
func (sp *spotFilter) mayWait(item *queue.Item) bool {
	g := item.Gang
	hasCapacity := g.HasReservation || sp.rules.accounts.isExempt(g, item.Unit, limits.Avoidance)
	return !sp.areWaived && !hasCapacity && !sp.rules.hasLostLastReplica(item) && !sp.rules.nodesHaveFailed(item)
}

// spreadOverZones lets the replicas of a service count every zone in which they could get a node.
func (sp *spotFilter) spreadOverZones(item *queue.Item) {
	if !item.Gang.StaysUp || sp.market == nil || !slices.ContainsFunc(item.Pods, placement.MustSpreadOverZones) {
		return
	}
	var templates []*snapshot.Node
	for k := range sp.market.Offers {
		if o := &sp.market.Offers[k]; o.Unavailable == scaling.Available {
			templates = append(templates, o.Template)
		}
	}
	for _, p := range item.Pods {
		if placement.MustSpreadOverZones(p) {
			sp.nodes.CountZones(p, templates)
		}
	}
	if !sp.canBeMet(item) {
		sp.dropWishes(item)
	}
}

func (sp *spotFilter) avoidOutdated(item *queue.Item) bool {
	if sp.avoidsOutdated == nil || !sp.tryShunning(item).usesOutdated {
		return false
	}
	for _, p := range item.Pods {
		sp.avoidsOutdated[p] = true
	}
	if sp.canBeMet(item) {
		return true
	}
	for _, p := range item.Pods {
		delete(sp.avoidsOutdated, p)
	}
	return false
}

// canBeMet reports whether an item has a place with the wishes that are now in force.
func (sp *spotFilter) canBeMet(item *queue.Item) bool {
	if sp.mayWait(item) {
		return sp.tryShunning(item).fits
	}
	return !sp.areWaived && sp.finder.fits(item, placement.Free)
}

// dropWishes takes back the wishes of an item, and reports whether it had any.
func (sp *spotFilter) dropWishes(item *queue.Item) (hadAny bool) {
	for _, p := range item.Pods {
		hadAny = sp.nodes.ForgetZones(p) || hadAny || sp.avoidsOutdated[p] || sp.avoidsPredecessors[p]
		delete(sp.avoidsPredecessors, p)
		delete(sp.avoidsOutdated, p)
	}
	if hadAny {
		clear(sp.finder.unschedulable)
	}
	return hadAny
}
