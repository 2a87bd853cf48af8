package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NodeSet is a set of nodes that have the same free and total GPUs, and the same obstacle for a pod.
type NodeSet struct {
	Obstacle      // Nodes is the size of the set, and Nearest is its first node by name.
	Fits     bool // It is true if there is no obstacle.
	FreeGPUs int64
	GPUs     int64 // Like FreeGPUs, this is for one node, in thousandths.
}

// rank orders sets by how near their nodes come to fitting.
func (s *NodeSet) rank() int {
	if s.Fits {
		return -1
	}
	return int(s.Kind)
}

// Survey groups all nodes by what keeps a pod off them, and lists the nodes that come closest to fitting first. Unlike Diagnose, it
// also tells nodes apart by their free GPUs.
func (m *Model) Survey(p *snapshot.Pod, s Search) (sets []NodeSet, err error) {
	s = m.atHome(p, s)
	key := m.diagnosisKeyOf(p, &s)
	if known, ok := m.surveys[key]; ok {
		return known, nil
	}
	type setKey struct {
		kind       ObstacleKind
		resource   snapshot.Dimension
		rule       Rule
		text       string
		free, gpus int64
	}
	index := map[setKey]int{}
	err = m.eachObstacle(p, &s, func(o Obstacle, free, gpus int64) {
		key := setKey{o.Kind, o.Resource, o.Rule, o.Text, free, gpus}
		k, known := index[key]
		if !known {
			index[key], sets = len(sets), append(sets, NodeSet{
				Obstacle: o,
				Fits:     o.Rule.Kind == OnlySearch,
				FreeGPUs: free,
				GPUs:     gpus,
			})
			return
		}
		sets[k].Nodes += o.Nodes
		sets[k].Nearest, sets[k].Most = min(sets[k].Nearest, o.Nearest), max(sets[k].Most, o.Most)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(sets, func(a, b NodeSet) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(b.FreeGPUs, a.FreeGPUs),
			compareObstacles(a.Obstacle, b.Obstacle), cmp.Compare(a.GPUs, b.GPUs))
	})
	m.surveys[key] = sets
	return sets, nil
}
