package overview

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// consolidations has the time at which pods were last moved off a node to save money, by the name of the node. The node is terminated by
// a later plan, which only knows that it is idle.
type consolidations map[string]time.Time

// forgetUsedNodes forgets the nodes that are gone, and the nodes that still run work or run new work.
func (c consolidations) forgetUsedNodes(s *snapshot.Snapshot) {
	isWork := func(p *snapshot.Pod) bool { return !p.BelongsToNode && !p.Terminating }
	maps.DeleteFunc(c, func(name string, at time.Time) bool {
		n := s.Node(name)
		return n == nil || s.Now.Sub(at) > retryWindow && slices.ContainsFunc(n.Pods, isWork)
	})
}

// follow remembers the nodes that a step empties. It returns the step, with a longer reason if the step terminates such a node.
func (c consolidations) follow(s *snapshot.Snapshot, step plan.Step) plan.Step {
	switch step := step.(type) {
	case plan.Evict:
		// Pods are also moved for a preemptor, and to restart a gang that is below its minimum.
		g := s.Gang(step.Gang.GangID())
		if g == nil || !step.Relocates || step.Beneficiary.UID != "" || !g.BelowMinimumSince.IsZero() {
			break
		}
		for _, p := range g.Members {
			if slices.Contains(step.Pods, plan.RefOfPod(p)) {
				c[p.Node] = s.Now
			}
		}
	case plan.TerminateNode:
		if _, wasEmptied := c[step.Node]; wasEmptied && step.Cause == plan.NodeIdle {
			step.Reason = message.Format("%s, after capmgr moved its pods to other nodes to save money", step.Reason)
			return step
		}
	}
	return step
}
