package scaling

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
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
	return n.NotReadySince.Add(timeout)
}
