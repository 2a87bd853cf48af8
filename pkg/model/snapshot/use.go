package snapshot

import (
	"slices"
	"time"
)

// Use is what a source of evidence says about whether something is in use. The values are ordered so that max combines several sources:
// any sign of use wins, and a source that knows nothing changes nothing.
type Use int

// These are the values of Use.
const (
	UseUnknown Use = iota
	NotInUse
	InUse
)

const (
	// InUseFor is how long GPUs count as being in use after a measurement has shown work on them.
	InUseFor = 10 * time.Minute
	// UnusedAfter is how long GPUs must be measured as not in use before that is believed. Many programs load their data first.
	UnusedAfter = 10 * time.Minute
)

// Utilization says how busy a pod kept the GPUs that it holds during the last minute.
type Utilization struct {
	Measured bool
	Percent  int // Percent is rounded up, so 0 means that no work was seen.
}

// IsAbandoned reports whether the work of a gang has finished, and nothing shows that its pods have been put to another use.
func (g *Gang) IsAbandoned() bool { return g.End != nil && !g.Ray.UsedAfterEnd }

// RayAnswers reports whether there is a fresh report from the gang's Ray head.
func (g *Gang) RayAnswers() bool { return g.Ray.Status != nil && g.Ray.Status.Fresh }

// RayShowsUse reports whether a fresh report from Ray shows a driver, waiting work or running work. Libraries such as Ray Data leave
// actors on the head for good, so a busy head does not count if it has no GPUs and is known to have no driver.
func (g *Gang) RayShowsUse() bool {
	if !g.RayAnswers() {
		return false
	}
	status := g.Ray.Status
	hasWork := func(p *Pod) bool {
		isLeftover := g.isRayHead(p) && p.Request.MilliGPU == 0 && status.Drivers == NotInUse
		return !p.Terminating && g.RayUseOf(p) == InUse && !isLeftover
	}
	return status.Drivers == InUse || status.HasPendingDemand || slices.ContainsFunc(g.Members, hasWork)
}

// GPUUse returns what the measurements say about the GPUs of a pod.
func (p *Pod) GPUUse() Use {
	switch {
	case p.GPUsInUse:
		return InUse
	case !p.GPUsUnusedSince.IsZero():
		return NotInUse
	}
	return UseUnknown
}

// RayUseOf returns what Ray says about a member of the gang.
func (g *Gang) RayUseOf(p *Pod) Use {
	switch {
	case !g.RayAnswers() || p.RayNode == nil:
		return UseUnknown
	case p.RayNode.IdleSince.IsZero() || p.RayNode.HasDriver:
		return InUse
	}
	return NotInUse
}

// IsIdleRayNode reports whether the last report of Ray shows nothing on the pod, and no measurement contradicts it. The caller must
// check that the report is fresh.
func (p *Pod) IsIdleRayNode() bool {
	return p.RayNode != nil && !p.RayNode.IdleSince.IsZero() && !p.RayNode.HasDriver && !p.GPUsInUse
}

// HasDriver reports whether the driver of a user's Ray program runs in the pod.
func (p *Pod) HasDriver() bool { return p.RayNode != nil && p.RayNode.HasDriver }

// UsesGPUs reports whether the measurements show that any member of the gang uses its GPUs.
func (g *Gang) UsesGPUs() bool {
	return slices.ContainsFunc(g.Members, func(p *Pod) bool { return p.GPUsInUse })
}
