package scaling

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Occupancy remembers which gangs use each node, so that a decision does not have to read all pods in the cluster. The zero value is ready
// to use.
type Occupancy struct {
	// nodes is sorted by name. It holds values and not pointers, because reading all of them must be fast.
	nodes []occupants
}

type occupants struct {
	node  *snapshot.Node
	gangs []occupant
	// unmanaged is true if GPU pods of other schedulers run on the node.
	unmanaged bool
	// whole is true if the node has gangs, and none of them has pods on other nodes.
	whole bool
}

// occupant describes what the pods of one gang use on one node.
type occupant struct {
	gang     *snapshot.Gang
	queue    string
	milliGPU int64
	// share is the gang's share of the node, in thousandths.
	share int64
	pods  int
	// whole is true if all pods of the gang are on this node.
	whole bool
}

// Forget invalidates the entries for a gang's nodes. It must be called for each gang that is added or removed.
func (o *Occupancy) Forget(g *snapshot.Gang) {
	for _, p := range g.Members {
		k, found := slices.BinarySearchFunc(o.nodes, p.Node, func(all occupants, name string) int {
			return strings.Compare(all.node.Name, name)
		})
		if found {
			o.nodes[k] = occupants{node: &snapshot.Node{Name: p.Node}} // The stub keeps no old pods in memory.
		}
	}
}

// of returns the occupants of all nodes in a snapshot, and recomputes only the nodes that have changed. The result is valid until the next
// call.
func (o *Occupancy) of(s *snapshot.Snapshot) []occupants {
	known := o.nodes
	if len(known) == len(s.Nodes) { // Usually no node has come or gone, so the entries can stay where they are.
		for k, n := range s.Nodes {
			if known[k].node != n {
				known[k] = occupantsOf(s, n)
			}
		}
		return known
	}
	o.nodes = make([]occupants, len(s.Nodes))
	for k, n := range s.Nodes {
		for len(known) > 0 && known[0].node != n && known[0].node.Name <= n.Name {
			known = known[1:]
		}
		if len(known) > 0 && known[0].node == n {
			o.nodes[k], known = known[0], known[1:]
		} else {
			o.nodes[k] = occupantsOf(s, n)
		}
	}
	return o.nodes
}

func occupantsOf(s *snapshot.Snapshot, n *snapshot.Node) occupants {
	all := occupants{node: n}
	for _, p := range n.Pods {
		all.unmanaged = all.unmanaged || p.IsUnmanaged()
		g := s.Gang(p.Gang)
		if g == nil || p.BelongsToNode {
			continue
		}
		k := slices.IndexFunc(all.gangs, func(o occupant) bool { return o.gang == g })
		if k < 0 {
			k, all.gangs = len(all.gangs), append(all.gangs, occupant{gang: g, queue: g.Queue})
		}
		all.gangs[k].milliGPU += p.Request.MilliGPU
		all.gangs[k].share += shareOf(p.Request, n.Allocatable)
		all.gangs[k].pods++
		all.gangs[k].whole = all.gangs[k].pods == len(g.Members)
	}
	all.whole = len(all.gangs) > 0 && !slices.ContainsFunc(all.gangs, func(o occupant) bool { return !o.whole })
	return all
}

// shareOf returns the share of a node that a request takes, in thousandths. On a node with GPUs, only the GPUs count. On any other node, it
// is the larger of the shares of CPU and memory.
func shareOf(request, allocatable snapshot.Resources) int64 {
	share := func(d snapshot.Dimension) int64 {
		if d.Of(allocatable) <= 0 {
			return 0
		}
		return min(1000, d.Of(request)*1000/d.Of(allocatable))
	}
	if allocatable.MilliGPU > 0 {
		return share(snapshot.GPU)
	}
	return max(share(snapshot.CPU), share(snapshot.Memory))
}
