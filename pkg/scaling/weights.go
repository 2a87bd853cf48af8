package scaling

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// The weight of a NodePool says which hardware an administrator prefers, for example because a Savings Plan covers it. It does not say
// whether a workload survives an interruption. Weights therefore order Spot and on-demand offers separately, and the best offers of the two
// kinds then compete as if there were no weights.

// contest identifies the offers whose weights are compared for a role. A GPU NodePool does not outweigh a CPU node for a Ray head.
type contest struct {
	role            role
	isSpot, hasGPUs bool
}

func contestOf(r role, o *Offer) contest {
	return contest{role: r, isSpot: isSpot(*o), hasGPUs: o.Template != nil && o.Template.Allocatable.MilliGPU > 0}
}

// findHeaviest records the highest weights from which some equal pods can get their nodes. It passes over sold-out and full offers.
func (b *buyer) findHeaviest(pods []*snapshot.Pod, s *placement.Search) {
	for k := range b.choices {
		c := &b.choices[k]
		key, isOnSale := contestOf(roleOf(pods[0]), &c.Offer), c.tier == regularTier && c.Unavailable == Available && c.turn == 0
		if c.weight <= b.heaviest[key] || !isOnSale {
			continue
		}
		suits, _ := b.mayServe(pods, c.Offer, s, &Unavailable{}) // An error is reported when the choice has its turn.
		if suits && b.Limits.Refusal(b.queues, c.Group, max(1, leastNodes(b.missing(key.role), c.Offer))) == nil {
			if b.heaviest == nil {
				b.heaviest = map[contest]int{}
			}
			b.heaviest[key] = c.weight
		}
	}
}

// weightForgone returns how much lighter a choice is than the heaviest of its kind.
func (b *buyer) weightForgone(r role, c *choice) int {
	if b.heaviest == nil {
		return 0
	}
	return max(0, b.heaviest[contestOf(r, &c.Offer)]-c.weight)
}

// isLighter reports whether the queue prefers another node group because of its weight.
func (p *Purchase) isLighter(g, than *snapshot.NodeGroup) bool {
	return !p.hasList && g.Weight < than.Weight
}

// heaviestFirst sorts the billed offers of each kind by their weight, within the positions that this kind has.
func heaviestFirst(offers []Offer) []Offer {
	offers = slices.Clone(offers)
	for _, isOfKind := range []func(Offer) bool{isSpot, isOnDemand} {
		var positions []int
		var sorted []Offer
		for k, o := range offers {
			if isOfKind(o) && o.reserved == nil {
				positions, sorted = append(positions, k), append(sorted, o)
			}
		}
		slices.SortStableFunc(sorted, func(a, b Offer) int { return cmp.Compare(b.weight, a.weight) })
		for k, position := range positions {
			offers[position] = sorted[k]
		}
	}
	return offers
}
