package scaling

import (
	"cmp"
	"slices"
)

// pool is where nodes are launched.
type pool struct{ group, zone string }

func (o *Offer) pool() pool { return pool{o.Group.Name, o.Group.Zone} }

// AwaitingProbe returns those of a decision's purchases that are not made yet. After the cloud has refused a launch,
// the smallest purchase finds out for all whether it still does. Otherwise, each waiting gang would make a
// CapacityRequest whenever a back-off ends.
func (m *Market) AwaitingProbe(purchases []*Purchase) map[*Purchase]bool {
	if len(purchases) == 0 {
		return nil
	}
	probed, awaiting := map[pool]bool{}, map[*Purchase]bool{}
	for _, r := range m.Snapshot.CapacityRequests {
		for _, part := range r.Nodes {
			if r.Launched.IsZero() {
				probed[pool{part.Group, part.Zone}] = true
			}
		}
	}
	smallestFirst := func(a, b *Purchase) int { return cmp.Compare(a.count(), b.count()) }
	for _, p := range slices.SortedStableFunc(slices.Values(purchases), smallestFirst) {
		pools := p.refusedPools()
		if slices.ContainsFunc(pools, func(k pool) bool { return probed[k] }) {
			awaiting[p] = true
			continue
		}
		for _, k := range pools {
			probed[k] = true
		}
	}
	return awaiting
}

// refusedPools returns the pools of the purchase whose last launch has failed. Autoscalers are not probed, because they
// take minutes to answer.
func (p *Purchase) refusedPools() (pools []pool) {
	for _, o := range p.Offers {
		if p.countOf(o) > 0 && len(o.Group.LaunchFailures) > 0 && !o.Group.HidesInstances {
			pools = append(pools, o.pool())
		}
	}
	return pools
}
