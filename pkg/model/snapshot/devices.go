package snapshot

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// ClaimAllocation allocates devices to one ResourceClaim of a pod. If containers request GPUs as an extended resource, the claim for them
// does not exist yet. In that case Claim is empty, and Requests and Mappings describe the claim to create.
type ClaimAllocation struct {
	Claim      string                                    `json:"claim,omitempty"`
	UID        string                                    `json:"uid,omitempty"`
	Requests   []resourcev1.DeviceRequest                `json:"requests,omitempty"`
	Mappings   []corev1.ContainerExtendedResourceRequest `json:"mappings,omitempty"`
	Allocation resourcev1.AllocationResult               `json:"allocation"`
}

// Devices holds the DRA devices that a decision has chosen for a pod.
type Devices struct {
	Claims  []ClaimAllocation
	Awaited bool // Awaited is true if some of the devices are still allocated to other claims.
}

// LacksClaim reports whether an existing pod has a claim that has not been created from its template yet.
func (p *Pod) LacksClaim() bool {
	return p.Exists() && slices.ContainsFunc(p.Claims, func(c *resourcev1.ResourceClaim) bool { return c.UID == "" })
}
