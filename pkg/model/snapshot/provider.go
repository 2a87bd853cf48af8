package snapshot

import "time"

// ProviderTraits are what decisions need to know about the provider of a node group. With the zero value, it launches,
// lists and terminates instances on request.
type ProviderTraits struct {
	HidesInstances bool // an instance is known only as a node, and has its name
	RemovesNodes   bool // it removes idle nodes itself, and terminates none on request
	NeedsPods      bool // it launches nodes only for pods that exist
	WatchesPods    bool // it adds nodes for unschedulable pods, in any of its groups that fits them
}

// ListingDelay is how long a provider may take to list an instance that it has launched. After that, the instance
// counts as lost. The describe calls of EC2 are eventually consistent, usually within seconds.
func (s *Snapshot) ListingDelay() time.Duration { return max(2*time.Minute, 2*s.CloudPollInterval) }
