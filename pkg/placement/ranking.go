package placement

import (
	"iter"

	"github.com/capmgr/capmgr/pkg/placement/sorted"
)

// ranking keeps nodes sorted by an amount, so that a search can skip the nodes that have too little.
type ranking struct{ sorted.List[ranked] }

type ranked struct {
	amount int64
	node   *Node
}

// update adds a node, or removes it if sign is -1.
func (r *ranking) update(n *Node, amount, sign int64) {
	at := r.Search(0, r.Len(), func(o ranked) bool {
		return o.amount < amount || (o.amount == amount && o.node.Name < n.Name)
	})
	if sign > 0 {
		r.Insert(at, ranked{amount, n})
	} else {
		r.Delete(at)
	}
}

func (r *ranking) atLeast(amount int64) iter.Seq[ranked] {
	return r.From(r.Search(0, r.Len(), func(o ranked) bool { return o.amount < amount }))
}
