package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
)

const priceSetting = "pricing.karpenterNamespace"

// checkPrices reports that prices are assumed.
func (d *Doctor) checkPrices(ctx context.Context) ([]Finding, error) {
	switch {
	case d.Config.Pricing.KarpenterNamespace != "":
		return d.checkPublishedPrices(ctx)
	case d.pricesKarpenterNodes(ctx):
		return []Finding{d.adviseOnPrices(ctx)}, nil
	}
	return d.checkPriceRegion(), nil
}

// checkPublishedPrices asks the manager, because a NetworkPolicy may keep only it from Karpenter.
func (d *Doctor) checkPublishedPrices(ctx context.Context) ([]Finding, error) {
	problem, err := d.PriceProblem(ctx)
	if problem == "" {
		return nil, err
	}
	return []Finding{{
		Severity: Warning,
		Object:   priceSetting,
		Message:  "prices are assumed, because the manager cannot read them: " + problem,
		Remedy:   "Check the namespace, and that capmgr can reach Karpenter's metrics port: see docs/nodes/karpenter.md#prices",
	}}, nil
}

// pricesKarpenterNodes reports whether nodes of Karpenter get their prices from the catalog.
func (d *Doctor) pricesKarpenterNodes(ctx context.Context) bool {
	if d.observes || len(d.groupsOf(v1alpha1.ProviderUnschedulablePods)) > 0 {
		pools, _ := karpenter.ListGPUPools(ctx, d.API) // Without NodePools, there is no advice to give.
		return len(pools) > 0
	}
	return slices.ContainsFunc(d.groupsOf(v1alpha1.ProviderKarpenter), func(g *v1alpha1.NodeGroup) bool { return g.HourlyPrice == nil })
}

// adviseOnPrices warns only if the assumed prices are known to be wrong, and the real ones are available.
func (d *Doctor) adviseOnPrices(ctx context.Context) Finding {
	f := Finding{
		Severity: Info,
		Object:   priceSetting,
		Message:  "is not set, so prices are assumed to be those of on-demand instances in " + catalog.PriceRegion,
		Remedy:   "Set it if Karpenter runs in the cluster, or configure your prices: see docs/nodes/karpenter.md#prices",
	}
	namespace, _ := karpenter.FindNamespace(ctx, d.API) // The general advice serves a user who may not look.
	if namespace == "" {
		return f
	}
	f.Remedy = "Set it to " + namespace
	isMispriced := func(g observedGroup) bool {
		isElsewhere := !strings.HasPrefix(cmp.Or(g.Zone, cmp.Or(g.Zones...), catalog.PriceRegion), catalog.PriceRegion)
		return g.config.HourlyPrice == nil && (isElsewhere || g.CapacityType == v1alpha1.CapacityTypeSpot)
	}
	if pools, _ := d.poolGroups(ctx); slices.ContainsFunc(pools, isMispriced) { // checkNodePools reports the error.
		f.Severity = Warning
	}
	return f
}

// checkPriceRegion reports a node group that takes its price from the catalog, although it is in a different region than the catalog's prices.
func (d *Doctor) checkPriceRegion() []Finding {
	for _, g := range d.Config.NodeGroups {
		place := cmp.Or(g.Zone, d.Config.AWS.Region, catalog.PriceRegion)
		if g.Provider != v1alpha1.ProviderAWS && g.HourlyPrice == nil && !strings.HasPrefix(place, catalog.PriceRegion) {
			return []Finding{{
				Severity: Info,
				Object:   "nodegroup/" + g.Name,
				Message: fmt.Sprintf("is in %s, but capmgr counts it and all other groups without hourlyPrice at the prices of %s. "+
					"Your bill may exceed the limits in dollars", place, catalog.PriceRegion),
				Remedy: "Leave a margin in these limits, or configure node groups with instanceType and hourlyPrice",
			}}
		}
	}
	return nil
}
