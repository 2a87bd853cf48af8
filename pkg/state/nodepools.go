package state

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// maxNodesPerMarket is the maxNodes of the node groups that ExpandNodePools creates. It is high, so that other limits
// apply first.
const maxNodesPerMarket = 1000

// ExpandNodePools returns a copy of a configuration in which each entry for a whole NodePool is replaced by ordinary
// node groups, one for each market that marketsOf returns for the entry. For example, the entry "gpu" becomes
// "gpu-g5-xlarge", "gpu-g5-xlarge-spot" and so on. The name is also replaced wherever a queue lists it.
//
// If the configuration already has a node group for a market, no second group is created. An entry without any market
// stays as it is, and its provider reports the reason.
func ExpandNodePools(config *v1alpha1.Config, marketsOf func(*v1alpha1.NodeGroup) ([]cloud.Market, error)) (*v1alpha1.Config, error) {
	out := config.DeepCopy()
	for _, entry := range config.NodeGroups {
		if !entry.IsWholeNodePool() {
			continue
		}
		markets, err := marketsOf(&entry)
		if err != nil {
			return nil, fmt.Errorf("node group %s: %w", entry.Name, err)
		}
		var names []string
		for _, m := range slices.SortedStableFunc(slices.Values(markets), byPricePerGPU) {
			if cmp.Or(entry.Karpenter.CapacityType, m.CapacityType) == m.CapacityType {
				names = append(names, addGroupFor(out, &entry, m))
			}
		}
		if len(names) > 0 {
			replaceEntry(out, entry.Name, names)
		}
	}
	return out, nil
}

// StandsFor reports whether an entry for a whole NodePool includes the nodes of a node group.
func StandsFor(entry, g *v1alpha1.NodeGroup) bool {
	if !entry.IsWholeNodePool() || g.Karpenter == nil {
		return false
	}
	narrowed := entry.DeepCopy()
	narrowed.InstanceType, narrowed.Karpenter.CapacityType = g.InstanceType, cmp.Or(entry.Karpenter.CapacityType, g.Karpenter.CapacityType)
	return narrowed.Overlaps(*g)
}

// byPricePerGPU sorts markets in the order that a queue prefers if it does not list node groups itself.
func byPricePerGPU(a, b cloud.Market) int {
	price := func(m cloud.Market) float64 {
		listed, _ := catalog.Lookup(m.InstanceType)
		return listed.PricePerHour / float64(max(1, listed.GPUs))
	}
	return cmp.Or(cmp.Compare(price(a), price(b)), cmp.Compare(a.CapacityType, b.CapacityType))
}

// addGroupFor adds the node group for one market of an entry, unless there is one already. It returns the name of the group.
func addGroupFor(config *v1alpha1.Config, entry *v1alpha1.NodeGroup, m cloud.Market) string {
	g := entry.DeepCopy()
	g.InstanceType, g.Karpenter.CapacityType, g.MaxNodes = m.InstanceType, m.CapacityType, new(int32(maxNodesPerMarket))
	if k := slices.IndexFunc(config.NodeGroups, g.Overlaps); k >= 0 {
		return config.NodeGroups[k].Name
	}
	name := entry.Name + "-" + strings.ReplaceAll(m.InstanceType, ".", "-")
	if m.CapacityType != v1alpha1.CapacityTypeOnDemand {
		name += "-" + m.CapacityType
	}
	g.Name = name
	for n := 2; slices.ContainsFunc(config.NodeGroups, func(other v1alpha1.NodeGroup) bool { return other.Name == g.Name }); n++ {
		g.Name = fmt.Sprint(name, "-", n)
	}
	config.NodeGroups = append(config.NodeGroups, *g)
	return g.Name
}

// replaceEntry removes an entry from the configuration. In each queue that lists the entry, it inserts the given node
// groups instead.
func replaceEntry(config *v1alpha1.Config, entry string, groups []string) {
	config.NodeGroups = slices.DeleteFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Name == entry })
	replace := func(s *v1alpha1.Scaling) {
		if s == nil || !slices.Contains(s.NodeGroups, entry) {
			return
		}
		// A node group that the queue lists explicitly keeps its position.
		added := slices.DeleteFunc(slices.Clone(groups), func(name string) bool { return slices.Contains(s.NodeGroups, name) })
		k := slices.Index(s.NodeGroups, entry)
		s.NodeGroups = slices.Replace(s.NodeGroups, k, k+1, added...)
		if len(added) > 0 { // The user has not put these groups in any order.
			s.TiedNodeGroups = append(s.TiedNodeGroups, added[1:]...)
		}
	}
	replace(config.Defaults.Scaling)
	for _, q := range config.Queues {
		replace(q.Scaling)
	}
}
