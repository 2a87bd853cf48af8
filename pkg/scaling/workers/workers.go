package workers

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// resize computes the change to one worker group.
type resize struct {
	cluster *snapshot.Snapshot
	now     time.Time
	gang    *snapshot.Gang
	group   *snapshot.Subgroup
	*snapshot.WorkerGroup
	// grant is nil if the decision has not determined a size for the group.
	grant *Grant
}

// step returns the step that changes the group, or nil if there is no change. It also returns when the result may change by itself.
func (r *resize) step() (plan.Step, time.Time) {
	if r.gang.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
		return r.setMaxReplicas()
	}
	if r.deletionPending() {
		return nil, time.Time{} // KubeRay does not touch the group until these pods are gone.
	}
	step := plan.ResizeWorkerGroup{
		Gang:               r.gang.Ref(),
		Cluster:            r.gang.Ray.Cluster,
		WorkerGroupRef:     r.ref(),
		From:               r.Replicas,
		To:                 r.Replicas,
		DesiredReplicas:    r.DesiredReplicas,
		Min:                r.group.Min,
		WorkersToDelete:    r.WorkersToDelete,
		CompletedDeletions: r.DeletedByCapmgr,
	}
	due := times.Earliest(r.scale(&step), r.surplusDue())
	if step.From == step.To && len(step.CompletedDeletions) == 0 {
		if to, _ := r.target(); !r.ChangedByOthers || r.grant == nil || to != r.Replicas {
			return nil, due
		}
		step.Cause = plan.ChangedByOthers
	}
	return step, due
}

func (r *resize) ref() plan.WorkerGroupRef {
	return plan.WorkerGroupRef{Name: r.group.Name, Index: r.Index, Hosts: r.Hosts}
}

// deletionPending reports whether a pod of the group is draining, or whether any pod that workersToDelete names still exists. Further victims
// are then evicted, so that they do not have to wait for these pods.
func (r *resize) deletionPending() bool {
	return slices.ContainsFunc(r.gang.Members, func(p *snapshot.Pod) bool {
		return p.Group == r.group.Name && (p.EvictionRequested || slices.Contains(r.WorkersToDelete, p.Name))
	})
}

// scale fills in the new number of replicas and the workers to remove. If the change has to wait, it returns when the change is allowed.
func (r *resize) scale(step *plan.ResizeWorkerGroup) (due time.Time) {
	to, cause := r.target()
	var reason message.Text
	if cause == plan.Granted && r.grant != nil {
		reason = r.grant.Reason
	}
	switch {
	case to > r.Replicas:
		if due := r.LastScaleDown.Add(stabilization); r.now.Before(due) {
			return due
		}
		step.To, step.Cause, step.Reason = to, cause, reason
	case to < r.Replicas:
		var grant Grant
		if r.grant != nil {
			grant = *r.grant
		}
		order := newScaleDownOrder(r.gang, r.group, grant.Evicted, grant.Bound)
		if r.cluster.SpotPolicyOf(r.cluster.Path(r.gang.Queue)) != snapshot.SpotCheapest {
			order.takeSpotFirst(r.cluster)
		}
		n := order.first(r.Replicas-to, r.Replicas)
		if cause != plan.Granted && IsStalled(r.WorkerGroup, r.now) {
			// Idle workers are removed without waiting for pods that will never be created.
			n = max(n, min(r.Replicas-to, order.idle(), len(order.replicas)-gang.LeastReplicas(r.group)))
		}
		if due := r.LastScaleUp.Add(stabilization); r.now.Before(due) && !order.removesRunning(n, to) {
			return due
		}
		step.To, step.Cause, step.Reason = r.Replicas-n, cause, reason
		step.RemovedWorkers = order.removed(n)
		if slices.ContainsFunc(step.RemovedWorkers,
			func(w plan.RemovedWorker) bool { return w.Drain == plan.DrainPreempt }) {
			step.Deadline = r.cluster.DrainDeadline(r.gang, slices.Concat(order.replicas[:n]...), grant.Urgent)
		}
	}
	return time.Time{}
}

// target returns the number of replicas that the group should have, and the cause of that number.
func (r *resize) target() (to int, cause plan.Cause) {
	least := gang.LeastReplicas(r.group)
	to, cause = r.Replicas, plan.Granted
	if r.grant != nil {
		to = r.grant.Replicas
	}
	to = min(to, demandedReplicas(r.gang, r.group, r.now), max(r.MaxReplicas, least))
	if isIdle(r.gang, r.now) && to > IdleReplicas(r.gang, r.group) {
		to, cause = IdleReplicas(r.gang, r.group), plan.ClusterIdle
	}
	if surplus := r.idleSurplus(); surplus > 0 && to > r.Replicas-surplus {
		to, cause = r.Replicas-surplus, plan.SurplusIdle
	}
	return max(to, least), cause
}

// idleSurplus counts the replicas beyond the desired number that have been idle for long enough to be removed.
func (r *resize) idleSurplus() (n int) {
	for _, since := range r.idleTimes() {
		if r.now.Sub(since) >= SurplusIdleTimeout {
			n++
		}
	}
	return max(0, min(n, r.Replicas-r.DesiredReplicas))
}

// surplusDue returns when the next replica beyond the desired number will have been idle for long enough, or zero if there is none.
func (r *resize) surplusDue() (due time.Time) {
	for _, since := range r.idleTimes() {
		if at := since.Add(SurplusIdleTimeout); at.After(r.now) {
			due = times.Earliest(due, at)
		}
	}
	return due
}

// idleTimes returns, for each idle replica that the Ray program has not asked for, the time at which it became idle. It returns nothing
// unless the group has more than its desired replicas. It also returns nothing while work that these replicas could run is waiting, such as
// a placement group.
func (r *resize) idleTimes() (times []time.Time) {
	status := r.gang.Ray.Status
	if !r.gang.Ray.Opportunistic || status == nil || !status.Fresh ||
		(status.HasPendingDemand && !r.FitsNoPendingDemand) || r.Replicas <= r.DesiredReplicas {
		return nil
	}
	for _, replica := range replicasOf(r.gang, r.group.Name) {
		if since := replica.idleSince(); !since.IsZero() && !replica.isRequested() {
			times = append(times, since)
		}
	}
	return times
}

// setMaxReplicas limits Ray's autoscaler to the granted replicas. Until the evicted workers have been deleted, the limit stays at the
// current number of workers. With a lower limit, the autoscaler would choose workers to delete by itself, and would not drain them.
func (r *resize) setMaxReplicas() (plan.Step, time.Time) {
	if r.grant == nil {
		return nil, time.Time{}
	}
	working, interrupted := 0, 0
	for _, replica := range replicasOf(r.gang, r.group.Name) {
		if slices.ContainsFunc(replica, r.works) {
			working++
		}
		if slices.ContainsFunc(replica, func(p *snapshot.Pod) bool { return p.LosesNode && r.works(p) }) {
			interrupted++ // The autoscaler still counts it, and could otherwise not start its successor before it is gone.
		}
	}
	to := max(r.grant.Replicas+interrupted, min(working, r.MaxReplicas))
	to = max(min(to, r.UserMaxReplicas), gang.LeastReplicas(r.group))
	if r.KeepsMaxReplicas {
		to = r.UserMaxReplicas // Workers beyond the grant stay pending.
	}
	gate := r.Replicas >= to && to < r.UserMaxReplicas
	switch {
	case to == r.MaxReplicas && gate == r.ScaleGate:
		return nil, time.Time{}
	case to < r.MaxReplicas && slices.ContainsFunc(r.gang.Members, r.isLeaving) && len(r.grant.Bound) > 0:
		return nil, time.Time{} // The autoscaler would delete a worker that is about to be bound, and not the one that is leaving.
	case to > r.MaxReplicas && r.now.Before(r.LastScaleDown.Add(stabilization)):
		return nil, r.LastScaleDown.Add(stabilization)
	case to < r.MaxReplicas && to >= working && r.now.Before(r.LastScaleUp.Add(stabilization)):
		return nil, r.LastScaleUp.Add(stabilization)
	}
	return plan.SetMaxReplicas{
		Gang:            r.gang.Ref(),
		Cluster:         r.gang.Ray.Cluster,
		WorkerGroupRef:  r.ref(),
		From:            r.MaxReplicas,
		To:              to,
		UserMaxReplicas: r.UserMaxReplicas,
		ScaleGate:       gate,
		Cause:           plan.Granted,
		Reason:          r.grant.Reason,
	}, time.Time{}
}

func (r *resize) isLeaving(p *snapshot.Pod) bool { return p.Group == r.group.Name && p.Terminating }

// works reports whether Ray's autoscaler counts a pod as a worker that it has not chosen for removal.
func (r *resize) works(p *snapshot.Pod) bool {
	isDraining := p.EvictionRequested && p.TerminatesBy.IsZero()
	return (isRunning(p) || isDraining) && !slices.Contains(r.WorkersToDelete, p.Name)
}
