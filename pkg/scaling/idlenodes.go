package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// IdleNodesToTerminate returns the steps that terminate idle and broken instances. It also returns when the next termination is due, or
// zero if none will become due by itself. inUse reports whether the decision uses a node, given its name or instance ID. notable may
// leave out the nodes that just work.
//
// A node is terminated when it has been idle for its group's scaleDownAfterIdle. An instance that never became a usable node is terminated
// after the provision timeout. An empty node that the cloud is about to interrupt is terminated at once.
//
// Each group keeps its minimum number of nodes. Broken nodes do not count towards that minimum, so they are terminated and replaced.
//
// Nodes that belong to another autoscaler are left for it to terminate. No node is terminated while the cloud updates its group, because
// the cloud launches new nodes, waits until they are ready, and only then drains the old ones.
func IdleNodesToTerminate(s *snapshot.Snapshot, notable []*snapshot.Node, inUse func(name string) bool) (steps []plan.Step, next time.Time) {
	notWorking, hung := nodesWithoutWork(notable), FindHungNodes(s, notable)
	for _, g := range s.NodeGroups {
		if !MayShrink(g) {
			continue
		}
		candidates, removable := candidatesOf(s, g, notWorking)
		for _, i := range candidates {
			n := s.Node(i.Node)
			hungUntil := hung.TerminationOf(n)
			broken := isBroken(s, g, i) || !hungUntil.IsZero()
			if i.IsGoing() || isRequested(s, i.ID) {
				continue
			}
			if isInUse(i, inUse) {
				next = times.Earliest(next, bootsUntil(s, g, i))
				continue
			}
			if removable <= 0 && !broken {
				continue
			}
			cause, due := removalOf(s, g, i)
			if !hungUntil.IsZero() {
				cause, due = plan.NodeHung, hungUntil
			}
			if s.Now.Before(due) || due.IsZero() {
				next = times.Earliest(next, due)
				continue
			}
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

// nodesWithoutWork returns the names of the nodes that are idle or faulty. They are few, and listing them saves a lookup for each instance.
func nodesWithoutWork(notable []*snapshot.Node) map[string]bool {
	names := map[string]bool{}
	for _, n := range notable {
		if !n.Usable || !n.IdleSince.IsZero() || n.Interruption != "" || n.DriverError != "" {
			names[n.Name] = true
		}
	}
	return names
}

// isInUse reports whether the decision uses an instance, by its ID or by the name of its node.
func isInUse(i snapshot.Instance, inUse func(name string) bool) bool {
	return inUse(i.ID) || (i.Node != "" && inUse(i.Node))
}

// bootsUntil returns the provision timeout of an instance that is still booting, or else zero. No request watches an instance that pods
// have inherited, so no event would tell them that it never joins.
func bootsUntil(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) time.Time {
	if timeout := i.Launched.Add(g.ProvisionTimeout + time.Second); isBooting(s, i) && s.Now.Before(timeout) {
		return timeout
	}
	return time.Time{}
}

// MayShrink reports whether capmgr may terminate nodes of a group now.
func MayShrink(g *snapshot.NodeGroup) bool {
	return g.ObservationError == "" && !g.RemovesNodes && !g.Updating
}

// candidatesOf returns the instances of a group that run no work, and by how many healthy instances the group exceeds its minimum.
func candidatesOf(
	s *snapshot.Snapshot, g *snapshot.NodeGroup, notWorking map[string]bool,
) (candidates []snapshot.Instance, removable int) {
	replaced := 0 // These go first, in case the minimum keeps some.
	for _, i := range g.Instances {
		works := i.Node != "" && !notWorking[i.Node]
		switch {
		case works:
		case isRequested(s, i.ID) && s.IsSuccessor(i.ID): // It counts only instead of the old node.
			continue
		case s.Node(i.Node) != nil && isReplaced(s, s.Node(i.Node)):
			candidates = slices.Insert(candidates, replaced, i)
			replaced++
		default:
			candidates = append(candidates, i)
		}
		if countsForMinimum(i) && (works || !isBroken(s, g, i)) {
			removable++
		}
	}
	return candidates, removable - g.Min
}

// countsForMinimum leaves out the instances that are going, and those that the cloud may yet refuse.
func countsForMinimum(i snapshot.Instance) bool { return !i.IsGoing() && !i.NotLaunched }

// beyondMinimum returns by how many instances a group exceeds its minimum.
func beyondMinimum(g *snapshot.NodeGroup) (n int) {
	for _, i := range g.Instances {
		if countsForMinimum(i) {
			n++
		}
	}
	return n - g.Min
}

// isBroken reports whether an instance is no longer expected to become, or to remain, a usable node.
func isBroken(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) bool {
	n := s.Node(i.Node)
	return (n != nil && (n.Interruption != "" || DriverFailed(n, s.Now))) ||
		((n == nil || (!n.Usable && !n.Cordoned && !n.Draining)) && isOverdue(i, overdueBefore(s, g)))
}

// OrphanTimeout is how long an instance may take to register as a node after its CapacityRequest is gone. It is short because the instance
// costs money while no gang is waiting for it, and because most boots are faster.
const OrphanTimeout = 5 * time.Minute

// removalOf returns why and when an instance should be terminated. The time is zero if the instance stays as long as nothing changes.
func removalOf(s *snapshot.Snapshot, g *snapshot.NodeGroup, i snapshot.Instance) (cause plan.Cause, due time.Time) {
	n := s.Node(i.Node)
	if n != nil {
		defer n.BlamePanic()
	}
	timeout := i.Launched.Add(g.ProvisionTimeout + time.Second)
	switch {
	case !i.KeptUntil.IsZero() && !i.Reserved && isBooting(s, i) && (n == nil || isRemovable(n)):
		return plan.NodeLeftOver, i.KeptUntil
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
	case n.Interruption != "": // Left alone, the cloud would replace the instance, because the group's desired size stays the same.
		return plan.InstanceInterrupted, s.Now
	case !n.Usable && !n.Cordoned && !n.Draining: // The node is still booting, or is briefly not ready.
		if i.Launched.IsZero() {
			return 0, time.Time{}
		}
		return plan.NodeUnusable, times.Latest(timeout, n.IdleSince.Add(min(g.ScaleDownAfterIdle, g.ProvisionTimeout)))
	case !n.IdleSince.IsZero() && isReplaced(s, n):
		return plan.NodeReplaced, s.Now
	case n.IdleSince.IsZero(), i.Reserved && !n.Cordoned: // A reserved instance is kept, because its reservation is billed either way.
		return 0, time.Time{}
	}
	return plan.NodeIdle, n.IdleSince.Add(g.ScaleDownAfterIdle)
}

// isRemovable reports whether a node may be terminated, which both the node itself and any of its pods can prevent.
func isRemovable(n *snapshot.Node) bool {
	blocks := func(p *snapshot.Pod) bool { return !p.BelongsToNode || p.BlocksNodeRemoval != "" }
	return n.RemovalBlocked == "" && !slices.ContainsFunc(n.Pods, blocks)
}
