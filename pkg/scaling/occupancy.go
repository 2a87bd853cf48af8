package scaling

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Occupancy remembers which gangs use each node, so that a decision does not read all pods of the cluster. The zero
// value is ready to use.
type Occupancy struct {
	nodes []occupants // by name, without pointers in between: reading them all must be fast
}

type occupants struct {
	node      *snapshot.Node
	gangs     []occupant
	unmanaged bool // GPU pods of other schedulers run there
	whole     bool // there are gangs, and none of them has pods elsewhere
}

// occupant is what the pods of one gang use of a node.
type occupant struct {
	gang     *snapshot.Gang
	queue    string
	milliGPU int64
	share    int64 // of the node, in thousandths
	pods     int
	whole    bool // the gang has no other pods
}

// Forget must be called for each gang that is added or removed.
func (o *Occupancy) Forget(g *snapshot.Gang) {
	for _, p := range g.Members {
		k, found := slices.BinarySearchFunc(o.nodes, p.Node, func(all occupants, name string) int {
			return strings.Compare(all.node.Name, name)
		})
		if found {
			o.nodes[k] = occupants{node: &snapshot.Node{Name: p.Node}} // which keeps no old pods in memory
		}
	}
}

// of returns the occupants of all nodes of a snapshot. They are valid until the next call.
func (o *Occupancy) of(s *snapshot.Snapshot) []occupants {
	known := o.nodes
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

// shareOf returns the share of a node that a pod uses, in thousandths: of its GPUs if it has any, otherwise of the
// scarcer of CPU and memory.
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
