package placement

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// outlasts reports whether a pod's gang would lose work when the node is drained. The node's DrainAt must be set.
func (m *Model) outlasts(p *snapshot.Pod, n *Node) bool {
	g, start := m.snapshot.Gang(p.Gang), m.snapshot.Now
	if n.ReadyAt.After(start) {
		start = n.ReadyAt
	}
	return g != nil && !g.CanUse(start, n.DrainAt)
}

// DependsOnGang reports whether equal pods of different gangs may fit different nodes.
func (m *Model) DependsOnGang() bool {
	return m.Reservations > 0 || len(m.Ending) > 0 || m.hasShunned || m.hasWithheld
}
