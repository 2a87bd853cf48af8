package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Index has all victims of the cluster, and what the decision evicts. An Index with a Journal is ready to use.
type Index struct {
	Journal *journal.Journal
	ByGang  map[snapshot.GangID][]*Victim

	byQueue victimLists
	byNode  victimLists
	added   []*Victim // in neither of them yet

	finished []*Victim // These victims have finished and still hold GPUs. They are sorted.

	// What the decision evicts: the number of pods, and by gang.
	Evicted int
	OfGang  map[snapshot.GangID]int

	evicted     map[*snapshot.Pod]bool
	disruptions map[string]int // planned evictions by PodDisruptionBudget
	gone        map[string]int // by queue: how many of its first victims are known to be evicted
}

// victimLists has the victims of queues or nodes, the one whose eviction loses least first.
type victimLists struct {
	names []string // that have victims, in order
	of    map[string][]*Victim
}

func (l *victimLists) remove(name string, v *Victim) {
	at, _ := slices.BinarySearchFunc(l.of[name], v, compareVictims)
	l.of[name] = slices.Delete(l.of[name], at, at+1)
	if len(l.of[name]) == 0 {
		delete(l.of, name)
		at, _ := slices.BinarySearch(l.names, name)
		l.names = slices.Delete(l.names, at, at+1)
	}
}

// Add adds the victims of a gang. Sort must be called before they are searched.
func (x *Index) Add(g *gang.Info, queuePriority int) {
	victims := victimsOf(g)
	if len(victims) == 0 {
		return
	}
	if x.ByGang == nil {
		x.ByGang = map[snapshot.GangID][]*Victim{}
		x.byQueue.of = map[string][]*Victim{}
		x.byNode.of = map[string][]*Victim{}
	}
	x.ByGang[g.ID] = victims
	for _, v := range victims {
		v.cost.queuePriority = queuePriority
	}
	x.added = append(x.added, victims...)
}

// Sort inserts the victims that were added. It does so in their order, and in that of new names, so that the first
// decision only appends to the lists, and does not move thousands of entries for each one.
func (x *Index) Sort() {
	newNames := map[*victimLists][]string{}
	insert := func(l *victimLists, name string, v *Victim) {
		list := l.of[name]
		at := len(list)
		if at == 0 {
			newNames[l] = append(newNames[l], name)
		} else if compareVictims(v, list[at-1]) <= 0 {
			at, _ = slices.BinarySearchFunc(list, v, compareVictims)
		}
		l.of[name] = slices.Insert(list, at, v)
	}
	slices.SortFunc(x.added, compareVictims)
	for _, v := range x.added {
		if v.wastesGPUs() {
			at, _ := slices.BinarySearchFunc(x.finished, v, compareVictims)
			x.finished = slices.Insert(x.finished, at, v)
		}
		insert(&x.byQueue, v.Gang.Queue, v)
		for _, node := range v.nodes {
			insert(&x.byNode, node, v)
		}
	}
	for l, names := range newNames {
		slices.Sort(names)
		for _, name := range names {
			at, _ := slices.BinarySearch(l.names, name)
			l.names = slices.Insert(l.names, at, name)
		}
	}
	x.added = nil
}

// Remove takes the victims of a gang out that Add put in.
func (x *Index) Remove(g *gang.Info) {
	if len(x.added) > 0 && x.ByGang[g.ID] != nil { // its victims may not be in the lists yet
		x.Sort()
	}
	for _, v := range x.ByGang[g.ID] {
		if v.wastesGPUs() {
			x.finished = slices.DeleteFunc(x.finished, func(o *Victim) bool { return o == v })
		}
		x.byQueue.remove(g.Queue, v)
		for _, node := range v.nodes {
			x.byNode.remove(node, v)
		}
	}
	delete(x.ByGang, g.ID)
}

// IsEvicted reports whether the decision evicts a pod.
func (x *Index) IsEvicted(p *snapshot.Pod) bool { return x.evicted[p] }

// candidates returns the victims of a queue from the first one on that is not evicted.
func (x *Index) candidates(queue string) []*Victim {
	all, gone := x.byQueue.of[queue], x.gone[queue]
	for gone < len(all) && x.remaining(all[gone]) == nil {
		gone++
	}
	if gone > x.gone[queue] {
		x.setGone(queue, gone)
	}
	return all[gone:]
}

func (x *Index) setGone(queue string, n int) {
	before, known := x.gone[queue]
	x.gone[queue] = n
	x.Journal.Record(func() {
		if known {
			x.gone[queue] = before
		} else {
			delete(x.gone, queue) // queues come and go
		}
	})
}

// remaining returns the part of a victim that is not evicted yet, nil if there is none. The whole gang is evicted after
// some of its elastic replicas were.
func (x *Index) remaining(v *Victim) *Victim {
	switch x.OfGang[v.Gang.ID] {
	case 0:
		return v
	case len(v.Gang.Running):
		return nil
	}
	pods := slices.DeleteFunc(slices.Clone(v.Pods), x.IsEvicted)
	if len(pods) == 0 {
		return nil
	}
	rest := newVictim(v.Gang, pods, v.Whole)
	rest.cost.queuePriority = v.cost.queuePriority
	return rest
}

// blocked reports whether PodDisruptionBudgets do not allow the eviction of some pods, beside those that the decision
// evicts already.
func (x *Index) blocked(pods []*snapshot.Pod) bool {
	budgets := map[string]int{}
	for _, p := range pods {
		if p.EvictionBlocked {
			return true
		}
		if p.DisruptionBudget == "" {
			continue
		}
		name := p.Namespace + "/" + p.DisruptionBudget
		budgets[name]++
		if x.disruptions[name]+budgets[name] > p.DisruptionsAllowed {
			return true
		}
	}
	return false
}

// mark counts pods as evicted, or no longer so for sign -1.
func (x *Index) mark(v *Victim, sign int) {
	if x.evicted == nil {
		x.OfGang, x.evicted, x.disruptions = map[snapshot.GangID]int{}, map[*snapshot.Pod]bool{}, map[string]int{}
		x.gone = map[string]int{}
	}
	if sign < 0 {
		x.setGone(v.Gang.Queue, 0)
	}
	count := func(sign int) {
		x.Evicted += sign * len(v.Pods)
		x.OfGang[v.Gang.ID] += sign * len(v.Pods)
		if x.OfGang[v.Gang.ID] == 0 {
			delete(x.OfGang, v.Gang.ID)
		}
		for _, p := range v.Pods {
			if sign > 0 {
				x.evicted[p] = true
			} else {
				delete(x.evicted, p)
			}
			if p.DisruptionBudget != "" {
				x.disruptions[p.Namespace+"/"+p.DisruptionBudget] += sign
			}
		}
	}
	count(sign)
	x.Journal.Record(func() { count(-sign) })
}
