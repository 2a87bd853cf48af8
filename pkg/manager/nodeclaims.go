package manager

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/pkg/cloud/karpenter"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// addNodeClaimReader tells the cache which of Karpenter's nodes have drifted, and how long their drains may take. It can poll slowly,
// because that period is known long before a drain begins.
func (r replica) addNodeClaimReader(cache *state.Cache) error {
	c, err := NewClient(r.rc)
	if err != nil {
		return err
	}
	read := func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		claims, err := karpenter.ReadNodeClaims(ctx, c)
		if err == nil {
			cache.SetNodeClaims(claims)
		}
		return err
	}
	return r.mgr.Add(everyReplica(func(ctx context.Context) error {
		for hasFailed := false; ctx.Err() == nil; clock.Sleep(ctx, autoscalerInterval) {
			err := guard.Run("read NodeClaims", func() error { return read(ctx) })
			if err != nil && !hasFailed && ctx.Err() == nil {
				r.mgr.GetLogger().Error(err, "Failed to read the NodeClaims; jobs may not be suspended before the deadline of a drain")
			}
			hasFailed = err != nil
		}
		return nil
	}))
}

// readNodeClaimsOnce is for commands. A user who may not list NodeClaims gets a plan without them.
func readNodeClaimsOnce(ctx context.Context, rc *rest.Config, cache *state.Cache) error {
	c, err := NewClient(rc)
	if err != nil {
		return err
	}
	claims, err := karpenter.ReadNodeClaims(ctx, c)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	cache.SetNodeClaims(claims)
	return nil
}
