package scaling

import (
	"slices"
)

// cost says how far a purchase is from each of its goals. The goals are ordered from the most to the least important.
type cost [numGoals]int64

const (
	avoidsBackoffs = iota // Pools that are backing off are avoided.
	takesTurns            // Each offer gets its turn.
	oneZone               // The GPU pods stay in one zone.
	usesReserved          // Reserved instances are used. This is the only part of the cost that further nodes can lower.
	oneModel              // Equal pods get one GPU model, from one entry of the queue's list.
	listedGPUs            // The GPU pods follow that list. A CPU node for a head must not change which GPUs are bought.
	listedNodes           // All pods follow that list.
	sparesFragile         // Fragile work stays off Spot nodes.
	heaviest              // The weights of NodePools are followed.
	leavesRoom            // The nodes have room for followers.
	lowPrice
	oneGroup
	fewNodes

	numGoals
)

// Cost implements placement.Supplier.
func (b *buyer) Cost() []int64 {
	c := b.costOf(b.bought)
	if len(b.Nodes.Zones(b.gang.Gang)) > 1 {
		c[oneZone] = 1
	}
	return c[:]
}

// costOf returns the cost of some nodes, as if all pods were in one zone.
func (b *buyer) costOf(bought []boughtNode) (c cost) {
	c[avoidsBackoffs], c[fewNodes] = int64(regularTier), int64(len(bought))
	roles := make([]role, 0, 4)
	for k := range bought {
		n := &bought[k]
		c[avoidsBackoffs] = max(c[avoidsBackoffs], int64(n.tier))
		if n.tier == reservedTier {
			c[usesReserved] = -1
		} else if !slices.Contains(roles, n.role) {
			roles = append(roles, n.role)
			b.addCostOfRole(&c, bought[k:])
		}
	}
	return c
}

// addCostOfRole adds the cost of the billed nodes that have the role of the first one.
func (b *buyer) addCostOfRole(c *cost, bought []boughtNode) {
	first, r := &bought[0], bought[0].role
	var turn, sum int64
	percent, shared := int64(100), b.shared[r]
	for k := range bought {
		n := &bought[k]
		if n.role != r || n.tier == reservedTier {
			continue
		}
		turn, sum = max(turn, n.turn), sum+int64(n.price)
		c[heaviest] = max(c[heaviest], int64(b.weightForgone(r, n.choice)))
		if n.choice != first.choice {
			c[oneGroup] = 1
			if n.modelFor(r) != first.modelFor(r) || n.preference != first.preference {
				c[oneModel] = 1
			}
			if n.instanceType() != first.instanceType() {
				percent = mixedPercent
			}
		}
		if b.isLastChoice(&n.Offer, r.group, b.isElastic) {
			c[sparesFragile] = 1
		}
		if shared != nil && !slices.Contains(shared, n.instanceType()) {
			c[leavesRoom] = 1
		}
	}
	c[takesTurns] += turn
	c[listedNodes] += int64(first.preference)
	c[lowPrice] += sum * 100 / percent
	if r.request.MilliGPU > 0 {
		c[listedGPUs] += int64(first.preference)
	}
}
