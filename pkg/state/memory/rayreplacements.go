package memory

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// followReplacements makes sure that a cluster with Ray's autoscaler gets one successor for each worker that has had to leave its node.
func (r *Gang) followReplacements(g *snapshot.Gang, now time.Time, isBefore func(time.Time) bool) {
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay && !g.Suspended {
		r.noteNotice(g, now)
	}
	if !isBefore(r.MovedAt.Add(v1alpha1.DefaultProvisionTimeout)) {
		r.MovedAt, r.PodsBeforeMove = time.Time{}, nil
	}
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay && (!r.MovedAt.IsZero() || isBefore(r.InterruptedAt.Add(v1alpha1.DefaultProvisionTimeout))) {
		r.findDuplicates(g)
	}
}

// noteNotice treats the end of a busy worker's node like a move. Ray may ask for a successor only long after the worker is gone, so its
// demand does not show how many workers the program needs.
func (r *Gang) noteNotice(g *snapshot.Gang, now time.Time) {
	if !slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.LosesNode && !p.IsIdleRayNode() }) {
		return
	}
	if now.Sub(r.MovedAt) > sameInterruption {
		r.MovedAt, r.PodsBeforeMove = now, map[string]int{}
		for _, p := range g.Members {
			if p.LosesNode || isOnNode(p) {
				r.PodsBeforeMove[p.Group]++
			}
		}
	}
	for _, grp := range g.Groups {
		if w := grp.Workers; w != nil {
			w.ReplicasBeforeNotice = w.ReplicasFor(r.PodsBeforeMove[grp.Name])
		}
	}
}

// findDuplicates marks the groups that have more workers than their program can use after an interruption or a move. Ray's autoscaler
// replaces a worker as soon as it is drained, and KubeRay does so again when its pod is gone.
func (r *Gang) findDuplicates(g *snapshot.Gang) {
	for _, grp := range g.Groups {
		w := grp.Workers
		if w == nil || w.UsefulReplicas == nil || g.Ray.NeedsAllPodsToStart {
			continue
		}
		isLeaving := func(p *snapshot.Pod) bool { return p.Group == grp.Name && p.Node != "" && p.Terminating }
		wanted := max(*w.UsefulReplicas, r.PodsBeforeMove[grp.Name]/max(1, w.Hosts))
		if w.HasDuplicates = w.Replicas > wanted && !slices.ContainsFunc(g.Members, isLeaving); w.HasDuplicates {
			w.UsefulReplicas = &wanted
		}
	}
}
