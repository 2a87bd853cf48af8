package karpenter

import (
	"context"
	"slices"

	"github.com/capmgr/capmgr/pkg/cloud"
)

// Terminate deletes the NodeClaims of instances. Karpenter then deletes their nodes, and terminates the instances.
//
// The name of a NodeClaim serves as an instance ID only until the instance is launched, and is not accepted afterwards.
// A caller that still uses the name does not know the node, so it cannot have checked that the node is empty.
func (p *Provider) Terminate(ctx context.Context, g cloud.GroupConfig, instances []string) error {
	claims, err := p.listClaims(ctx, launchedIn(g.Pool.NodePool))
	if err != nil {
		return err
	}
	return p.deleteClaims(ctx, claims, func(c *nodeClaim) bool { return !c.isDeleted() && slices.Contains(instances, c.instanceID()) })
}

// deleteClaims deletes the selected NodeClaims.
func (p *Provider) deleteClaims(ctx context.Context, claims []nodeClaim, selects func(*nodeClaim) bool) error {
	selected := slices.DeleteFunc(slices.Clone(claims), func(c nodeClaim) bool { return !selects(&c) })
	return writeAll(selected, func(c nodeClaim) error { return p.deleteClaim(ctx, &c) })
}
