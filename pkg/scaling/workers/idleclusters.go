package workers

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// isIdle reports whether a gang's Ray cluster has had no work for its workers for at least its idle timeout. An outage of capmgr postpones
// the removal of workers, but brings none back.
func isIdle(g *snapshot.Gang, now time.Time) bool {
	since, use := g.RayWorkersIdleSince()
	if g.Ray.IdleTimeout == 0 || use != snapshot.RayUnused {
		return false
	}
	wouldShrink := func(grp snapshot.Subgroup) bool {
		return grp.Workers != nil && grp.Workers.Replicas > IdleReplicas(g, &grp)
	}
	if slices.ContainsFunc(g.Groups, wouldShrink) {
		since = g.Ray.Watched(since)
	}
	return now.Sub(since) >= g.Ray.IdleTimeout
}

// IdleReplicas returns how many replicas a worker group keeps while its cluster is idle. That is its minimum, unless drivers run on more
// replicas than that.
func IdleReplicas(g *snapshot.Gang, grp *snapshot.Subgroup) int {
	withDrivers := 0
	for _, r := range replicasOf(g, grp.Name) {
		if r.runs() && slices.ContainsFunc(r, (*snapshot.Pod).HasDriver) {
			withDrivers++
		}
	}
	return max(gang.LeastReplicas(grp), min(withDrivers, grp.Workers.Replicas))
}

// StaysIdle reports whether a Ray cluster should get no more workers, because its queue's idle policy would only take them back.
//
// Ray's word is enough, even if the GPUs are not known to be unused. That is safe because withholding workers destroys nothing. It is
// also necessary, because the GPUs can no longer be observed once the workers are gone.
func StaysIdle(g *snapshot.Gang, policy snapshot.IdlePolicy, now time.Time) bool {
	if policy.Action == snapshot.ReportIdle || g.Ray.ReplicasOwner != snapshot.ReplicasOwnerCapmgr ||
		g.Ray.NeedsAllPodsToStart || g.IsDeclaredService() {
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

// ClustersToSuspend returns the steps that suspend gangs which have been idle or have run for too long. It is up to their users to resume
// them. It also returns when the next scale-down or suspension is due, or zero if none is due.
func ClustersToSuspend(s *snapshot.Snapshot, gangs []*snapshot.Gang) (steps []plan.Step, next time.Time) {
	hasPassed := func(at time.Time) bool {
		if at.After(s.Now) {
			next = times.Earliest(next, at)
		}
		return !at.IsZero() && !at.After(s.Now)
	}
	for _, g := range gangs {
		policy := IdlePolicyOf(s, g)
		if !SuspendsByTime(g, policy) {
			continue
		}
		if g.Ray.SuspensionUndoneBy != "" {
			steps = append(steps, evictInsteadOfSuspending(s, g)...)
			continue
		}
		if since, use := g.RayWorkersIdleSince(); g.Ray.IdleTimeout > 0 && use == snapshot.RayUnused {
			hasPassed(g.Ray.Watched(since).Add(g.Ray.IdleTimeout))
		}
		step := plan.Suspend{Gang: g.Ref(), Object: g.Ray.Suspendable}
		switch {
		case hasPassed(policy.RunsUntil(g)):
			step.Mode = snapshot.SuspendedAtMaxRuntime
			step.Drained, step.Cluster, step.Deadline = plan.DrainOf(s, g, g.Members, false)
		case hasPassed(idleSuspensionAt(g, policy)) && !s.Now.Before(g.Ray.FieldConflictUntil) && hasWoundDown(g):
			step.Mode = snapshot.SuspendedIdle
		default:
			continue
		}
		steps = append(steps, step)
	}
	return steps, next
}

// IdlePolicyOf returns the idle policy of a gang's queue. If the queue does not exist, it returns a policy that does nothing.
func IdlePolicyOf(s *snapshot.Snapshot, g *snapshot.Gang) snapshot.IdlePolicy {
	if q := s.Queue(g.Queue); q != nil {
		return q.IdlePolicy
	}
	return snapshot.IdlePolicy{}
}

// idleSuspensionAt returns when an idle gang is suspended, either by its own idle timeout or by its queue's policy. It returns zero if
// neither applies. Both require an idle head and the absence of drivers, because a suspension destroys whatever still runs.
func idleSuspensionAt(g *snapshot.Gang, policy snapshot.IdlePolicy) (at time.Time) {
	if since := g.RayUnattendedSince(); g.Ray.IdleTimeout > 0 && !since.IsZero() {
		at = g.Ray.Watched(since).Add(2 * g.Ray.IdleTimeout)
	}
	if policy.Action == snapshot.ReclaimAlways {
		if reclaimed := policy.SuspendableAt(g.Idleness()); !reclaimed.IsZero() {
			at = times.Earliest(at, reclaimed.Add(snapshot.ReclaimNotice))
		}
	}
	return at
}

// hasWoundDown reports whether the suspension of an idle gang is the only step left. A cluster whose head may never answer does not wait
// for Ray to drain its elastic workers.
func hasWoundDown(g *snapshot.Gang) bool {
	return g.IsAbandoned() || g.HasDeadHead() || (!g.Ray.Status.HasWork && atMinimum(g))
}

// atMinimum reports whether every worker group that capmgr resizes is at its minimum, and has no workers that are being deleted.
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
