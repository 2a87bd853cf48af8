package state

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Non-preemptible work has to stay within the quota of its queue. Workloads end up in the default queue without asking for it, and their
// PriorityClasses were chosen for kube-scheduler, where a value of 100 means nothing special. That queue has no quota until an administrator
// sets one, so such workloads would never start. Giving it a quota would let anybody evict the work of the teams.

// installedQueue is the queue that the chart creates.
const installedQueue = "default"

// borrowWithoutQuota makes a gang preemptible if only its priority makes it non-preemptible, and if it requests a resource for which its
// default queue has no quota at all.
func (b *gangBuilder) borrowWithoutQuota(g *snapshot.Gang) {
	isInDefaultQueue := g.Queue == installedQueue || g.Queue != "" && g.Queue == b.config.DefaultQueue
	if !isInDefaultQueue || g.HasPreemptibility || g.Priority < v1alpha1.NonPreemptiblePriority {
		return
	}
	quota := defaultQuota(b.snapshot.Queues, g.Queue)
	for d := range snapshot.NumDimensions {
		if quota.Of(d) == 0 && requestsAny(g, d) && !wasBoundWithinQuota(g, d) {
			g.NonPreemptible, g.LacksQuota = false, true
		}
	}
}

// defaultQuota returns the quota of a default queue. The manager may start before the chart has created the queue, so a missing one counts
// with the quota that it is going to get.
func defaultQuota(queues []*snapshot.Queue, name string) snapshot.ResourceLimit {
	if q := find(queues, name, queueName); q != nil {
		return q.Quota
	}
	return snapshot.ResourceLimit{MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited}
}

// changesDefaultQuota reports whether the gangs have to be converted again for a new list of queues.
func changesDefaultQuota(before, after []*snapshot.Queue, configured string) bool {
	return slices.ContainsFunc([]string{installedQueue, configured}, func(name string) bool {
		return defaultQuota(before, name) != defaultQuota(after, name)
	})
}

// requestsAny reports whether any pod that a gang has, or may get, requests a resource.
func requestsAny(g *snapshot.Gang, d snapshot.Dimension) bool {
	return slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return d.Of(grp.Request) > 0 }) ||
		slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return d.Of(p.Request) > 0 })
}

// wasBoundWithinQuota reports whether a running gang has got all that it uses of a resource as non-preemptible work of its queue. It then
// keeps its protection when the quota is removed, as it would in any other queue.
func wasBoundWithinQuota(g *snapshot.Gang, d snapshot.Dimension) (found bool) {
	for _, p := range g.Members {
		if p.Object.Spec.NodeName == "" || p.Terminating || d.Of(p.Request) == 0 {
			continue
		}
		rights := p.Object.Annotations[v1alpha1.RightsWhenBoundAnnotation]
		if !strings.HasPrefix(rights, g.Queue+",") || !strings.HasSuffix(rights, ","+v1alpha1.NonPreemptible) {
			return false
		}
		found = true
	}
	return found
}
