package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// If a kubelet hangs, its pods never finish terminating, and most controllers do not replace them. Only the end of the instance helps.

// HungNodes decides which nodes are terminated although they have pods.
type HungNodes struct {
	// AreTooMany is true if more than a fifth of the nodes are not ready, in the node groups or in the whole cluster. The cause is then
	// likely to be the network or the control plane, and the pods may still be working.
	AreTooMany bool

	snapshot *snapshot.Snapshot
}

// FindHungNodes counts the nodes that are not ready. notable may leave out the nodes that just work.
func FindHungNodes(s *snapshot.Snapshot, notable []*snapshot.Node) HungNodes {
	var unready, ownUnready, own int
	for _, g := range s.NodeGroups {
		own += len(g.Instances)
	}
	for _, n := range notable {
		if n.NotReadySince.IsZero() || n.RemovalBlocked != "" { // Somebody keeps that node on purpose.
			continue
		}
		if unready++; n.Group != "" {
			ownUnready++
		}
	}
	fifthOf := func(n int) int { return (n + 4) / 5 }
	return HungNodes{AreTooMany: unready > fifthOf(len(s.Nodes)) || ownUnready > fifthOf(own), snapshot: s}
}

// TerminationOf returns when a node is terminated unless it recovers, or zero if it is not hung or has to stay. The node may be nil.
func (h HungNodes) TerminationOf(n *snapshot.Node) time.Time {
	timeout := h.snapshot.Scheduling.UnreadyNodeTimeout
	if n == nil || n.NotReadySince.IsZero() || h.AreTooMany || timeout == 0 || isRemovable(n) {
		return time.Time{}
	}
	isProtected := n.RemovalBlocked != "" || slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return snapshot.ForbidsDisruption(p.Object) })
	if g := h.snapshot.NodeGroup(n.Group); g == nil || !MayShrink(g) || isProtected {
		return time.Time{}
	}
	return times.Earliest(n.NotReadySince.Add(timeout), h.blocksSince(n))
}

// hasOnlyLostPods reports whether a node that will be terminated anyway has only deleted pods, and some of them have yet to be replaced.
// It then gives way to a purchase as an empty node does.
func (h HungNodes) hasOnlyLostPods(n *snapshot.Node) bool {
	if !h.snapshot.Scheduling.EndsBlockingNodes || h.TerminationOf(n).IsZero() {
		return false
	}
	stays := func(p *snapshot.Pod) bool { return !p.BelongsToNode && p.TerminatesBy.IsZero() }
	for _, loss := range h.snapshot.Losses {
		if slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return loss.Has(p.UID) }) {
			return !slices.ContainsFunc(n.Pods, stays)
		}
	}
	return false
}

// blocksSince returns from when a node only holds up the replacement of its pods, or zero if it does not. Kubernetes has then given up all
// of them, so they would be stopped even if the node recovered.
func (h HungNodes) blocksSince(n *snapshot.Node) (since time.Time) {
	for _, p := range n.Pods {
		switch {
		case p.BelongsToNode:
		case p.TerminatesBy.IsZero():
			return time.Time{}
		default: // A controller that does not wait for the pod to go needs a moment to create its successor.
			since = times.Latest(since, p.TerminatesBy.Add(min(0, snapshot.PodCreationTimeout-p.GracePeriod)))
		}
	}
	if !h.snapshot.Scheduling.EndsBlockingNodes || !slices.ContainsFunc(n.Pods, h.holdsUpSuccessor) {
		return time.Time{}
	}
	return since
}

// holdsUpSuccessor reports whether the workload of a deleted pod wants another one, and has not created it.
func (h HungNodes) holdsUpSuccessor(p *snapshot.Pod) bool {
	s := h.snapshot
	if g := s.Gang(p.Gang); g != nil && g.Suspended {
		return g.Ray.SuspendedByCapmgr
	}
	for workload, loss := range s.Losses {
		if !loss.Has(p.UID) {
			continue
		}
		var successors []*snapshot.Pod
		for _, g := range s.Gangs {
			if g.ReplacedBy() == workload {
				successors = append(successors, slices.DeleteFunc(slices.Clone(g.Members), func(o *snapshot.Pod) bool { return o.Node != "" })...)
			}
		}
		_, open := loss.Split(successors)
		return open.Has(p.UID)
	}
	return false
}
