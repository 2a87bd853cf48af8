package simulate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/state"
)

// GroupsOf returns the configured node groups, without instances. A group that also exists in the cluster snapshot, which may be nil, gets
// nodes like the ones there. For other groups, the instance type is looked up in types by the group's name. If it is not there, it is
// derived from the name of the node group or its Auto Scaling group, so that "g5-xlarge-a" gets g5.xlarge.
func GroupsOf(config *v1alpha1.Config, cluster *ClusterSnapshot, types map[string]string) (map[string]*Group, error) {
	for name := range types {
		if !slices.ContainsFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.Name == name }) {
			return nil, fmt.Errorf("node group %s, for which an instance type is given, is not in the configuration",
				name)
		}
	}
	groups := map[string]*Group{}
	for k := range config.NodeGroups {
		c := &config.NodeGroups[k]
		if g := cluster.group(c.Name); g != nil && g.Err == nil && types[c.Name] == "" {
			groups[c.Name] = groupOf(*g, nil)
			groups[c.Name].Instances = nil
			continue
		}
		g := &Group{Name: c.Name, InstanceType: c.InstanceType, Zone: c.Zone, Max: int(*c.MaxNodes)}
		switch described := state.GroupConfig(*c); {
		case described.External != nil:
			g.Shape, g.PricePerHour = described.External.Template, described.External.PricePerHour
		case described.Pool != nil && types[c.Name] == "":
			g.Shape, g.PricePerHour, g.CapacityType = described.Pool.Template, described.Pool.PricePerHour, described.Pool.CapacityType
		default:
			if err := g.setInstanceType(cmp.Or(types[c.Name], instanceTypeIn(c.Name), instanceTypeIn(described.CloudName))); err != nil {
				return nil, err
			}
		}
		if g.CapacityType == cloud.Reserved { // Only the cloud knows the reservation, so the group's maximum stands for its size.
			g.Reservations = []cloud.Reservation{{ID: "cr-" + c.Name, Zone: g.Zone, Available: g.Max}}
		}
		groups[c.Name] = g
	}
	return groups, nil
}

// setInstanceType sets the capacity and the price of the nodes from an instance type.
func (g *Group) setInstanceType(name string) error {
	t, known := catalog.Lookup(name)
	switch {
	case name == "":
		return fmt.Errorf("node group %s: its instance type is not known, "+
			"because neither its name nor that of its Auto Scaling group contains one, such as g5-xlarge", g.Name)
	case !known:
		return fmt.Errorf("node group %s: instance type %s is not known; the known families are %s",
			g.Name, name, strings.Join(catalog.Families(), ", "))
	}
	g.InstanceType, g.PricePerHour, g.Shape = name, t.PricePerHour, t.Template()
	return nil
}

// instanceTypeIn returns the longest instance type that appears in a name, written with a hyphen instead of the dot. It returns "" if there
// is none.
func instanceTypeIn(name string) (found string) {
	for _, t := range catalog.All() {
		if strings.Contains("-"+name+"-", "-"+strings.Replace(t.Name, ".", "-", 1)+"-") && len(t.Name) > len(found) {
			found = t.Name
		}
	}
	return found
}
