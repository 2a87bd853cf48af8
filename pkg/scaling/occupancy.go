package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/snapshot"
)

// Occupancy remembers which gangs use each node, so that a decision does not read all pods of the cluster.
type Occupancy map[string]*occupants

type occupants struct {
	node      *snapshot.Node
	gangs     []occupant
	unmanaged bool // GPU pods of other schedulers run there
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
func (o Occupancy) Forget(g *snapshot.Gang) {
	for _, p := range g.Members {
		delete(o, p.Node)
	}
}

// of returns the occupants of a node of the snapshot.
func (o Occupancy) of(s *snapshot.Snapshot, n *snapshot.Node) *occupants {
	if known := o[n.Name]; known != nil && known.node == n {
		return known
	}
	if len(o) > 2*len(s.Nodes) { // most of them are gone
		clear(o)
	}
	all := &occupants{node: n}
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
	o[n.Name] = all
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
