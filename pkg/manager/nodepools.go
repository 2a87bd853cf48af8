package manager

import (
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// ExpandNodePools returns the configuration with each entry for a whole NodePool expanded into the node groups that the
// NodePool allows in this cluster. See state.ExpandNodePools.
func ExpandNodePools(ctx context.Context, config *v1alpha1.Config, rc *rest.Config) (*v1alpha1.Config, error) {
	if !hasWholeNodePools(config) {
		return config, nil
	}
	provider, err := NewKarpenterProvider(rc)
	if err != nil {
		return nil, err
	}
	return state.ExpandNodePools(config, func(entry *v1alpha1.NodeGroup) ([]cloud.Market, error) {
		return provider.Markets(ctx, entry.Karpenter.NodePool, entry.Karpenter.CapacityType)
	})
}

func hasWholeNodePools(config *v1alpha1.Config) bool {
	return slices.ContainsFunc(config.NodeGroups, func(g v1alpha1.NodeGroup) bool { return g.IsWholeNodePool() })
}

// nodePoolInterval is the time between two checks for instance types that were added to a NodePool.
const nodePoolInterval = time.Minute

// watchNodePools checks periodically whether a NodePool now allows a node group that this replica does not have. If so, it
// returns an error, which ends the process. Node groups are fixed for the life of a process, so adding one takes a restart,
// just like a change to the configuration file.
func (r replica) watchNodePools(ctx context.Context, file *v1alpha1.Config) error {
	for clock.Sleep(ctx, nodePoolInterval); ctx.Err() == nil; clock.Sleep(ctx, nodePoolInterval) {
		now, err := ExpandNodePools(ctx, file, r.rc)
		if err != nil {
			continue // The cloud poll reads the same objects and reports the error.
		}
		for _, g := range now.NodeGroups {
			if g.Karpenter != nil && !g.IsWholeNodePool() && !slices.ContainsFunc(r.config.NodeGroups, g.Overlaps) {
				return fmt.Errorf("restarting to add node group %s, because NodePool %s now allows it", g.Name, g.Karpenter.NodePool)
			}
		}
	}
	return nil
}
