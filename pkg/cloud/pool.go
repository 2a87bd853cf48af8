package cloud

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
