package karpenter

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// efas returns how many Elastic Fabric Adapters an instance can get. The network interfaces of a node class replace the default.
func (c *nodeClass) efas(instanceType string) (count int64, known bool) {
	if c.Spec.NetworkInterfaces == nil {
		listed, known := catalog.Lookup(instanceType)
		return listed.EFAs, known
	}
	for _, i := range c.Spec.NetworkInterfaces {
		if i.InterfaceType == "efa-only" {
			count++
		}
	}
	return count, true
}

// requests returns the resources that the NodeClaims of a launch ask for.
//
// Only the request for an EFA changes the instance, which then gets all of its adapters. Any other request could only do harm: Karpenter
// refuses a NodeClaim with a resource that it does not know, and never initializes a node that lacks a requested one.
func (c *nodeClass) requests(r cloud.LaunchRequest) corev1.ResourceList {
	count, known := c.efas(r.Group.Pool.InstanceType)
	mayHaveEFA := count > 0 || !known
	if !mayHaveEFA || !slices.Contains(r.Needs.Resources, catalog.EFAResource) {
		return nil
	}
	return corev1.ResourceList{catalog.EFAResource: *resource.NewQuantity(1, resource.DecimalSI)}
}
