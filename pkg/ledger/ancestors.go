package ledger

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Ancestors names the queues above a queue from the top down, as in "/research/vision/". It is a string so that it can be part of a key.
// It is empty in what earlier releases have stored.
type Ancestors string

const noAncestors Ancestors = "/"

// Names returns the ancestors from the top down.
func (a Ancestors) Names() []string {
	return strings.FieldsFunc(string(a), func(r rune) bool { return r == '/' })
}

// tree has the ancestors of queues. A tree is never changed once it is in use.
type tree map[string]Ancestors

func (t tree) of(queue string) Ancestors { return cmp.Or(t[queue], noAncestors) }

// with returns the tree with the queues of a snapshot. Deleted queues keep their place, because their pods and nodes may outlast them.
func (t tree) with(s *snapshot.Snapshot) tree {
	next := tree{}
	maps.Copy(next, t)
	for _, q := range s.Queues {
		path := []string{q.Name}
		for above := range s.Ancestry(q.Name) {
			if above.Parent == "" || slices.Contains(path, above.Parent) {
				break
			}
			path = append(path, above.Parent)
		}
		ancestors := noAncestors
		if top := path[len(path)-1]; s.Queue(top) == nil {
			ancestors = t.of(top)
		}
		for _, name := range slices.Backward(path[1:]) {
			ancestors += Ancestors(name + "/")
		}
		next[q.Name] = ancestors
	}
	return next
}

// pruned returns the tree without the queues that neither exist nor are among the recently charged ones.
func (t tree) pruned(charged tree, s *snapshot.Snapshot) tree {
	needed := map[string]bool{}
	for _, q := range s.Queues {
		needed[q.Name], needed[q.Parent] = true, true
	}
	kept := maps.Clone(t)
	maps.DeleteFunc(kept, func(queue string, _ Ancestors) bool { return !needed[queue] && charged[queue] == "" })
	return kept
}

// nested returns the queues that have ancestors, up to the number that can be stored.
func (t tree) nested() tree {
	kept := tree{}
	for _, queue := range slices.Sorted(maps.Keys(t)) {
		if t[queue] != noAncestors && len(kept) < MaxQueues {
			kept[queue] = t[queue]
		}
	}
	return kept
}

// lastTree returns the ancestors with which each queue was last charged on some days.
func lastTree(days []daySums) tree {
	t := tree{}
	for _, d := range days {
		for _, queue := range slices.Sorted(maps.Keys(d.queues)) {
			sums := d.queues[queue]
			if sums.lastAncestors == "" {
				continue
			}
			above := noAncestors
			for _, name := range append(sums.lastAncestors.Names(), queue) {
				t[name], above = above, above+Ancestors(name+"/")
			}
		}
	}
	return t
}

// ancestorsOf returns the stored ancestors of an amount, or else those that its queue had at the upgrade.
func (l *Ledger) ancestorsOf(queue string, stored Ancestors) Ancestors {
	return cmp.Or(stored, l.treeAtUpgrade.of(queue))
}
