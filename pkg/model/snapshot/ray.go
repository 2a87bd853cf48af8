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
}

// IdleTermination is what Ray's autoscaler does with a RayCluster when it is idle.
type IdleTermination struct {
	After   time.Duration // without a driver; 0: it does nothing
	Deletes bool          // instead of suspending it
}

// RayIdleSince returns since when nothing runs in the gang's Ray cluster, the head included, by what the head reports;
// zero if something runs, or if the head does not answer.
func (g *Gang) RayIdleSince() (since time.Time) {
	if g.Ray.Status == nil || !g.Ray.Status.Fresh || g.Ray.Status.HasPendingDemand {
		return time.Time{}
	}
	for _, p := range g.Members {
		switch {
		case p.Node == "" || p.Terminating:
		case p.RayNode == nil || p.RayNode.IdleSince.IsZero():
			return time.Time{}
		case p.RayNode.IdleSince.After(since):
			since = p.RayNode.IdleSince
		}
	}
	return since
}
