package snapshot

// Cost is what nodes cost per hour.
type Cost struct {
	// Billed is what the cloud charges. It is the amount that users see.
	Billed Dollars
	// Limited is the part that counts against limits on cost. Reserved capacity is billed whether it is used or not, so
	// using it costs nothing more.
	Limited Dollars
}

// NodeCost returns what one node of a group costs at most.
func (g *NodeGroup) NodeCost(reserved bool) Cost {
	if reserved {
		return Cost{Billed: g.Price}
	}
	return Cost{Billed: g.Price, Limited: g.Price}
}

// InstanceCost returns what an instance of a group costs. The cloud stops billing as soon as it begins to terminate.
func (g *NodeGroup) InstanceCost(i Instance) Cost {
	if i.State == InstanceTerminating {
		return Cost{}
	}
	price := g.PriceIn(i.Zone)
	if i.Reserved {
		return Cost{Billed: price}
	}
	return Cost{Billed: price, Limited: price}
}

// Cost returns what all instances of a group cost together.
func (g *NodeGroup) Cost() (total Cost) {
	for _, i := range g.Instances {
		c := g.InstanceCost(i)
		total.Billed += c.Billed
		total.Limited += c.Limited
	}
	return total
}
