package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Serve keeps a replica on draining workers until its successor answers. If a replica spans several nodes and only one of them ends, the
// others look as if they would soon be free. A successor that waited for them could only start when the service is already down.

// avoidPredecessors keeps the new workers of a service off the nodes of those that they replace, if other nodes can be ready within the
// notice.
func (nf *nodeFilter) avoidPredecessors(item *queue.Item) {
	if nf.areWaived || !canOverlap(item) {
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

func (nf *nodeFilter) watchPredecessors() {
	nf.avoidsPredecessors = map[*snapshot.Pod]bool{}
	shunsOthers := nf.nodes.Shuns
	nf.nodes.Shuns = func(p *snapshot.Pod, n *placement.Node) bool {
		return (nf.avoidsPredecessors[p] && needsRoomOfPredecessor(p, n)) || (shunsOthers != nil && shunsOthers(p, n))
	}
}

func needsRoomOfPredecessor(p *snapshot.Pod, n *placement.Node) bool {
	isPredecessor := func(other *snapshot.Pod) bool { return other.Gang == p.Gang && other.LosesNode }
	return !p.RequestOn(n.Node).FitsIn(n.Free()) && slices.ContainsFunc(n.Pods, isPredecessor)
}
