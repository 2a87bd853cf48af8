package snapshot

import "time"

// RayWorkload holds the fields that only the gangs of RayClusters, RayJobs and RayServices have.
type RayWorkload struct {
	Cluster ObjectRef  // Cluster is the RayCluster that has the gang's worker groups. It is zero while there is none.
	Status  *RayStatus // Status is what the Ray head reports. It is nil if the head is not queried.
	Program RayProgram
	Net     SafetyNet // Net is zero unless the gang runs a RayJob.

	// FirstRun is what the job had before it used the net. It is zero until then.
	FirstRun FirstRun

	// UnmanagedPods counts the Ray pods that wait for kube-scheduler, because no webhook assigned them to capmgr. They become Members
	// when they have a node.
	UnmanagedPods int

	ReplicasOwner ReplicasOwner

	// CreationError is why the API server refuses the pods that KubeRay creates. It is empty if none are refused.
	CreationError string

	// DeclaredCheckpointTime is the checkpoint time that the owner has asked for, even if Ray cannot warn the program.
	DeclaredCheckpointTime time.Duration
	// MaxGracePeriod limits the drain and the termination of a pod together.
	MaxGracePeriod time.Duration

	// Opportunistic is true if the worker groups may grow beyond the requested replicas, on capacity that is free anyway.
	Opportunistic bool

	// FieldConflictUntil is set if another client keeps writing the same fields as capmgr. capmgr leaves the fields alone until that time.
	FieldConflictUntil time.Time

	// FieldConflictManager is the field manager of that other client.
	FieldConflictManager string
	// FieldConflictField is the field that the other client wrote last.
	FieldConflictField string
	// StartSuspended is true if the workload stays suspended, without pods, until it is admitted.
	StartSuspended bool
	// SuspendedByCapmgr is true if capmgr suspended the workload and will resume it, and false if its user suspended it.
	SuspendedByCapmgr bool
	// Suspendable is the object to suspend in order to stop the workload. If it is zero, the pods are evicted instead.
	Suspendable ObjectRef
	// SuspensionObstacle says why the RayJob that runs in the gang cannot be suspended, and what to change. It is empty if there is no such job.
	SuspensionObstacle string
	// Deadline is zero unless such a clock is running.
	Deadline Deadline
	// ResumedAt is when capmgr resumed the workload. It is set only for a short time, while the pods are being created.
	ResumedAt time.Time
	// NeedsAllPodsToStart is true if the owner starts its work only when every existing pod is running.
	NeedsAllPodsToStart bool
	// StartsWith is the number of workers without which a waiting RayJob does not start. It is 0 if its minimum is enough.
	StartsWith int
	// Surge is true for the new cluster of a RayService that is being upgraded.
	Surge bool
	// BecomesNonPreemptible is true for such a cluster if it is preemptible only until the old one is gone.
	BecomesNonPreemptible bool
	// ServesTraffic is true for the cluster that serves the requests of a RayService.
	ServesTraffic   bool
	IdleTimeout     time.Duration
	IdleTermination IdleTermination
	// GPUsUsedUntil is when the measurements last stopped showing any use of the GPUs. It is set only if there is an IdleTimeout.
	GPUsUsedUntil time.Time
	// WatchedSince is when the last outage of capmgr ended, during which the GPUs may have been used. It is set in the same cases.
	WatchedSince time.Time
	// UsedAfterEnd is true while the cluster of a finished RayJob is in use. Otherwise, AbandonedSince is when the job or that use ended.
	UsedAfterEnd   bool
	AbandonedSince time.Time
	// SuspendedWhenIdle is true if Ray's autoscaler suspended the cluster because it was idle.
	SuspendedWhenIdle bool

	// SuspendedFor is why capmgr has suspended the workload. It is empty if the workload is not suspended, or if somebody else suspended
	// it.
	SuspendedFor Suspension
	// SuspensionUndoneBy names the GitOps tool that has undone a suspension which still applies. The pods are kept pending instead.
	SuspensionUndoneBy string
	// UndoesSuspensions names the GitOps tool that has undone any suspension, including one for a preemption.
	UndoesSuspensions string
}

// IdleTermination is what Ray's autoscaler does with a RayCluster when it is idle.
type IdleTermination struct {
	After   time.Duration // After is how long the cluster must have had no driver. If it is 0, the autoscaler does nothing.
	Deletes bool          // Deletes is true if the autoscaler deletes the cluster instead of suspending it.
}

// RayUse is what keeps the workers of a Ray cluster from being idle.
type RayUse int

// These are the possible uses. A cluster that cannot be observed counts as being in use.
const (
	RayUnused RayUse = iota
	RayHeadSilent
	RayPodUnreported
	RayWorkWaiting
	RayWorkersBusy
	RayResourcesRequested
	RayGPUsInUse
)

// Watched returns from when a period of idleness counts towards the IdleTimeout.
func (w *RayWorkload) Watched(since time.Time) time.Time { return later(since, w.WatchedSince) }

// RayWorkersIdleSince returns when the gang's Ray cluster stopped needing its workers. If it still needs them, the time is zero, and use
// says why.
//
// What runs on the head does not count, because libraries such as Ray Data leave actors there for good. A program on the head shows that it
// needs workers by starting, by waiting for them, or by requesting resources.
func (g *Gang) RayWorkersIdleSince() (since time.Time, use RayUse) {
	status := g.Ray.Status
	switch {
	case status == nil || !status.Fresh:
		return time.Time{}, RayHeadSilent
	case status.HasPendingDemand:
		return time.Time{}, RayWorkWaiting
	}
	since = later(status.HeadBusySince, g.Ray.GPUsUsedUntil)
	for _, p := range g.Members {
		if p.Node == "" || p.Terminating {
			continue
		}
		if p.RayNode == nil {
			return time.Time{}, RayPodUnreported
		}
		idleSince, isHead := p.RayNode.IdleSince, g.isRayHead(p)
		switch {
		case idleSince.IsZero() && !isHead:
			return time.Time{}, RayWorkersBusy
		case status.RequestsResources && (idleSince.IsZero() || status.Drivers == InUse): // A request outlives its program.
			return time.Time{}, RayResourcesRequested
		case isHead:
			idleSince = p.Started // Without this, a cluster without workers would have no time at all.
		}
		if idleSince.After(since) {
			since = idleSince
		}
	}
	switch {
	case g.UsesGPUs(): // Ray does not know about programs such as torchrun.
		return time.Time{}, RayGPUsInUse
	case since.IsZero():
		return since, RayPodUnreported
	}
	return since, RayUnused
}

// RayIdleSince returns the time since which the gang's Ray cluster has had no work, not even on the head. It is zero if there is work,
// or if the head does not answer. A driver may still be connected.
func (g *Gang) RayIdleSince() time.Time {
	since, use := g.RayWorkersIdleSince()
	if use != RayUnused {
		return time.Time{}
	}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating && g.isRayHead(p) && !p.RayNode.IdleSince.IsZero() {
			return later(since, p.RayNode.IdleSince)
		}
	}
	return time.Time{} // The head is busy, or it is gone and nothing is known about its work.
}

// RayUnattendedSince returns the time since which the gang's Ray cluster has had neither work nor a driver. Only then does a suspension
// destroy nothing. The time is zero unless Ray has confirmed both, or its head is dead.
func (g *Gang) RayUnattendedSince() time.Time {
	if since := g.headDeadSince(); !since.IsZero() {
		return since
	}
	since := g.RayIdleSince()
	if since.IsZero() || g.Ray.Status.Drivers != NotInUse {
		return time.Time{}
	}
	return later(since, g.Ray.Status.LastDriverEnded)
}

// isRayHead reports whether a member is in the head group, which comes first in the gang of a Ray cluster.
func (g *Gang) isRayHead(p *Pod) bool {
	return len(g.Groups) > 0 && g.Groups[0].Workers == nil && p.Group == g.Groups[0].Name
}
