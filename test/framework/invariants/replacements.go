package invariants

import (
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// nodeUse has the GPUs and the price of some nodes.
type nodeUse struct{ gpus, cost int64 }

// exemption says how far a purchase may exceed the limits of its queues. The zero value exempts nothing.
type exemption struct {
	// leaving has the pods that do not count, because they are being replaced.
	leaving map[types.UID]bool
	// upTo replaces the limit of each queue that has already had more.
	upTo map[string]nodeUse
}

// exemptionOf lets a replacement or a rollout take a queue back to what it has had before, and no further.
func (w *World) exemptionOf(step plan.CreateCapacityRequest) exemption {
	s := w.Decided()
	if s != nil && step.Gang.Kind == "Node" {
		return exemption{podsOn(s.Node(step.Gang.Name)), w.mostUsed}
	}
	if s == nil || s.Gang(step.Gang.GangID()) == nil {
		return exemption{}
	}
	g, leaving := s.Gang(step.Gang.GangID()), map[types.UID]bool{}
	isSuccessor := s.Vacancies[g.ReplacedBy()].Pods > 0
	for _, other := range s.Gangs {
		isOtherVersion := other.Controller != g.Controller || (g.Ray.Surge && other.Ray.ServesTraffic)
		isOutdated := g.IsReplica() && other.RootOwner.UID == g.RootOwner.UID && isOtherVersion
		isSuccessor = isSuccessor || isOutdated
		for _, p := range other.Members {
			isDrained := s.Node(p.Node) != nil && s.Node(p.Node).Cordoned
			leaving[types.UID(p.UID)] = isOutdated || isDrained || p.Terminating || (other.Deleted && other.PodOwner.UID == g.UID)
		}
	}
	if !isSuccessor {
		return exemption{}
	}
	return exemption{leaving, w.mostUsed}
}

func podsOn(n *snapshot.Node) map[types.UID]bool {
	pods := map[types.UID]bool{}
	for _, p := range n.Pods {
		pods[types.UID(p.UID)] = true
	}
	return pods
}

// noteUse raises the entry of each queue with scaling limits to the nodes on which its pods run now.
func (w *objects) noteUse(most map[string]nodeUse) {
	if len(w.Config.Queues) == 0 || w.Decided() == nil {
		return
	}
	used, counted := map[string]nodeUse{}, map[[2]string]bool{}
	for _, p := range w.pods {
		g := w.GroupOf(p.Spec.NodeName)
		if g == nil || terminated(p) || p.DeletionTimestamp != nil {
			continue
		}
		for _, q := range w.queueAndAncestors(w.queueOf(p)) {
			if key := [2]string{q, p.Spec.NodeName}; !counted[key] && w.Config.Queues[q].Scaling != nil {
				counted[key], used[q] = true, nodeUse{used[q].gpus + g.Shape.GPUs, used[q].cost + w.price(g.Name)}
				most[q] = nodeUse{max(most[q].gpus, used[q].gpus), max(most[q].cost, used[q].cost)}
			}
		}
	}
}
