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

// StaysIdle reports whether a Ray cluster gets no more workers, because the policy of its queue would take them back. Nothing
// is destroyed by that, so Ray's view is enough. It also outlasts the workers whose GPUs were observed.
func StaysIdle(g *snapshot.Gang, policy snapshot.IdlePolicy, now time.Time) bool {
	if policy.Action == snapshot.ReportIdle || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr ||
		g.Ray.NeedsAllPodsToStart || g.Serves() {
		return false
	}
	since := g.RayIdleSince()
	return !since.IsZero() && now.Sub(since) >= policy.After
}

// SuspendsByTime reports whether an idle timeout or the policy of its queue may suspend a gang some day.
func SuspendsByTime(g *snapshot.Gang, policy snapshot.IdlePolicy) bool {
	return g.Ray.Suspendable.UID != "" && !g.Suspended && !g.Finishing &&
		(g.Ray.IdleTimeout > 0 || policy.MaxRuntime > 0 || policy.Action == snapshot.ReclaimAlways)
}

// ClustersToSuspend suspends the gangs that have been idle or have run for too long. Their users resume them. It also
// returns when the next scale-down or suspension is due, or zero if none is.
func ClustersToSuspend(s *snapshot.Snapshot, gangs []*snapshot.Gang) (steps []plan.Step, next time.Time) {
	hasPassed := func(at time.Time) bool {
		if at.After(s.Now) {
			next = earliest(next, at)
		}
		return !at.IsZero() && !at.After(s.Now)
	}
	for _, g := range gangs {
		policy := IdlePolicyOf(s, g)
		if !SuspendsByTime(g, policy) {
			continue
		}
		if since, use := g.RayWorkersIdleSince(); g.Ray.IdleTimeout > 0 && use == snapshot.RayUnused {
			hasPassed(since.Add(g.Ray.IdleTimeout))
		}
		step := plan.Suspend{Gang: g.Ref(), Object: g.Ray.Suspendable}
		switch {
		case hasPassed(policy.RunsUntil(g)):
			step.Mode = snapshot.SuspendedAtMaxRuntime
		case hasPassed(idleSuspensionAt(g, policy)) && !s.Now.Before(g.Ray.FieldConflictUntil) && !g.Ray.Status.HasWork && atMinimum(g):
			step.Mode = snapshot.SuspendedIdle
		default:
			continue
		}
		steps = append(steps, step)
	}
	return steps, next
}

// IdlePolicyOf returns the policy of the queue of a gang. If the queue does not exist, the policy does nothing.
func IdlePolicyOf(s *snapshot.Snapshot, g *snapshot.Gang) snapshot.IdlePolicy {
	if q := s.Queue(g.Queue); q != nil {
		return q.IdlePolicy
	}
	return snapshot.IdlePolicy{}
}

// idleSuspensionAt returns when an idle gang is suspended, by its own idle timeout or by the policy of its queue. It is zero if
// neither applies. Both require an idle head, because a suspension destroys whatever runs there.
func idleSuspensionAt(g *snapshot.Gang, policy snapshot.IdlePolicy) (at time.Time) {
	if since := g.RayIdleSince(); g.Ray.IdleTimeout > 0 && !since.IsZero() {
		at = since.Add(2 * g.Ray.IdleTimeout)
	}
	if policy.Action == snapshot.ReclaimAlways {
		if reclaimed := policy.ReclaimAt(g.Idleness()); !reclaimed.IsZero() {
			at = earliest(at, reclaimed.Add(snapshot.ReclaimNotice))
		}
	}
	return at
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
