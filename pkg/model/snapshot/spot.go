package snapshot

// SpotPolicy says how a queue chooses between Spot and on-demand nodes.
type SpotPolicy string

// These are the policies. The API describes them.
const (
	SpotAuto          SpotPolicy = "Auto"
	SpotCheapest      SpotPolicy = "Cheapest"
	SpotOnDemandFirst SpotPolicy = "OnDemandFirst"
)

// SpotPolicyOf returns the policy that a queue has or inherits. The path has the queue and its ancestors.
func (s *Snapshot) SpotPolicyOf(path []string) SpotPolicy {
	for _, name := range path {
		if policy := s.PurchaseLimits[name].SpotPolicy; policy != "" {
			return policy
		}
	}
	if defaults := s.DefaultPurchaseLimits; defaults != nil && defaults.SpotPolicy != "" {
		return defaults.SpotPolicy
	}
	return SpotAuto
}

// SpotRecord is the cluster's experience with Spot instances. Older events weigh less, so the numbers are not whole.
type SpotRecord struct {
	InstanceHours float64 `json:"instanceHours"`
	Interruptions float64 `json:"interruptions"`
}

// IsSpot reports whether the cloud may take back the group's instances at any time.
func (g *NodeGroup) IsSpot() bool { return g.CapacityType == "spot" }

// spotLabels are the labels with which Karpenter, EKS, eksctl, GKE and AKS mark Spot nodes.
var spotLabels = [...]struct{ key, value string }{
	{"karpenter.sh/capacity-type", "spot"},
	{"eks.amazonaws.com/capacityType", "SPOT"},
	{"node-lifecycle", "spot"},
	{"cloud.google.com/gke-spot", "true"},
	{"kubernetes.azure.com/scalesetpriority", "spot"},
}

// IsSpot reports whether a node is a Spot instance, according to its node group or its labels.
func (s *Snapshot) IsSpot(n *Node) bool {
	if g := s.NodeGroup(n.Group); g != nil && g.IsSpot() {
		return true
	}
	return n.HasSpotLabel()
}

// HasSpotLabel reports whether a label marks the node as a Spot instance.
func (n *Node) HasSpotLabel() bool {
	for _, label := range spotLabels {
		if n.Object != nil && n.Object.Labels[label.key] == label.value {
			return true
		}
	}
	return false
}
