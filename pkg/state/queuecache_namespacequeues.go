package state

import (
	"cmp"
	"slices"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// updateClaims must be called after a queue has changed. Either version may be nil.
func (c *queueCache) updateClaims(before, after *queuev2.Queue) {
	if !slices.Equal(lint.ClaimedNamespaces(before), lint.ClaimedNamespaces(after)) {
		c.claimants, c.stale.all = lint.Claimants(c.byName), true
		c.ray.markRayJobs()
	}
}

// QueueFor returns the queue of a workload in a namespace, given the queue that its labels name, if any. It returns "" if there is none.
func (c *queueCache) QueueFor(namespace, named string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.queueFor(namespace, named)
}

// queueFor takes a label that names the cluster's default queue to mean the default queue of the namespace. Refusing that label would keep
// a running service from replacing its pods.
func (c *queueCache) queueFor(namespace, named string) string {
	claimants := c.claimants[namespace]
	asksForDefault := named == "" || named == installedQueue || named == c.config.DefaultQueue
	switch {
	case len(claimants) == 0 || !asksForDefault || slices.Contains(claimants, named):
		return cmp.Or(named, c.config.DefaultQueue)
	case len(claimants) > 1:
		return ""
	}
	return claimants[0]
}

// hasDefault reports whether capmgr is responsible for the workloads of a namespace that have no queue label.
func (c *queueCache) hasDefault(namespace string) bool {
	return c.config.DefaultQueue != "" || len(c.claimants[namespace]) > 0
}
