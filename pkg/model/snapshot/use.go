package snapshot

import "slices"

// Use is what a source of evidence says about whether something is in use. The values are ordered so that max combines several sources:
// any sign of use wins, and a source that knows nothing changes nothing.
type Use int

// These are the values of Use.
const (
	UseUnknown Use = iota
	NotInUse
	InUse
)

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
	case g.Ray.Status == nil || !g.Ray.Status.Fresh || p.RayNode == nil:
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
