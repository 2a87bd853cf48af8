package scaling

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// isIdle reports whether a gang's Ray cluster has had no use for its workers for its idle timeout.
func isIdle(g *snapshot.Gang, now time.Time) bool {
	since, use := g.RayWorkersIdleSince()
	return g.Ray.IdleTimeout > 0 && use == snapshot.RayUnused && now.Sub(since) >= g.Ray.IdleTimeout
}

// IdleClustersToSuspend suspends the gangs that have been idle for twice their idle timeout and are scaled down to their
// minimum. Their users resume them. It also returns when the next scale-down or suspension is due, or zero if none is.
//
// Unlike a scale-down, a suspension requires an idle head, because it destroys whatever runs there.
func IdleClustersToSuspend(s *snapshot.Snapshot) (steps []plan.Step, next time.Time) {
	for _, g := range s.Gangs {
		if g.Ray.IdleTimeout <= 0 || g.Ray.Suspendable.UID == "" || g.Suspended || g.Finishing {
			continue
		}
		if since, use := g.RayWorkersIdleSince(); use == snapshot.RayUnused && !isIdle(g, s.Now) {
			next = earliest(next, since.Add(g.Ray.IdleTimeout))
			continue
		}
		since := g.RayIdleSince()
		if since.IsZero() {
			continue
		}
		if due := since.Add(2 * g.Ray.IdleTimeout); s.Now.Before(due) {
			next = earliest(next, due)
			continue
		}
		if s.Now.Before(g.Ray.FieldConflictUntil) || g.Ray.Status.HasWork || !atMinimum(g) {
			continue
		}
		steps = append(steps, plan.Suspend{
			Gang:   g.Ref(),
			Object: g.Ray.Suspendable,
			Mode:   snapshot.SuspendedIdle,
		})
	}
	return steps, next
}

// atMinimum reports whether every worker group that capmgr resizes has its least replicas, and no worker is being
// deleted.
func atMinimum(g *snapshot.Gang) bool {
	for k := range g.Groups {
		w := g.Groups[k].Workers
		if w != nil && g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr &&
			(w.Replicas > gang.LeastReplicas(&g.Groups[k]) || len(w.DeletedByCapmgr) > 0) {
			return false
		}
	}
	return true
}
