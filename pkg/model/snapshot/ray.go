package snapshot

import "time"

// RayWorkload is what only the gangs of RayClusters, RayJobs and RayServices have.
type RayWorkload struct {
	Cluster ObjectRef  // the RayCluster that has its worker groups; zero: there is none (yet)
	Status  *RayStatus // what the Ray head reports; nil: it is not queried

	// Ray pods that are not in Members because kube-scheduler schedules them: no webhook assigned them
	UnmanagedPods int

	ReplicasOwner ReplicasOwner

	// CreationError is why the API server refuses the pods that KubeRay creates. It is empty if none are refused.
	CreationError string

	// its worker groups may grow beyond the requested replicas, on capacity that is free anyway
	Opportunistic bool

	// another client writes the same fields: capmgr does not until then; zero: no conflict
	FieldConflictUntil time.Time

	FieldConflictManager string    // the other client's field manager
	FieldConflictField   string    // the field that it wrote last
	StartSuspended       bool      // it waits suspended, without pods, until it is admitted
	SuspendedByCapmgr    bool      // capmgr suspended it and will resume it; false if its user did
	Suspendable          ObjectRef // the object to suspend in order to stop it; zero: its pods are evicted
	ResumedAt            time.Time // when capmgr resumed it, while its pods are being created; zero: not recently
	NeedsAllPodsToStart  bool      // its owner starts only when every existing pod runs
	Surge                bool      // the new cluster of a RayService that is being upgraded
	ServesTraffic        bool      // the cluster that serves the requests of a RayService
	IdleTimeout          time.Duration
	IdleTermination      IdleTermination
	SuspendedWhenIdle    bool // Ray's autoscaler suspended it, because it was idle

	// SuspendedFor is why capmgr has suspended it. It is empty if it is not suspended, or if somebody else has done that.
	SuspendedFor Suspension
}

// IdleTermination is what Ray's autoscaler does with a RayCluster when it is idle.
type IdleTermination struct {
	After   time.Duration // without a driver; 0: it does nothing
	Deletes bool          // instead of suspending it
}

// RayUse is what keeps the workers of a Ray cluster from being idle.
type RayUse int

// A cluster that cannot be observed counts as in use.
const (
	RayUnused RayUse = iota
	RayHeadSilent
	RayPodUnreported
	RayWorkWaiting
	RayWorkersBusy
	RayResourcesRequested
)

// RayWorkersIdleSince returns since when the gang's Ray cluster has had no use for its workers. If it has one, the time is
// zero.
//
// What runs on the head does not count, because libraries such as Ray Data leave actors there for good. A program on the
// head shows that it needs workers by starting, by waiting for them, or by requesting resources.
func (g *Gang) RayWorkersIdleSince() (since time.Time, use RayUse) {
	status := g.Ray.Status
	switch {
	case status == nil || !status.Fresh:
		return time.Time{}, RayHeadSilent
	case status.HasPendingDemand:
		return time.Time{}, RayWorkWaiting
	}
	since = status.HeadBusySince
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
		case idleSince.IsZero() && status.RequestsResources:
			return time.Time{}, RayResourcesRequested
		case isHead:
			idleSince = p.Started // This gives a time to a cluster without workers.
		}
		if idleSince.After(since) {
			since = idleSince
		}
	}
	if since.IsZero() {
		return since, RayPodUnreported
	}
	return since, RayUnused
}

// RayIdleSince returns since when nothing has run in the gang's Ray cluster, not even on the head. The time is zero if
// something runs, or if the head does not answer.
func (g *Gang) RayIdleSince() time.Time {
	since, use := g.RayWorkersIdleSince()
	if use != RayUnused {
		return time.Time{}
	}
	for _, p := range g.Members {
		switch {
		case p.Node == "" || p.Terminating || !g.isRayHead(p):
		case p.RayNode.IdleSince.IsZero():
			return time.Time{}
		case p.RayNode.IdleSince.After(since):
			since = p.RayNode.IdleSince
		}
	}
	return since
}

// isRayHead reports whether a member is in the head group, which comes first in the gang of a Ray cluster.
func (g *Gang) isRayHead(p *Pod) bool {
	return len(g.Groups) > 0 && g.Groups[0].Workers == nil && p.Group == g.Groups[0].Name
}
