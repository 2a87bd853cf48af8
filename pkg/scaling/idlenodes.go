package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// IdleNodesToTerminate returns the instances to terminate, and when the next one is due (zero: never by time alone).
// inUse reports whether the decision uses a node, by node name or instance ID.
//
// A node is terminated when it has been idle for its group's scaleDownAfterIdle. An instance that is not a usable node
// is not terminated before the provision timeout, and one that the cloud will interrupt at once. The group keeps its
// minimum of nodes that can be used: others do not count for it, and are replaced. Nodes of other autoscalers are
// theirs to terminate. None is terminated while the cloud updates its group: it launches new nodes, waits until they
// are ready, and only then drains the old ones.
func IdleNodesToTerminate(s *snapshot.Snapshot, inUse func(name string) bool) (steps []plan.Step, next time.Time) {
	notWorking := map[string]bool{} // the few, so that the node of each instance need not be looked up
	for _, n := range s.Nodes {
		if !n.Usable || !n.IdleSince.IsZero() || n.Interruption != "" || n.DriverError != "" {
			notWorking[n.Name] = true
		}
	}
	for _, g := range s.NodeGroups {
		if !MayShrink(g) {
			continue
		}
		candidates, removable := candidatesOf(s, g, notWorking)
		for _, i := range candidates {
			broken := isBroken(s, g, i)
			if removable <= 0 && !broken || i.IsGoing() || isRequested(s, i.ID) ||
				inUse(i.ID) || i.Node != "" && inUse(i.Node) {
				continue
			}
			cause, due := removalOf(s, g, i)
			if s.Now.Before(due) || due.IsZero() {
				next = earliest(next, due)
				continue
			}
			n := s.Node(i.Node)
			steps = append(steps, plan.TerminateNode{
				Group:       g.Name,
				Instance:    i.ID,
				Node:        i.Node,
				Cause:       cause,
				Interrupted: n != nil && n.Interruption != "",
				Unusable:    n != nil && !n.Usable,
			})
			if !broken {
				removable--
			}
		}
	}
	return steps, next
}

// MayShrink reports whether capmgr may terminate nodes of a group now.
func MayShrink(g *snapshot.NodeGroup) bool {
	return g.ObservationError == "" && !g.RemovesNodes && !g.Updating
}

// candidatesOf returns the instances of a group that run no work, and how many instances it has above its minimum.
func candidatesOf(
	s *snapshot.Snapshot, g *snapshot.NodeGroup, notWorking map[string]bool,
) (candidates []snapshot.Instance, removable int) {
	for _, i := range g.Instances {
		works := i.Node != "" && !notWorking[i.Node]
		if !works {
			candidates = append(candidates, i)
		}
		if !i.IsGoing() && (works || !isBroken(s, g, i)) {
			removable++
		}
	}
	return candidates, removable - g.Min
}

// isBroken reports whether an instance will not become a usable node any more.
func isBroken(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) bool {
	n := s.Node(i.Node)
	return n != nil && (n.Interruption != "" || DriverFailed(n, s.Now)) ||
		(n == nil || !n.Usable && !n.Cordoned && !n.Draining) && isOverdue(s, g, i)
}

// OrphanTimeout is how long an instance whose purchase is gone may take to register as a node. No gang waits for it,
// but it is paid for, and most boots are faster.
const OrphanTimeout = 5 * time.Minute

// removalOf returns why an instance is terminated, and when; zero: not as things are.
func removalOf(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) (cause plan.Cause, due time.Time) {
	n := s.Node(i.Node)
	if n != nil {
		defer n.BlamePanic()
	}
	timeout := i.Launched.Add(g.ProvisionTimeout + time.Second)
	switch {
	case n == nil && i.Launched.IsZero():
		return 0, time.Time{}
	case n == nil && i.OrphanOf != "" && OrphanTimeout < g.ProvisionTimeout:
		return plan.NodeOrphaned, i.Launched.Add(OrphanTimeout)
	case n == nil:
		return plan.NodeNotRegistered, timeout
	case !isRemovable(n):
		return 0, time.Time{}
	case n.Interruption == snapshot.UnhealthyGPUs:
		return plan.GPUsUnhealthy, s.Now
	case DriverFailed(n, s.Now):
		return plan.DriverFailed, s.Now
	case n.Interruption != "": // the cloud would replace it, because the desired size stays
		return plan.InstanceInterrupted, s.Now
	case !n.Usable && !n.Cordoned && !n.Draining: // it boots, or is not ready for a short time
		if i.Launched.IsZero() {
			return 0, time.Time{}
		}
		return plan.NodeUnusable, latest(timeout, n.IdleSince.Add(min(g.ScaleDownAfterIdle, g.ProvisionTimeout)))
	case n.IdleSince.IsZero(), i.Reserved && !n.Cordoned: // a reserved instance is billed anyway
		return 0, time.Time{}
	}
	return plan.NodeIdle, n.IdleSince.Add(g.ScaleDownAfterIdle)
}

// isRemovable reports whether neither a node nor one of its pods keeps it from being terminated.
func isRemovable(n *snapshot.Node) bool {
	blocks := func(p *snapshot.Pod) bool { return !p.BelongsToNode || p.BlocksNodeRemoval != "" }
	return n.RemovalBlocked == "" && !slices.ContainsFunc(n.Pods, blocks)
}
