package admin

import (
	"slices"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// addSkippedPrices gives the list price to the node groups whose price the cloud was not asked for, because the snapshot's
// configuration has one. Another configuration without hourlyPrice would otherwise get their nodes for free.
func addSkippedPrices(s *simulate.ClusterSnapshot) {
	for k := range s.NodeGroups {
		g := &s.NodeGroups[k]
		hasPrice := func(c v1alpha1.NodeGroup) bool { return c.Name == g.Name && c.HourlyPrice != nil }
		if g.PricePerHour == 0 && slices.ContainsFunc(s.Config.NodeGroups, hasPrice) {
			listed, _ := catalog.Lookup(g.InstanceType)
			g.PricePerHour = listed.PricePerHour
		}
	}
}
