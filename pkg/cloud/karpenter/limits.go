package karpenter

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// resourceNodes is the name under which a NodePool limits the number of its nodes.
const resourceNodes corev1.ResourceName = "nodes"

// limits returns how much of the NodePool's limits is left for capmgr's node groups. Karpenter checks these limits only
// when it creates a NodeClaim itself, so capmgr has to enforce them for its own NodeClaims.
func (p *observedPool) limits(g *cloud.PoolGroup) (limits []cloud.Limit) {
	size := sizeOf(g.InstanceType, g.Template)
	for _, name := range slices.Sorted(maps.Keys(p.Spec.Limits)) {
		if size[name] == 0 {
			continue
		}
		left := amount(name, p.Spec.Limits[name])
		for _, c := range p.others {
			left -= c.uses(name)
		}
		limits = append(limits, cloud.Limit{
			Name:    fmt.Sprintf("limits.%s of NodePool %s", name, p.Name),
			Max:     max(0, left),
			PerNode: size[name],
		})
	}
	return limits
}

// uses returns how much of a resource a NodeClaim counts against the limits of its NodePool.
func (c *nodeClaim) uses(name corev1.ResourceName) int64 {
	if c.isDeleted() && !c.isDraining() {
		return 0
	}
	if capacity, known := c.Status.Capacity[name]; known {
		return amount(name, capacity)
	}
	return sizeOf(cmp.Or(c.Labels[corev1.LabelInstanceTypeStable], c.market().InstanceType), cloud.NodeTemplate{})[name]
}

// sizeOf returns the capacity of an instance type in the units of amount. For an instance type that the catalog lacks, only the
// allocatable resources of its template are known.
func sizeOf(instanceType string, t cloud.NodeTemplate) map[corev1.ResourceName]int64 {
	if listed, known := catalog.Lookup(instanceType); known {
		t.MilliCPU, t.Memory, t.GPUs = listed.VCPUs*1000, listed.Memory, listed.GPUs
	}
	return map[corev1.ResourceName]int64{
		resourceNodes: 1, corev1.ResourceCPU: t.MilliCPU, corev1.ResourceMemory: t.Memory, v1alpha1.GPUResource: t.GPUs,
	}
}

// amount converts CPU to thousandths of a core, and other resources to whole units.
func amount(name corev1.ResourceName, q resource.Quantity) int64 {
	if name == corev1.ResourceCPU {
		return q.MilliValue()
	}
	return q.Value()
}
