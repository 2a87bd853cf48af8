package snapshot

import (
	"slices"
	"time"
)

// IdlePolicy limits how long the workloads of a queue hold GPUs. The zero value does nothing.
type IdlePolicy struct {
	Action     IdleAction
	After      time.Duration // A workload is reported when it has been idle for this long.
	MaxRuntime time.Duration // This is 0 if there is no limit.
	// Since is when this manager first saw the policy, so no warning can have been given earlier. It is zero for a policy that only
	// reports.
	Since time.Time
	// Invalid says what is wrong with the annotation of the queue. The policy then only reports.
	Invalid string
}

// StopsWork reports whether the policy does more than report.
func (p IdlePolicy) StopsWork() bool { return p.Action != ReportIdle || p.MaxRuntime > 0 }

// IdleAction is what happens to an idle workload after its owner has been warned.
type IdleAction int

// These are the actions of an IdlePolicy.
const (
	ReportIdle IdleAction = iota
	ReclaimWhenNeeded
	ReclaimAlways
)

// ReclaimNotice is the time between a warning and the first step that it announces.
const ReclaimNotice = 10 * time.Minute

// Idleness says whether a workload has stopped using its GPUs. It is zero if the workload uses them or might be using them.
type Idleness struct {
	// Since is when the last of its GPUs went idle.
	Since time.Time
	// KnownSince is when the measurements first allowed a warning. It is zero if the idleness does not depend on them.
	KnownSince time.Time
	// Confirmed is true if Ray also reports that nothing runs, or if the work has finished. Without that, the workload may be in a phase
	// that only needs CPUs, so it may be reported but not stopped.
	Confirmed bool
	// UnattendedSince is like Since, but is zero while a driver is connected or might be, and starts again when the last one disconnects.
	UnattendedSince time.Time
	// MayRunUntil is the field of the same name in GangHistory.
	MayRunUntil time.Time
}

// Idleness judges whether a gang is idle. Either all of its GPUs are measured as unused, or it is the abandoned cluster of a RayJob. A
// gang never counts as idle because data is missing, and a service does not count as idle because it gets no requests.
func (g *Gang) Idleness() Idleness {
	idle := g.measuredIdleness()
	if !g.Ray.AbandonedSince.IsZero() {
		idle = g.idlenessAfterEnd()
	}
	if idle.Since.IsZero() || g.IsDeclaredService() || g.Ray.NeedsAllPodsToStart || g.GivesWay() {
		return Idleness{}
	}
	idle.MayRunUntil = g.MayRunUntil
	return idle
}

// PresumedIdleness is like Idleness, but assumes that a Ray head which cannot be asked would confirm the idleness. If it has to, what
// follows from the result is an upper bound. It is meant for estimates, and must never be used to stop a workload.
func (g *Gang) PresumedIdleness() (idle Idleness, isUpperBound bool) {
	idle = g.Idleness()
	if idle.Since.IsZero() || g.Ray.Cluster.UID == "" || g.RayAnswers() {
		return idle, false
	}
	idle.Confirmed, idle.UnattendedSince = true, idle.Since
	return idle, true
}

func (p *Pod) holdsGPUs() bool { return p.Node != "" && !p.Terminating && p.Request.MilliGPU > 0 }

// gpusUnusedSince returns the time since which all GPUs of the gang are measured as unused, or zero if they are not.
func (g *Gang) gpusUnusedSince() (since time.Time) {
	for _, p := range g.Members {
		switch {
		case !p.holdsGPUs():
		case p.GPUUse() != NotInUse:
			return time.Time{}
		default:
			since = later(since, p.GPUsUnusedSince)
		}
	}
	return since
}

// HasDeadHead reports whether the gang's Ray head keeps crashing while its GPUs are measured as unused. Such a head cannot report that the
// cluster is idle, so the crashes count as that report.
func (g *Gang) HasDeadHead() bool { return !g.headDeadSince().IsZero() }

func (g *Gang) headDeadSince() time.Time {
	f := g.Failure
	if f == nil || f.Since.IsZero() || g.Ray.Cluster.UID == "" || g.RayShowsUse() {
		return time.Time{}
	}
	isSoundHead := func(p *Pod) bool { return g.isRayHead(p) && p.Ready && !p.Failing }
	isFailingHead := func(p *Pod) bool { return g.isRayHead(p) && p.Failing }
	// A head that the kubelet does not restart is replaced by KubeRay, so its present pod may have no error yet.
	crashes := slices.ContainsFunc(g.Members, isFailingHead) || (f.Kind == Exited && !slices.ContainsFunc(g.Members, isSoundHead))
	if unused := g.gpusUnusedSince(); crashes && !unused.IsZero() {
		return later(unused, f.Since)
	}
	return time.Time{}
}

// measuredIdleness returns what the measurements show, and how much of it Ray confirms.
func (g *Gang) measuredIdleness() (idle Idleness) {
	if idle.Since = g.gpusUnusedSince(); idle.Since.IsZero() {
		return idle
	}
	idle.KnownSince = idle.Since.Add(UnusedAfter)
	if since := g.headDeadSince(); !since.IsZero() {
		idle.Since, idle.Confirmed, idle.UnattendedSince = since, true, since
		return idle
	}
	if g.RayIdleSince().IsZero() || g.Ray.Status.HasWork {
		return idle
	}
	idle.Since, idle.Confirmed = later(idle.Since, g.RayIdleSince()), true
	if since := g.RayUnattendedSince(); !since.IsZero() {
		idle.UnattendedSince = later(idle.Since, since)
	}
	return idle
}

// idlenessAfterEnd needs no measurement, because the end of the job is the evidence.
func (g *Gang) idlenessAfterEnd() Idleness {
	if !slices.ContainsFunc(g.Members, (*Pod).holdsGPUs) {
		return Idleness{}
	}
	since := g.Ray.AbandonedSince
	for _, p := range g.Members {
		since = later(since, p.Started) // The owner may have resumed the cluster.
	}
	if g.Ray.Status != nil {
		since = later(since, g.Ray.Status.LastDriverEnded) // A short program may have run between two reports.
	}
	return Idleness{Since: since, Confirmed: true, UnattendedSince: since}
}

// SuspensionPreventedAt returns when the idle timeout would suspend a gang that holds idle GPUs, if no driver and nothing on its head
// prevented that. It is zero in all other cases. The owner is warned at that time, because they may have forgotten a notebook.
func (g *Gang) SuspensionPreventedAt() time.Time {
	if g.Ray.IdleTimeout == 0 {
		return time.Time{}
	}
	holdsIdleGPUs := func(p *Pod) bool { return p.holdsGPUs() && !p.RayNode.IdleSince.IsZero() }
	since, use := g.RayWorkersIdleSince()
	if use != RayUnused || !g.RayUnattendedSince().IsZero() || !slices.ContainsFunc(g.Members, holdsIdleGPUs) {
		return time.Time{}
	}
	return later(since, g.RayIdleSince()).Add(2 * g.Ray.IdleTimeout)
}

// ReportAt returns when the owner of an idle workload is warned, or zero if that does not happen.
func (p IdlePolicy) ReportAt(idle Idleness) time.Time {
	if idle.Since.IsZero() || p.After == 0 {
		return time.Time{}
	}
	return later(idle.Since.Add(p.After), idle.KnownSince)
}

// ReclaimAt returns the earliest time at which the GPUs of an idle workload may be taken back, or zero if they may not.
func (p IdlePolicy) ReclaimAt(idle Idleness) time.Time {
	if p.Action == ReportIdle || !idle.Confirmed {
		return time.Time{}
	}
	return later(later(p.ReportAt(idle), p.Since).Add(ReclaimNotice), idle.MayRunUntil)
}

// SuspendableAt is like ReclaimAt, but for the GPUs that only a suspension can take back.
func (p IdlePolicy) SuspendableAt(idle Idleness) time.Time {
	if idle.UnattendedSince.IsZero() {
		return time.Time{}
	}
	idle.Since = idle.UnattendedSince
	return p.ReclaimAt(idle)
}

// RunsUntil returns when a gang reaches the maximum runtime, or zero if no maximum applies to it. The runtime is measured from the start of
// its oldest pod. If the policy is new, or the gang is new in the queue, the result leaves enough time for a warning.
func (p IdlePolicy) RunsUntil(g *Gang) time.Time {
	if p.MaxRuntime == 0 || g.IsDeclaredService() {
		return time.Time{}
	}
	var started time.Time
	for _, pod := range g.Members {
		if !pod.Terminating && !pod.Started.IsZero() && (started.IsZero() || pod.Started.Before(started)) {
			started = pod.Started
		}
	}
	if started.IsZero() {
		return started
	}
	return later(started.Add(p.MaxRuntime), later(p.Since.Add(ReclaimNotice), g.MayRunUntil))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
