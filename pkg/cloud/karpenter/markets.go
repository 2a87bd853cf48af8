package karpenter

import (
	"context"
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// Markets returns the combinations of instance type and capacity type for which a NodePool needs node groups. These are
// the catalog entries and reservations that the NodePool allows, plus the markets of the nodes that capmgr launched earlier and still
// has to terminate. A NodePool that does not exist allows no market.
//
// capacityType comes from the configuration, and may be empty. In that case, Spot instances are included only if the
// NodePool has a requirement on the capacity type. Nobody should get Spot instances by accident, because an
// interruption stops a whole gang.
func (p *Provider) Markets(ctx context.Context, name, capacityType string) ([]cloud.Market, error) {
	b, err := p.readBlueprint(ctx, name)
	if err != nil {
		return nil, err
	}
	var markets []cloud.Market
	if b.defect != defectMissing {
		markets = append(b.markets(capacityType), b.reservedMarkets()...)
	}
	claims, err := p.listClaims(ctx, launchedIn(name))
	if err != nil {
		return nil, err
	}
	for _, c := range claims {
		if !slices.Contains(markets, c.market()) {
			markets = append(markets, c.market())
		}
	}
	return markets, nil
}

func (p *nodePool) markets(wanted string) (markets []cloud.Market) {
	// Since Karpenter 1.16, a NodePool can rule out all instance types with NVIDIA GPUs by this label.
	if !p.Spec.Template.Spec.Requirements.allow(map[string]string{"nvidia.com/gpu.present": "true"}) {
		return nil
	}
	capacityTypes := []string{v1alpha1.CapacityTypeOnDemand}
	if wanted == v1alpha1.CapacityTypeSpot || p.requirements().restrict(capacityTypeLabel) {
		capacityTypes = append(capacityTypes, v1alpha1.CapacityTypeSpot)
	}
	for _, t := range catalog.All() {
		for _, capacityType := range capacityTypes {
			// Without a price, an instance type would look like the cheapest one.
			if m := (cloud.Market{InstanceType: t.Name, CapacityType: capacityType}); t.PricePerHour > 0 && p.allows(m) {
				markets = append(markets, m)
			}
		}
	}
	return markets
}
