package snapshot

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// ClaimAllocation gives devices to a ResourceClaim of a pod. The claim for the GPUs that containers request as a
// resource does not exist yet: it has no name, and Requests and Mappings describe it.
type ClaimAllocation struct {
	Claim      string                                    `json:"claim,omitempty"`
	UID        string                                    `json:"uid,omitempty"`
	Requests   []resourcev1.DeviceRequest                `json:"requests,omitempty"`
	Mappings   []corev1.ContainerExtendedResourceRequest `json:"mappings,omitempty"`
	Allocation resourcev1.AllocationResult               `json:"allocation"`
}

// Devices are those of DRA drivers that a decision has chosen for a pod.
type Devices struct {
	Claims  []ClaimAllocation
	Awaited bool // other claims still have some of them
}

// LacksClaim reports whether the pod exists, and one of its claims has not been created from its template yet.
func (p *Pod) LacksClaim() bool {
	return p.Exists() && slices.ContainsFunc(p.Claims, func(c *resourcev1.ResourceClaim) bool { return c.UID == "" })
}
