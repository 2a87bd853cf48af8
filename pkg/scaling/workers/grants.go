package workers

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// Grant says how many replicas one worker group may have now. A group without a grant stays as it is.
type Grant struct {
	Gang  snapshot.GangID
	Group string
	// Replicas counts the replicas that are running or about to start.
	Replicas int
	// Evicted has the UIDs of the pods whose capacity is needed. Their replicas are removed first, even if they are busy.
	Evicted []string
	// Bound has the UIDs of the pods that this decision binds. They no longer count as pending.
	Bound []string
	// Urgent is true if non-preemptible work waits for the evicted pods.
	Urgent bool
	// Reason explains the number of replicas.
	Reason message.Text
}

const (
	// stabilization is the minimum time between scaling a group up and scaling it down, as in the Horizontal Pod Autoscaler. It does not
	// delay the removal of workers whose capacity other gangs are entitled to.
	stabilization = 30 * time.Second
	// SurplusIdleTimeout is how long a worker beyond the desired replicas may be idle before it is removed.
	SurplusIdleTimeout = 2 * time.Minute
	// headTimeout is how long capmgr waits for an unreachable head before it treats the demand of the head's cluster as unknown.
	headTimeout = 5 * time.Minute
)

// Steps turns grants into steps that change worker groups, with at most one step for each group. It also returns the next time at
// which the result may change by itself, or zero if there is no such time.
//
// If capmgr owns the replicas, it sets them to the grant, but not below the group's minimum or above the wanted number. It removes whole
// replicas by name: first the evicted ones, then the pending ones, then the idle ones, and then the youngest. If Ray's autoscaler owns the
// replicas, capmgr sets maxReplicas to the grant instead.
//
// A group is not changed while pods that were named for deletion still exist, or while another client writes the same fields.
func Steps(s *snapshot.Snapshot, grants []Grant) (steps []plan.Step, next time.Time) {
	type workerGroup struct {
		gang snapshot.GangID
		name string
	}
	granted := make(map[workerGroup]*Grant, len(grants))
	for k, g := range grants {
		granted[workerGroup{g.Gang, g.Group}] = &grants[k]
	}
	for _, g := range s.Gangs {
		if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerNone ||
			g.Ray.Cluster.UID == "" || g.Suspended || g.Finishing || g.Invalid != "" {
			continue
		}
		if s.Now.Before(g.Ray.FieldConflictUntil) {
			next = times.Earliest(next, g.Ray.FieldConflictUntil)
			continue
		}
		if g.Ray.Opportunistic && awaitsHead(g, s.Now) && !g.Ray.Status.UnreachableSince.IsZero() {
			next = times.Earliest(next, g.Ray.Status.UnreachableSince.Add(headTimeout))
		}
		for k := range g.Groups {
			grp := &g.Groups[k]
			if grp.Workers == nil {
				continue
			}
			r := resize{
				cluster:     s,
				now:         s.Now,
				gang:        g,
				group:       grp,
				WorkerGroup: grp.Workers,
				grant:       granted[workerGroup{g.ID, grp.Name}],
			}
			step, due := r.step()
			if step != nil {
				steps = append(steps, step)
			}
			next = times.Earliest(next, due)
		}
	}
	return steps, next
}

// WantedReplicas returns how many replicas a worker group should have if its queue imposed no limit. This is normally the desired number.
// An opportunistic gang may want more, depending on the demand of its Ray program. A gang that has been idle for longer than its idle
// timeout wants only its minimum. With Ray's autoscaler, the result is the maximum that the user has set.
func WantedReplicas(g *snapshot.Gang, grp *snapshot.Subgroup, now time.Time) int {
	switch {
	case grp.Workers.HasDuplicates:
		return max(gang.LeastReplicas(grp), *grp.Workers.UsefulReplicas)
	case g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay:
		return max(gang.LeastReplicas(grp), grp.Workers.UserMaxReplicas)
	case isIdle(g, now):
		return IdleReplicas(g, grp)
	}
	return demandedReplicas(g, grp, now)
}

// demandedReplicas is like WantedReplicas, but ignores the idle timeout. An opportunistic gang neither grows nor shrinks until its head has
// reported the demand.
func demandedReplicas(g *snapshot.Gang, grp *snapshot.Subgroup, now time.Time) int {
	w, most := grp.Workers, gang.MostReplicas(g, grp)
	if g.Ray.Opportunistic && w.RayDemand == nil && awaitsHead(g, now) {
		return max(gang.LeastReplicas(grp), min(max(w.DesiredReplicas, w.Replicas), most))
	}
	return most
}

// IsStalled reports whether a worker group is missing pods that are not expected to appear soon.
func IsStalled(w *snapshot.WorkerGroup, now time.Time) bool {
	return w.Missing > 0 && (w.Withheld || !now.Before(w.MissingSince.Add(snapshot.PodCreationTimeout)))
}

// awaitsHead reports whether a gang's head is still worth waiting for. Either it has not answered yet, or it has been unreachable for only
// a short time.
func awaitsHead(g *snapshot.Gang, now time.Time) bool {
	return g.Ray.Status != nil && !g.Ray.Status.Fresh &&
		(g.Ray.Status.UnreachableSince.IsZero() || now.Before(g.Ray.Status.UnreachableSince.Add(headTimeout)))
}
