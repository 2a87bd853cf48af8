package execute

import (
	"context"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/state"
)

// mismatchTimeout is how long the desired size of a node group may differ from the number of its instances. The cloud
// replaces an instance within a few minutes if it has the capacity.
const mismatchTimeout = 5 * time.Minute

// matchDesiredSizes corrects the desired size of node groups whose instances died or were interrupted. Until then, the
// missing instances count against the scaling limits, and the cloud launches them when it has the capacity again, which
// may be hours later.
func (e *Executor) matchDesiredSizes(ctx context.Context) {
	if e.hasOrphanLaunch() {
		return
	}
	buying := map[string]bool{} // groups in which nodes are being launched
	for _, r := range e.Cache.OpenRequests() {
		for _, n := range r.Spec.Nodes {
			buying[n.NodeGroup] = true
		}
	}
	if e.mismatchSince == nil {
		e.mismatchSince = map[string]time.Time{}
	}
	for _, observed := range e.Cache.Groups() {
		g := e.Cache.NodeGroup(observed.Name)
		if g == nil || g.AllowSharedASG || buying[g.Name] || observed.Updating || !hasMismatch(observed) {
			delete(e.mismatchSince, observed.Name)
			continue
		}
		since, known := e.mismatchSince[g.Name]
		if !known {
			e.mismatchSince[g.Name] = e.Now()
			continue
		}
		if e.Now().Sub(since) >= mismatchTimeout {
			delete(e.mismatchSince, g.Name) // an attempt that fails is repeated after the same time
			e.matchDesiredSize(ctx, g)
		}
	}
}

func hasMismatch(g cloud.NodeGroup) bool {
	members := len(g.Instances)
	for _, i := range g.Instances {
		if i.Terminating {
			members--
		}
	}
	return g.Err == nil && max(members, g.Min) != g.Desired
}

func (e *Executor) matchDesiredSize(ctx context.Context, g *v1alpha1.NodeGroup) {
	sizes, ok := e.Providers[g.Provider].(cloud.SizeMatcher)
	if !ok {
		return
	}
	e.startUnlessRunning("match the desired size of "+g.Name, func() {
		if err := sizes.MatchDesiredSize(ctx, state.GroupConfig(*g)); err != nil {
			if ctx.Err() == nil {
				e.Log.Error(err, "Failed to correct the desired size of a node group; will retry", "nodeGroup", g.Name)
			}
			return
		}
		e.Log.Info("Set the desired size of a node group to the number of its instances", "nodeGroup", g.Name)
		e.observe(ctx)
	})
}
