package scaling

import (
	"cmp"
	"slices"
)

// pool is a node group in one zone. Launches succeed or fail for each pool separately.
type pool struct{ group, zone string }

func (o *Offer) pool() pool { return pool{o.Group.Name, o.Group.Zone} }

// AwaitingProbe returns the purchases of a decision that have to be postponed. After the cloud has refused a launch, only the smallest
// purchase goes ahead, as a probe that shows whether the cloud still refuses. Otherwise, every waiting gang would create a CapacityRequest
// each time that a back-off ends.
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

// refusedPools returns the pools that the purchase uses and whose last launch has failed.
func (p *Purchase) refusedPools() (pools []pool) {
	for _, o := range p.Offers {
		if p.countOf(o) > 0 && o.Group.IsProbed() {
			pools = append(pools, o.pool())
		}
	}
	return pools
}
