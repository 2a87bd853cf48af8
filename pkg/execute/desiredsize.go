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

// sizeCorrector corrects the desired size of node groups whose instances have died or were interrupted. Otherwise the
// missing instances would count against the scaling limits, and the cloud would launch them when it has the capacity
// again, which may be hours later.
type sizeCorrector struct {
	*environment
	cloud *cloudAccess

	// mismatchSince records when the desired size of each node group began to differ from its number of instances.
	mismatchSince map[string]time.Time
}

// correctAll corrects each node group whose desired size has been wrong for mismatchTimeout.
func (c *sizeCorrector) correctAll(ctx context.Context) {
	buying := map[string]bool{} // Nodes are being launched in these groups.
	for _, r := range c.cache.OpenRequests() {
		for _, n := range r.Spec.Nodes {
			buying[n.NodeGroup] = true
		}
	}
	for _, observed := range c.cache.Groups() {
		g := c.cache.NodeGroup(observed.Name)
		if g == nil || g.AllowSharedASG || buying[g.Name] || observed.Updating || !hasMismatch(observed) {
			delete(c.mismatchSince, observed.Name)
			continue
		}
		since, known := c.mismatchSince[g.Name]
		if !known {
			c.mismatchSince[g.Name] = c.now()
			continue
		}
		if c.now().Sub(since) >= mismatchTimeout {
			delete(c.mismatchSince, g.Name) // If the correction fails, it is tried again after another mismatchTimeout.
			c.correct(ctx, g)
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

func (c *sizeCorrector) correct(ctx context.Context, g *v1alpha1.NodeGroup) {
	sizes, ok := c.cloud.providers[g.Provider].(cloud.SizeMatcher)
	if !ok {
		return
	}
	c.tasks.start("match the desired size of "+g.Name, func() {
		if err := sizes.MatchDesiredSize(ctx, state.GroupConfig(*g)); err != nil {
			if ctx.Err() == nil {
				c.log.Error(err, "Failed to correct the desired size of a node group; will retry", "nodeGroup", g.Name)
			}
			return
		}
		c.log.Info("Set the desired size of a node group to the number of its instances", "nodeGroup", g.Name)
		c.cloud.observe(ctx)
	})
}
