package state

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxSingleUpdates limits how many changes are inserted one by one. For more, sorting the list again is cheaper.
const maxSingleUpdates = 256

// update returns a copy of a list that is sorted by name, with the removed elements taken out and the added ones put in.
func update[T any](list, removed, added []*T, name func(*T) string) []*T {
	list = slices.Clone(list)
	if len(removed)+len(added) > maxSingleUpdates {
		drop := make(map[*T]bool, len(removed))
		for _, v := range removed {
			drop[v] = true
		}
		list = append(slices.DeleteFunc(list, func(v *T) bool { return drop[v] }), added...)
		slices.SortFunc(list, func(x, y *T) int { return cmp.Compare(name(x), name(y)) })
		return list
	}
	for _, v := range removed {
		if k, found := search(list, name(v), name); found {
			list = slices.Delete(list, k, k+1)
		}
	}
	for _, v := range added {
		k, _ := search(list, name(v), name)
		list = slices.Insert(list, k, v)
	}
	return list
}

func search[T any](list []*T, name string, nameOf func(*T) string) (index int, found bool) {
	return slices.BinarySearchFunc(list, name, func(v *T, name string) int { return cmp.Compare(nameOf(v), name) })
}

func find[T any](list []*T, name string, nameOf func(*T) string) *T {
	if k, found := search(list, name, nameOf); found {
		return list[k]
	}
	return nil
}

func gangName(g *snapshot.Gang) string { return string(g.ID) }

func nodeName(n *snapshot.Node) string { return n.Name }

func queueName(q *snapshot.Queue) string { return q.Name }
