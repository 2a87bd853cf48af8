package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Index holds all possible victims in the cluster, and tracks which of them the decision evicts. An Index is ready to use once its
// Journal is set.
type Index struct {
	Journal *journal.Journal
	ByGang  map[snapshot.GangID][]*Victim

	byQueue victimLists
	byNode  victimLists
	added   []*Victim // These victims are not in byQueue and byNode until Sort is called.

	// priorities has the priority of each gang with victims, by queue and in ascending order.
	priorities map[string][]int64

	withoutGPUs map[string]int // This counts the gangs with victims and without any GPUs, by queue.

	unused         victimLists // This is the part of byNode that is unused.
	unusedWithGPUs int         // This many unused victims have GPUs.

	// Evicted is the number of pods that the decision evicts, and OfGang is that number for each gang.
	Evicted int
	OfGang  map[snapshot.GangID]int

	evicted     map[*snapshot.Pod]bool
	disruptions map[string]int // This counts the planned evictions for each PodDisruptionBudget.
	gone        map[string]int // For each queue, this many victims at the start of its list are known to be evicted.
}

// victimLists holds a list of victims for each queue or node. Each list starts with the victim whose eviction loses least.
type victimLists struct {
	names []string // These are the sorted names of the queues or nodes that have victims.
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
	for _, v := range victims {
		v.cost.queuePriority = queuePriority
	}
	x.add(g, victims)
}

// replace exchanges the victims of a gang.
func (x *Index) replace(g *gang.Info, victims []*Victim) {
	x.Remove(g)
	x.add(g, victims)
	x.Sort()
}

func (x *Index) add(g *gang.Info, victims []*Victim) {
	if len(victims) == 0 {
		return
	}
	if x.ByGang == nil {
		x.ByGang = map[snapshot.GangID][]*Victim{}
		x.byQueue.of = map[string][]*Victim{}
		x.byNode.of = map[string][]*Victim{}
		x.unused.of = map[string][]*Victim{}
		x.withoutGPUs = map[string]int{}
		x.priorities = map[string][]int64{}
	}
	x.priorities[g.Queue] = slices.Insert(x.priorities[g.Queue], x.afterPriority(victims[0]), victims[0].cost.priority)
	x.ByGang[g.ID] = victims
	if !hasGPUs(g) {
		x.withoutGPUs[g.Queue]++
	}
	x.added = append(x.added, victims...)
}

// Sort inserts the victims that were added into the lists. It sorts the new victims and the new names first. That way, the first
// decision only appends to the lists, instead of moving thousands of entries for each insertion.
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
		if v.IsUnused() && v.Request.MilliGPU > 0 {
			x.unusedWithGPUs++
		}
		insert(&x.byQueue, v.Gang.Queue, v)
		for _, node := range v.nodes {
			insert(&x.byNode, node, v)
			if v.IsUnused() {
				insert(&x.unused, node, v)
			}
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

// Remove removes the victims that Add has added for a gang.
func (x *Index) Remove(g *gang.Info) {
	if len(x.added) > 0 && x.ByGang[g.ID] != nil { // The gang's victims may not be in the lists yet.
		x.Sort()
	}
	for _, v := range x.ByGang[g.ID] {
		if v.IsUnused() && v.Request.MilliGPU > 0 {
			x.unusedWithGPUs--
		}
		x.byQueue.remove(g.Queue, v)
		for _, node := range v.nodes {
			x.byNode.remove(node, v)
			if v.IsUnused() {
				x.unused.remove(node, v)
			}
		}
	}
	if victims := x.ByGang[g.ID]; victims != nil {
		at := x.afterPriority(victims[0])
		x.priorities[g.Queue] = slices.Delete(x.priorities[g.Queue], at-1, at)
		if !hasGPUs(g) {
			x.withoutGPUs[g.Queue]--
		}
	}
	if len(x.priorities[g.Queue]) == 0 {
		delete(x.priorities, g.Queue)
		delete(x.withoutGPUs, g.Queue)
	}
	delete(x.ByGang, g.ID)
}

// afterPriority returns the index of the first priority in a victim's queue that is higher than its own. Most gangs of a queue have the same
// priority, so adding or removing one there moves few others.
func (x *Index) afterPriority(v *Victim) int {
	at, _ := slices.BinarySearch(x.priorities[v.Gang.Queue], v.cost.priority+1)
	return at
}

// IsEvicted reports whether the decision evicts a pod.
func (x *Index) IsEvicted(p *snapshot.Pod) bool { return x.evicted[p] }

// candidates returns the victims of a queue, skipping the ones at the start of the list that are already evicted.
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

// first returns the victim whose eviction loses least, whatever its queue. It returns nil if there is none, or if some pods of that victim's
// gang are already evicted, because that changes its cost.
func (x *Index) first() (first *Victim) {
	for _, q := range x.byQueue.names {
		if all := x.candidates(q); len(all) > 0 && (first == nil || all[0].cost.compare(first.cost) < 0) {
			first = all[0]
		}
	}
	if first == nil || x.OfGang[first.Gang.ID] > 0 {
		return nil
	}
	return first
}

func (x *Index) setGone(queue string, n int) {
	before, known := x.gone[queue]
	x.gone[queue] = n
	x.Journal.Record(func() {
		if known {
			x.gone[queue] = before
		} else {
			delete(x.gone, queue) // Do not keep entries for queues that may be deleted.
		}
	})
}

// remaining returns the part of a victim that is not evicted yet, or nil if nothing is left. A part remains when a whole gang is
// considered after some of its elastic replicas were evicted.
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
	if v.Idle {
		return rest.asIdle()
	}
	return rest
}

// blocked reports whether PodDisruptionBudgets forbid evicting some pods in addition to the pods that the decision already evicts.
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

// mark records the pods of a victim as evicted, or takes that back if sign is -1.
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

// ExceedsBudget reports whether the API server may refuse to evict a victim's pod, given all evictions of the decision.
func (x *Index) ExceedsBudget(p *snapshot.Pod) bool {
	if p.EvictionBlocked {
		return true
	}
	return p.DisruptionBudget != "" && x.disruptions[p.Namespace+"/"+p.DisruptionBudget] > p.DisruptionsAllowed
}
