package cloud

import "time"

// Market is a combination of instance type and capacity type that can be bought.
type Market struct {
	// InstanceType is empty for the entry of a NodePool in which no instance type was found.
	InstanceType string
	CapacityType string
}

// PoolGroup describes a node group that has the nodes of one market in a Karpenter NodePool. Karpenter's API does not tell the
// size or price of a node before it exists, so they come from the catalog or the configuration.
type PoolGroup struct {
	Market
	NodePool string
	// Template has no labels or taints, because the NodePool sets them.
	Template NodeTemplate
	// PricePerHour is in US dollars. It is 0 if the price is unknown.
	PricePerHour float64
}

// NodeClaim is what Karpenter says about the end of a node, whoever has launched it.
type NodeClaim struct {
	// DriftedAt is zero if the node is current.
	DriftedAt time.Time
	// LimitsDrain is true if Karpenter deletes even protected pods once a drain has lasted for GracePeriod.
	LimitsDrain bool
	GracePeriod time.Duration
	// Deadline is the end of a drain that has begun. It is zero if there is none.
	Deadline time.Time
}
