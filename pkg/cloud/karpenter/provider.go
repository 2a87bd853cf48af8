// Package karpenter launches nodes through Karpenter. It creates one NodeClaim for each node, with the instance type, zone and
// capacity type that capmgr has chosen. Everything else about the node comes from a NodePool.
//
// The NodeClaims have the label of their NodePool, so Karpenter counts them against its limits and finds out when they have
// drifted. But Karpenter does not replace or remove them: they expire only in EKS Auto Mode, they have the annotation
// do-not-disrupt, and the NodePool does not own them.
//
// The provider keeps no state. The names of a launch's NodeClaims follow from its token, and the node group of a NodeClaim
// follows from its requirements.
//
// It therefore knows only what the NodeClaims say. An instance that is lost before its node registers counts as booting, and is
// charged, until the provision timeout. An instance is missing from the count for maxNewNodesPerHour if Karpenter launches it just
// as its NodeClaim is given up, or if it is lost before any manager has recorded the launch.
package karpenter

import (
	"context"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Client is the part of a Kubernetes client that the provider uses. It must not cache, because a NodeClaim that is missing
// from a list counts as refused.
type Client interface {
	client.Reader
	RESTMapper() meta.RESTMapper
	Create(ctx context.Context, o client.Object, options ...client.CreateOption) error
	Delete(ctx context.Context, o client.Object, options ...client.DeleteOption) error
}

// Provider implements cloud.Provider for node groups whose configuration has a cloud.PoolGroup.
type Provider struct {
	client Client
}

var _ cloud.Provider = (*Provider)(nil)

// New returns a provider for the cluster of a client.
func New(c Client) *Provider { return &Provider{client: c} }

// writeAll calls write for several items in parallel, and returns the first error. Karpenter combines equal NodeClaims into one
// request to EC2 only if they arrive together.
func writeAll[T any](items []T, write func(T) error) error {
	const maxParallelWrites = 16
	var writes errgroup.Group
	writes.SetLimit(maxParallelWrites)
	for _, item := range items {
		writes.Go(func() error { return guard.Run("write a NodeClaim", func() error { return write(item) }) })
	}
	return writes.Wait()
}
