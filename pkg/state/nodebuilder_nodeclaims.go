package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// SetNodeClaims records what Karpenter says about its nodes, by their names. The map must not be modified afterwards.
func (c *nodeCache) SetNodeClaims(claims map[string]cloud.NodeClaim) {
	c.changeIf(func() (hasChanged bool) {
		for name := range c.byName {
			if c.nodeClaims[name] != claims[name] {
				c.markNode(name)
				hasChanged = true
			}
		}
		c.nodeClaims = claims
		return hasChanged
	})
}

// NodeClaims returns what SetNodeClaims has recorded. The caller must not modify it.
func (c *nodeCache) NodeClaims() map[string]cloud.NodeClaim {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodeClaims
}

// setDrainDeadline treats the deadline of a drain like announced maintenance. Karpenter then deletes the pods that it has waited for, which
// would fail a job. capmgr stops them earlier, so that the job is suspended and resumes.
func (b *nodeBuilder) setDrainDeadline(n *snapshot.Node) {
	at := drainAheadOf(b.nodes.nodeClaims[n.Name], n)
	if at.IsZero() || n.Draining {
		return
	}
	if n.DrainAt.IsZero() || at.Before(n.DrainAt) {
		n.DrainAt = at
	}
	if n.BlockedDrain != nil {
		n.BlockedDrain.Deadline = at
	}
	if b.isBefore(b.snapshot.Now, at, nodeTimer(n.Name)) {
		return
	}
	switch n.Interruption {
	case cloud.NodeDeletion:
		n.SparedPods, n.AwaitsSuccessor, n.IsOverdue = nil, false, false
	case "":
		n.Interruption, n.BlockedDrain = cloud.NodeDeletion, nil
		for _, p := range n.Pods {
			if !snapshot.ForbidsDisruption(p.Object) { // Karpenter evicts these itself.
				n.SparedPods = append(n.SparedPods, p.UID)
			}
		}
	}
}

// drainAheadOf returns when capmgr stops the pods of a deleted node, or zero if Karpenter would wait for ever. Of a short period, the first
// half is left for work to finish and for successors to boot.
func drainAheadOf(claim cloud.NodeClaim, n *snapshot.Node) time.Time {
	deleted := n.Object.DeletionTimestamp
	if deleted == nil || (!claim.LimitsDrain && claim.Deadline.IsZero()) {
		return time.Time{}
	}
	var longestGrace time.Duration // Karpenter deletes each pod so early that its own grace period ends at the deadline.
	for _, p := range n.Pods {
		if p.Gang != "" {
			longestGrace = max(longestGrace, p.TerminationGracePeriod())
		}
	}
	end := cmp.Or(claim.Deadline, deleted.Add(claim.GracePeriod)).Add(-longestGrace)
	return end.Add(-min(drainTime, end.Sub(deleted.Time)/2)).UTC()
}

// setBlockedDrift finds the pods for whose sake Karpenter does not even begin to replace a drifted node. capmgr replaces its own nodes
// itself, and Karpenter ignores the protection if the drain has a deadline.
func (b *nodeBuilder) setBlockedDrift(n *snapshot.Node) {
	claim := b.nodes.nodeClaims[n.Name]
	if claim.DriftedAt.IsZero() || claim.LimitsDrain || n.Object.DeletionTimestamp != nil || b.Traits(n.Group).DeletesNodesFirst {
		return
	}
	protected := slices.DeleteFunc(slices.Clone(n.Pods), func(p *snapshot.Pod) bool { return p.Terminating || !HasOwnProtection(p.Object) })
	if len(protected) > 0 {
		n.BlockedDrift = &snapshot.BlockedDrain{Since: claim.DriftedAt, Pods: protected}
	}
}
