package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// HasSpot reports whether any node or node group has Spot instances.
func (m *Model) HasSpot() bool {
	isSpot := func(b *bucket) bool { return b.nodes.Len() > 0 && b.nodes.At(0).HasSpotLabel() }
	return slices.ContainsFunc(m.snapshot.NodeGroups, (*snapshot.NodeGroup).IsSpot) || slices.ContainsFunc(m.sorted, isSpot)
}

// IsShunned reports whether Model.Shuns keeps a pod off a node.
func (m *Model) IsShunned(p *snapshot.Pod, n *Node) bool {
	if m.Shuns == nil || !m.Shuns(p, n) {
		return false
	}
	m.hasShunned = true
	return true
}
