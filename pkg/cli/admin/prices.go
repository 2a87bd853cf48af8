package admin

import (
	"math"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// withListPrices returns a configuration that prices nodes outside the node groups as the manager does, so that a local plan
// comes to the same costs. Configured prices come first, and therefore take precedence.
func withListPrices(config *v1alpha1.Config) *v1alpha1.Config {
	config = new(*config)
	pricing := &config.Pricing
	pricing.Nodes = slices.Clone(pricing.Nodes)
	for _, t := range catalog.All() {
		pricing.Nodes = append(pricing.Nodes, v1alpha1.NodePrice{
			NodeSelector: map[string]string{corev1.LabelInstanceTypeStable: t.Name},
			HourlyPrice:  v1alpha1.Dollars(math.Round(t.PricePerHour * ptr.Deref(pricing.DiscountFactor, 1) * float64(v1alpha1.Dollar))),
		})
	}
	return config
}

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
