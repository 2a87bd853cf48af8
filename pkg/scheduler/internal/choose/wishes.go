package choose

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

// wishes is the part of the NodeFilter that holds these reasons.
type wishes struct {
	finder *Finder

	// avoidsOutdated is nil if no node is to be avoided.
	avoidsOutdated map[*snapshot.Pod]bool
	// avoidsPredecessors is nil unless a service is about to lose a node.
	avoidsPredecessors map[*snapshot.Pod]bool
	// AreWaived is true while an item is tried again without its wishes.
	AreWaived bool
}

// watchOutdatedNodes adds the outdated nodes to those that pods may shun.
func (nf *NodeFilter) watchOutdatedNodes() {
	if nf.Snapshot.Scheduling.KeepsOutdatedNodes || !slices.ContainsFunc(nf.Nodes.Notable, (*snapshot.Node).IsOutdated) {
		return
	}
	nf.avoidsOutdated = map[*snapshot.Pod]bool{}
	shunsKind := nf.Nodes.Shuns
	nf.Nodes.Shuns = func(p *snapshot.Pod, n *placement.Node) bool {
		return (n.IsOutdated() && nf.avoidsOutdated[p]) || (shunsKind != nil && shunsKind(p, n))
	}
}

// justified is the most that an item may do to other work while it passes over nodes on which it could start.
type justified int

const (
	anyStop justified = iota
	stopOfBorrowedWork
	noStop
)

// chooseShunned decides which nodes an item's pods stay off, and returns what their reason justifies.
func (nf *NodeFilter) chooseShunned(item *queue.Item) justified {
	nf.DropWishes(item)
	most := nf.chooseKinds(item)
	nf.spreadOverZones(item)
	nf.avoidPredecessors(item)
	if nf.avoidOutdated(item) {
		return noStop
	}
	return most
}

// mayWait reports whether an item can afford to wait for better nodes. It does not give up capacity that was vacated or reserved for it.
func (nf *NodeFilter) mayWait(item *queue.Item) bool {
	g := item.Gang
	hasCapacity := g.HasReservation || nf.rules.Accounts.IsExempt(g, item.Unit, limits.Avoidance)
	return !nf.AreWaived && !hasCapacity && !nf.rules.HasLostLastReplica(item) && !nf.rules.NodesHaveFailed(item)
}

// spreadOverZones lets the replicas of a service count every zone in which they could get a node.
func (nf *NodeFilter) spreadOverZones(item *queue.Item) {
	if !item.Gang.StaysUp || nf.Market == nil || !slices.ContainsFunc(item.Pods, placement.MustSpreadOverZones) {
		return
	}
	var templates []*snapshot.Node
	for k := range nf.Market.Offers {
		if o := &nf.Market.Offers[k]; o.Unavailable == scaling.Available {
			templates = append(templates, o.Template)
		}
	}
	for _, p := range item.Pods {
		if placement.MustSpreadOverZones(p) {
			nf.Nodes.CountZones(p, templates)
		}
	}
	if !nf.canBeMet(item) {
		nf.DropWishes(item)
	}
}

func (nf *NodeFilter) avoidOutdated(item *queue.Item) bool {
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
func (nf *NodeFilter) mayFitOutdatedNode(item *queue.Item) bool {
	return slices.ContainsFunc(nf.Nodes.Notable, func(node *snapshot.Node) bool {
		n := nf.Nodes.ByName[node.Name]
		mayFit := func(p *snapshot.Pod) bool { return n == nil || p.RequestOn(node).FitsIn(n.FreeSoon()) }
		return node.IsOutdated() && slices.ContainsFunc(item.Pods, mayFit)
	})
}

// canBeMet reports whether an item has a place with the wishes that are now in force.
func (nf *NodeFilter) canBeMet(item *queue.Item) bool {
	if nf.mayWait(item) {
		return nf.fitsShunning(item)
	}
	return !nf.AreWaived && nf.finder.Fits(item, placement.Free)
}

// DropWishes takes back the wishes of an item, and reports whether it had any.
func (nf *NodeFilter) DropWishes(item *queue.Item) (hadAny bool) {
	for _, p := range item.Pods {
		hadAny = nf.Nodes.ForgetZones(p) || hadAny || nf.avoidsOutdated[p] || nf.avoidsPredecessors[p]
		delete(nf.avoidsPredecessors, p)
		delete(nf.avoidsOutdated, p)
	}
	if hadAny {
		clear(nf.finder.unschedulable)
	}
	return hadAny
}

// Serve keeps a replica on draining workers until its successor answers. If a replica spans several nodes and only one of them ends, the
// others look as if they would soon be free. A successor that waited for them could only start when the service is already down.

// avoidPredecessors keeps the new workers of a service off the nodes of those that they replace, if other nodes can be ready within the
// notice.
func (nf *NodeFilter) avoidPredecessors(item *queue.Item) {
	if nf.AreWaived || !canOverlap(item) {
		return
	}
	if nf.avoidsPredecessors == nil {
		nf.watchPredecessors()
	}
	for _, p := range item.Pods {
		nf.avoidsPredecessors[p] = true
	}
	if trial := nf.tryShunning(item); trial.fits && trial.boot < snapshot.SpotNotice {
		return
	}
	for _, p := range item.Pods {
		delete(nf.avoidsPredecessors, p)
	}
}

// canOverlap reports whether an item replaces a unit of Serve that is losing a node, and Ray's autoscaler may add it while the unit runs.
func canOverlap(item *queue.Item) bool {
	g := item.Gang
	return g.Ray.Program.Serves && slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		w := grp.Workers
		if w == nil || w.ReplicasBeforeNotice == 0 {
			return false
		}
		leaving := 0
		for _, p := range g.Members {
			if p.Group == grp.Name && p.LosesNode && p.RayWork.Unit != "" {
				leaving++
			}
		}
		return leaving > 0 && w.ReplicasBeforeNotice+w.ReplicasFor(leaving) <= w.MaxReplicas
	})
}

func (nf *NodeFilter) watchPredecessors() {
	nf.avoidsPredecessors = map[*snapshot.Pod]bool{}
	shunsOthers := nf.Nodes.Shuns
	nf.Nodes.Shuns = func(p *snapshot.Pod, n *placement.Node) bool {
		return (nf.avoidsPredecessors[p] && needsRoomOfPredecessor(p, n)) || (shunsOthers != nil && shunsOthers(p, n))
	}
}

func needsRoomOfPredecessor(p *snapshot.Pod, n *placement.Node) bool {
	isPredecessor := func(other *snapshot.Pod) bool { return other.Gang == p.Gang && other.LosesNode }
	return !p.RequestOn(n.Node).FitsIn(n.Free()) && slices.ContainsFunc(n.Pods, isPredecessor)
}
