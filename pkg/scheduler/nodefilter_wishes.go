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

// wishes is the part of the nodeFilter that holds these reasons.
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
func (nf *nodeFilter) watchOutdatedNodes() {
	if nf.snapshot.Scheduling.KeepsOutdatedNodes || !slices.ContainsFunc(nf.nodes.Notable, isOutdated) {
		return
	}
	nf.avoidsOutdated = map[*snapshot.Pod]bool{}
	shunsKind := nf.nodes.Shuns
	nf.nodes.Shuns = func(p *snapshot.Pod, n *placement.Node) bool {
		return (isOutdated(n.Node) && nf.avoidsOutdated[p]) || (shunsKind != nil && shunsKind(p, n))
	}
}

// chooseShunned decides which nodes an item's pods stay off. It reports whether they pass over nodes for a reason that does not justify
// stopping other work.
func (nf *nodeFilter) chooseShunned(item *queue.Item) (passesOver bool) {
	nf.dropWishes(item)
	savesMoney := nf.chooseKinds(item)
	nf.spreadOverZones(item)
	nf.avoidPredecessors(item)
	return nf.avoidOutdated(item) || savesMoney
}

// mayWait reports whether an item can afford to wait for better nodes. It does not give up capacity that was vacated or reserved for it.
func (nf *nodeFilter) mayWait(item *queue.Item) bool {
	g := item.Gang
	hasCapacity := g.HasReservation || nf.rules.accounts.isExempt(g, item.Unit, limits.Avoidance)
	return !nf.areWaived && !hasCapacity && !nf.rules.hasLostLastReplica(item) && !nf.rules.nodesHaveFailed(item)
}

// spreadOverZones lets the replicas of a service count every zone in which they could get a node.
func (nf *nodeFilter) spreadOverZones(item *queue.Item) {
	if !item.Gang.StaysUp || nf.market == nil || !slices.ContainsFunc(item.Pods, placement.MustSpreadOverZones) {
		return
	}
	var templates []*snapshot.Node
	for k := range nf.market.Offers {
		if o := &nf.market.Offers[k]; o.Unavailable == scaling.Available {
			templates = append(templates, o.Template)
		}
	}
	for _, p := range item.Pods {
		if placement.MustSpreadOverZones(p) {
			nf.nodes.CountZones(p, templates)
		}
	}
	if !nf.canBeMet(item) {
		nf.dropWishes(item)
	}
}

func (nf *nodeFilter) avoidOutdated(item *queue.Item) bool {
	if nf.avoidsOutdated == nil || !nf.mayFitOutdatedNode(item) || !nf.tryShunning(item).usesOutdated {
		return false
	}
	for _, p := range item.Pods {
		nf.avoidsOutdated[p] = true
	}
	if nf.canBeMet(item) {
		return true
	}
	for _, p := range item.Pods {
		delete(nf.avoidsOutdated, p)
	}
	return false
}

// mayFitOutdatedNode saves most items a trial, because the outdated nodes that remain are usually full.
func (nf *nodeFilter) mayFitOutdatedNode(item *queue.Item) bool {
	return slices.ContainsFunc(nf.nodes.Notable, func(node *snapshot.Node) bool {
		n := nf.nodes.ByName[node.Name]
		mayFit := func(p *snapshot.Pod) bool { return n == nil || p.RequestOn(node).FitsIn(n.FreeSoon()) }
		return isOutdated(node) && slices.ContainsFunc(item.Pods, mayFit)
	})
}

// canBeMet reports whether an item has a place with the wishes that are now in force.
func (nf *nodeFilter) canBeMet(item *queue.Item) bool {
	if nf.mayWait(item) {
		return nf.fitsShunning(item)
	}
	return !nf.areWaived && nf.finder.fits(item, placement.Free)
}

// dropWishes takes back the wishes of an item, and reports whether it had any.
func (nf *nodeFilter) dropWishes(item *queue.Item) (hadAny bool) {
	for _, p := range item.Pods {
		hadAny = nf.nodes.ForgetZones(p) || hadAny || nf.avoidsOutdated[p] || nf.avoidsPredecessors[p]
		delete(nf.avoidsPredecessors, p)
		delete(nf.avoidsOutdated, p)
	}
	if hadAny {
		clear(nf.finder.unschedulable)
	}
	return hadAny
}
