package simulate

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/state"
)

// assumedFamily is the instance family of a NodePool about which nothing is known.
const assumedFamily = "g5"

// ExpandNodePools replaces the entries for whole NodePools by node groups, although it cannot read the NodePools.
//
// types may have the instance types or families of an entry, joined by "+", and ExpandNodePools removes them from the map. Any
// other entry gets the markets that its NodePool has in cluster, which may be nil, or else the assumedFamily.
func ExpandNodePools(config *v1alpha1.Config, cluster *ClusterSnapshot, types map[string]string) (*v1alpha1.Config, error) {
	return state.ExpandNodePools(config, func(entry *v1alpha1.NodeGroup) ([]cloud.Market, error) {
		given := types[entry.Name]
		delete(types, entry.Name)
		markets := cluster.marketsOf(entry.Karpenter.NodePool)
		if given == "" && len(markets) > 0 {
			return markets, nil
		}
		return marketsNamed(cmp.Or(given, assumedFamily), cmp.Or(entry.Karpenter.CapacityType, v1alpha1.CapacityTypeOnDemand))
	})
}

// marketsOf returns the markets of the node groups that a NodePool has in the snapshot.
func (s *ClusterSnapshot) marketsOf(nodePool string) (markets []cloud.Market) {
	if s == nil || s.Config == nil {
		return nil
	}
	for _, g := range s.Config.NodeGroups {
		if pool := state.GroupConfig(g).Pool; pool != nil && pool.NodePool == nodePool && !g.IsWholeNodePool() {
			markets = append(markets, pool.Market)
		}
	}
	return markets
}

// marketsNamed returns the markets of instance types or families that are joined by "+".
func marketsNamed(names, capacityType string) (markets []cloud.Market, _ error) {
	for _, name := range strings.Split(names, "+") {
		before := len(markets)
		for _, t := range catalog.All() {
			if t.Name != name && catalog.Family(t.Name) != name {
				continue
			}
			if t.PricePerHour == 0 {
				return nil, fmt.Errorf("the price of %s is unknown; add a node group with instanceType and hourlyPrice for it", t.Name)
			}
			markets = append(markets, cloud.Market{InstanceType: t.Name, CapacityType: capacityType})
		}
		if len(markets) == before {
			return nil, fmt.Errorf("%s is not a known instance type or family; the families are %s", name, strings.Join(catalog.Families(), ", "))
		}
	}
	return markets, nil
}
