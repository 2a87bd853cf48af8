package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file translates the configuration of a node group. The rest of state, scaling and execute depends on the traits
// of a provider, never on its name.

// GroupConfig returns what a provider needs to know of a configured group.
func GroupConfig(g v1alpha1.NodeGroup) cloud.GroupConfig {
	c := cloud.GroupConfig{
		Name:            g.Name,
		Zone:            g.Zone,
		AllowShared:     g.AllowSharedASG,
		PriceConfigured: g.HourlyPrice != nil,
	}
	if g.AWS != nil {
		c.CloudName = g.AWS.AutoScalingGroup
	}
	if k := g.Karpenter; k != nil {
		listed, _ := catalog.Lookup(g.InstanceType)
		c.Pool = &cloud.PoolGroup{
			Market:       cloud.Market{InstanceType: g.InstanceType, CapacityType: cmp.Or(k.CapacityType, v1alpha1.CapacityTypeOnDemand)},
			NodePool:     k.NodePool,
			Template:     configuredTemplate(g, listed),
			PricePerHour: listed.PricePerHour,
		}
	}
	if g.External() {
		listed, _ := catalog.Lookup(g.InstanceType)
		c.External = &cloud.ExternalGroup{
			Selector:     g.NodeSelector(),
			InstanceType: g.InstanceType,
			Zone:         g.Zone,
			Template:     configuredTemplate(g, listed),
			PricePerHour: listed.PricePerHour,
		}
		if p := g.ProvisioningRequest; p != nil {
			c.External.Class, c.External.Parameters = p.ClassName, p.Parameters
		}
	}
	return c
}

// configuredTemplate returns a node with the configured capacity, or else with the capacity that the catalog lists.
func configuredTemplate(g v1alpha1.NodeGroup, listed catalog.InstanceType) cloud.NodeTemplate {
	t := listed.Template()
	if c := g.Capacity; c != nil {
		t = cloud.NodeTemplate{MilliCPU: c.CPU.MilliValue(), Memory: c.Memory.Value(), GPUs: c.GPUs, Pods: c.Pods}
	}
	t.Labels = g.NodeSelector()
	return t
}

// karpenterRefusalMemory covers the three minutes for which Karpenter's AWS provider remembers a refusal, the ten seconds between the
// sweeps of that memory, and the rounding of stored times.
const karpenterRefusalMemory = 3*time.Minute + 11*time.Second

var providerTraits = map[v1alpha1.Provider]snapshot.ProviderTraits{
	v1alpha1.ProviderKarpenter:           {DeletesNodesFirst: true, EquipsForPods: true, RefusalMemory: karpenterRefusalMemory},
	v1alpha1.ProviderProvisioningRequest: {HidesInstances: true, RemovesNodes: true, NeedsPods: true},
	v1alpha1.ProviderUnschedulablePods: {
		HidesInstances: true,
		RemovesNodes:   true,
		NeedsPods:      true,
		WatchesPods:    true,
	},
}

// takesPublishedPrice reports whether a group, which may be nil, would otherwise get its price from the catalog.
func takesPublishedPrice(g *v1alpha1.NodeGroup) bool {
	return g != nil && g.HourlyPrice == nil && g.Provider != v1alpha1.ProviderAWS
}

// Traits returns the traits of the provider of a node group.
func (c *settings) Traits(group string) (traits snapshot.ProviderTraits) {
	if g := c.NodeGroup(group); g != nil {
		traits = providerTraits[g.Provider]
	}
	return traits
}

// UsesUnschedulablePods reports whether any provider adds nodes for unschedulable pods.
func (c *settings) UsesUnschedulablePods() bool {
	watches := func(g v1alpha1.NodeGroup) bool { return providerTraits[g.Provider].WatchesPods }
	return slices.ContainsFunc(c.config.NodeGroups, watches)
}

// ProtectsGangs reports whether the cluster may run an autoscaler, from whose consolidation running gangs need protection.
func (c *autoscalerCache) ProtectsGangs() bool {
	return c.Autoscaler() != "" || slices.ContainsFunc(c.config.NodeGroups, func(g v1alpha1.NodeGroup) bool {
		return g.Provider == v1alpha1.ProviderUnschedulablePods || g.Provider == v1alpha1.ProviderKarpenter
	})
}
