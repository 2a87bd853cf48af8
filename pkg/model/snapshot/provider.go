package snapshot

import "time"

// ProviderTraits are what decisions need to know about the provider of a node group. The zero value describes a provider that launches,
// lists and terminates instances on request.
type ProviderTraits struct {
	HidesInstances bool // HidesInstances is true if an instance becomes known only when its node registers. It then has the node's name.
	RemovesNodes   bool // RemovesNodes is true if the provider removes idle nodes itself, and terminates none on request.
	NeedsPods      bool // NeedsPods is true if the provider launches nodes only for pods that exist.
	WatchesPods    bool // WatchesPods is true if the provider adds nodes for unschedulable pods, in any of its groups that fits them.

	// DeletesNodesFirst is true if the provider announces the end of an instance by deleting its node.
	DeletesNodesFirst bool
	// EquipsForPods is true if an instance gets some of its group's resources only if the launch asks for them.
	EquipsForPods bool
	// RefusalMemory is how long the provider repeats a refusal of the cloud without asking the cloud again. Instances that were returned
	// could not be bought back during that time, so the instances of a partial launch are kept for whoever can use them.
	RefusalMemory time.Duration
}

// ProviderLimit is a limit that a provider sets for several node groups together. Each of those groups lists it under the same name.
type ProviderLimit struct {
	Name    string // Name tells users where the limit is set.
	Max     int64  // Max is the limit for the nodes of all these groups together.
	PerNode int64  // PerNode is how much of the limit one node of this group uses. It is always positive.
	IsFault bool   // IsFault is true for a limit of 0 that stands for a fault, which Name describes.
}

// ListingDelay is how long a provider may take to list an instance that it has launched. After that, the instance
// counts as lost. The describe calls of EC2 are eventually consistent, usually within seconds.
func (s *Snapshot) ListingDelay() time.Duration { return max(2*time.Minute, 2*s.CloudPollInterval) }

// IsOfAutoscaledGroup reports whether a node is in a group whose provider adds nodes only for pods that fit none of the existing ones.
func (s *Snapshot) IsOfAutoscaledGroup(n *Node) bool {
	g := s.NodeGroup(n.Group)
	return g != nil && g.NeedsPods
}
