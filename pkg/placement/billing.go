package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The scheduler prefers nodes that are paid for anyway, so that the other nodes become idle and can be terminated.

// expense ranks nodes by how much more work on them would add to the bill. Within a bucket, a node with more free GPUs never has a
// lower expense.
type expense int

const (
	paidAnyway expense = iota // The node is reserved or part of its group's minimum, or capmgr may not terminate it.
	inUse                     // Other work keeps the node running for now.
	keptAlive                 // The node could be terminated if it got no new work.
)

func (n *Node) expense() expense {
	switch {
	case !n.bucket.isBilled:
		return paidAnyway
	case n.free.MilliGPU < n.Allocatable.MilliGPU:
		return inUse
	}
	return keptAlive
}

// RunsAnyway reports whether a node keeps running even if it gets no new work.
func (n *Node) RunsAnyway() bool { return n.expense() != keptAlive }

// IsReserved reports whether a node runs in a capacity reservation of its node group.
func (n *Node) IsReserved() bool { return n.bucket.isReserved }

// RunningOnlyFor returns the nodes that could be terminated if it were not for some placements.
func (m *Model) RunningOnlyFor(placed []snapshot.PlannedChange) (nodes []*Node) {
	used := map[*snapshot.Node]snapshot.Resources{}
	keepsNode := func(p *snapshot.Pod) bool { return !p.BelongsToNode && !p.Terminating }
	for _, c := range placed {
		used[c.Node] = used[c.Node].Add(c.Pod.RequestOn(c.Node))
	}
	for _, c := range placed {
		own, isFirst := used[c.Node]
		if !isFirst {
			continue
		}
		delete(used, c.Node)
		if n := m.Find(c.Node); n.bucket.isBilled && n.free.Add(own) == n.Node.Free() && !slices.ContainsFunc(n.Pods, keepsNode) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// isBilled reports whether the nodes of a bucket could be terminated to save money.
func (m *Model) isBilled(b *bucket) bool {
	g := m.snapshot.NodeGroup(b.group)
	return g != nil && !b.isReserved && (b.availability != Free || !billing.HasFixedCost(g, len(g.Instances)))
}

func (m *Model) isReserved(n *snapshot.Node) bool {
	g := m.snapshot.NodeGroup(n.Group)
	return g != nil && (g.OnlyReserved() || g.IsReserved(n.InstanceID))
}

// updateReserved moves a node to another bucket if its instance has entered or left a capacity reservation. The cloud reports such a
// change and the Node object stays the same, so comparing the nodes of two snapshots does not find it.
func (m *Model) updateReserved(before *snapshot.Snapshot) {
	for _, g := range m.snapshot.NodeGroups {
		hasReserved := func(b *bucket) bool { return b.group == g.Name && b.isReserved }
		if g == before.NodeGroup(g.Name) || (!g.OnlyReserved() && len(g.Reservations) == 0 && !slices.ContainsFunc(m.sorted, hasReserved)) {
			continue
		}
		for _, i := range g.Instances {
			if n := m.ByName[i.Node]; n != nil && n.bucket.isReserved != (g.OnlyReserved() || (i.Reserved && len(g.Reservations) > 0)) {
				m.remove(n.Node)
				m.ByName[n.Name] = m.add(&Node{Node: n.Node})
			}
		}
	}
}
