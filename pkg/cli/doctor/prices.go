package doctor

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// checkPrices reports a node group that takes its price from the catalog, although it is in a different region than the catalog's prices.
func (d *Doctor) checkPrices(ctx context.Context) ([]Finding, error) {
	zones := map[string]string{}
	pools, _ := d.poolGroups(ctx) // checkNodePools reports the error.
	for _, g := range pools {
		zones[g.Name] = cmp.Or(g.Zone, cmp.Or(g.Zones...))
	}
	for _, g := range d.Config.NodeGroups {
		place := cmp.Or(g.Zone, zones[g.Name], d.Config.AWS.Region, catalog.PriceRegion)
		if g.Provider != v1alpha1.ProviderAWS && g.HourlyPrice == nil && !strings.HasPrefix(place, catalog.PriceRegion) {
			return []Finding{{
				Severity: Info,
				Object:   "nodegroup/" + g.Name,
				Message: fmt.Sprintf("is in %s, but capmgr counts it and all other groups without hourlyPrice at the prices of %s. "+
					"Your bill may exceed the limits in dollars", place, catalog.PriceRegion),
				Remedy: "Leave a margin in these limits, or configure node groups with instanceType and hourlyPrice",
			}}, nil
		}
	}
	return nil, nil
}
