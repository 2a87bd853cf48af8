package cluster

import (
	"cmp"
	"slices"
	"strings"
)

// ranking has nodes in the order of an amount, so that a search skips those that have too little.
type ranking []ranked

type ranked struct {
	amount int64
	node   *Node
}

// update adds a node, or removes it for sign -1.
func (r *ranking) update(n *Node, amount, sign int64) {
	at, _ := slices.BinarySearchFunc(*r, ranked{amount, n}, func(a, b ranked) int {
		if a.amount != b.amount {
			return cmp.Compare(a.amount, b.amount)
		}
		return strings.Compare(a.node.Name, b.node.Name)
	})
	if sign > 0 {
		*r = slices.Insert(*r, at, ranked{amount, n})
	} else {
		*r = slices.Delete(*r, at, at+1)
	}
}

func (r *ranking) atLeast(amount int64) []ranked {
	at, _ := slices.BinarySearchFunc(*r, amount, func(a ranked, amount int64) int {
		return cmp.Compare(a.amount, amount)
	})
	return (*r)[at:]
}
