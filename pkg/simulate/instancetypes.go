package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
)

// instanceType is what a node of an EC2 instance type offers.
type instanceType struct {
	milliCPU  int64 // allocatable
	memoryMiB int64 // allocatable
	gpus      int64
	pods      int64
	price     float64 // on demand, in dollars per hour
}

// instanceTypes are those with NVIDIA GPUs. Allocatable capacity and prices are those of us-east-1 on 2026-07-20 in
// karpenter-provider-aws, which generates them from the data of AWS.
var instanceTypes = map[string]instanceType{
	"g4dn.xlarge":   {3920, 14481, 1, 29, 0.526},
	"g4dn.2xlarge":  {7910, 29636, 1, 29, 0.752},
	"g4dn.4xlarge":  {15890, 59946, 1, 29, 1.204},
	"g4dn.8xlarge":  {31850, 120248, 1, 58, 2.176},
	"g4dn.12xlarge": {47810, 178933, 4, 234, 3.912},
	"g4dn.16xlarge": {63770, 241490, 1, 58, 4.352},
	"g5.xlarge":     {3920, 14162, 1, 58, 1.006},
	"g5.2xlarge":    {7910, 29317, 1, 58, 1.212},
	"g5.4xlarge":    {15890, 57691, 1, 234, 1.624},
	"g5.8xlarge":    {31850, 118312, 1, 234, 2.448},
	"g5.12xlarge":   {47810, 173400, 4, 737, 5.672},
	"g5.16xlarge":   {63770, 239554, 1, 234, 4.096},
	"g5.24xlarge":   {95690, 355262, 4, 737, 8.144},
	"g5.48xlarge":   {191450, 723299, 8, 345, 16.288},
	"g6.xlarge":     {3920, 14162, 1, 58, 0.8048},
	"g6.2xlarge":    {7910, 29317, 1, 58, 0.9776},
	"g6.4xlarge":    {15890, 57691, 1, 234, 1.3232},
	"g6.8xlarge":    {31850, 118312, 1, 234, 2.0144},
	"g6.12xlarge":   {47810, 178933, 4, 234, 4.6016},
	"g6.16xlarge":   {63770, 234021, 1, 737, 3.3968},
	"g6.24xlarge":   {95690, 355262, 4, 737, 6.6752},
	"g6.48xlarge":   {191450, 718987, 8, 737, 13.3504},
	"g6e.xlarge":    {3920, 29317, 1, 58, 1.861},
	"g6e.2xlarge":   {7910, 59627, 1, 58, 2.24208},
	"g6e.4xlarge":   {15890, 118312, 1, 234, 3.00424},
	"g6e.8xlarge":   {31850, 239554, 1, 234, 4.52856},
	"g6e.12xlarge":  {47810, 360157, 4, 292, 10.49264},
	"g6e.16xlarge":  {63770, 476504, 1, 737, 7.57719},
	"g6e.24xlarge":  {95690, 721682, 4, 492, 15.06559},
	"g6e.48xlarge":  {191450, 1449132, 8, 492, 30.13118},
	"p4d.24xlarge":  {95690, 1082712, 8, 737, 21.957642},
	"p4de.24xlarge": {95690, 1082712, 8, 737, 27.44705},
	"p5.4xlarge":    {15890, 240830, 1, 118, 6.88},
	"p5.48xlarge":   {191450, 1938410, 8, 100, 55.04},
}

// GroupsOf returns the configured node groups without instances. Their nodes are like those of a cluster, which may be
// nil. For other node groups, the instance type is in types, by the name of the node group, or else in the name of the
// node group or the Auto Scaling group: "g5-xlarge-a" has g5.xlarge.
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
		if external := state.GroupConfig(*c).External; external != nil {
			g.Shape = external.Template
		} else if err := g.setInstanceType(
			cmp.Or(types[c.Name], instanceTypeIn(c.Name), instanceTypeIn(c.AWS.AutoScalingGroup))); err != nil {
			return nil, err
		}
		groups[c.Name] = g
	}
	return groups, nil
}

// setInstanceType sets capacity and price of the nodes.
func (g *Group) setInstanceType(name string) error {
	t, known := instanceTypes[name]
	switch {
	case name == "":
		return fmt.Errorf("node group %s: its instance type is not known, "+
			"because neither its name nor that of its Auto Scaling group contains one, such as g5-xlarge", g.Name)
	case !known:
		return fmt.Errorf("node group %s: instance type %s is not known; known are %s",
			g.Name, name, strings.Join(slices.Sorted(maps.Keys(instanceTypes)), ", "))
	}
	g.InstanceType, g.PricePerHour = name, t.price
	g.Shape = cloud.NodeTemplate{MilliCPU: t.milliCPU, Memory: t.memoryMiB << 20, GPUs: t.gpus, Pods: t.pods}
	return nil
}

// instanceTypeIn returns the longest instance type that a name contains, with a hyphen instead of the dot; "" if it
// contains none.
func instanceTypeIn(name string) (found string) {
	for t := range instanceTypes {
		if strings.Contains("-"+name+"-", "-"+strings.Replace(t, ".", "-", 1)+"-") && len(t) > len(found) {
			found = t
		}
	}
	return found
}
