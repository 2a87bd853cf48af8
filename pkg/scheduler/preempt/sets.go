package preempt

import (
	"cmp"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxSets is how many sets are worth a try: predicates seldom refuse a node on which victims of that size were found.
const maxSets = 8

// victimSet is victims that make room for a pod on one node.
type victimSet struct {
	node    string
	victims []*Victim // nil: there is no such set
	cost    cost
}

func compareSets(a, b victimSet) int {
	return cmp.Or(a.cost.compare(b.cost), cmp.Compare(a.node, b.node))
}

// nodeSets has the sets of all nodes for equal pods, so that a large gang does not search the cluster for each of them.
type nodeSets struct {
	pod     *snapshot.Pod
	sorted  []victimSet
	evicted int // how many victims the search had when they were last updated
}

func (n *nodeSets) areFor(p *snapshot.Pod) bool {
	return n.pod.Class == p.Class && n.pod.Request == p.Request
}

// replace replaces the set of a node.
func (n *nodeSets) replace(set victimSet) {
	// It is mostly the first one, whose victims were just evicted.
	switch at := slices.IndexFunc(n.sorted, func(o victimSet) bool { return o.node == set.node }); {
	case at == 0:
		n.sorted = n.sorted[1:]
	case at > 0:
		n.sorted = slices.Delete(n.sorted, at, at+1)
	}
	if set.victims != nil {
		at, _ := slices.BinarySearchFunc(n.sorted, set, compareSets)
		n.sorted = slices.Insert(n.sorted, at, set)
	}
}

// evictSet places a pod on the capacity of the victims of one node, those that lose least.
func (s *search) evictSet(p *snapshot.Pod) (bool, error) {
	s.updateSets(p)
	for k := 0; k < min(maxSets, len(s.sets.sorted)); {
		set := s.setOn(p, s.sets.sorted[k].node) // evictions on other nodes may have ended the right to some victims
		if set.victims == nil || set.cost != s.sets.sorted[k].cost {
			s.sets.replace(set)
			continue
		}
		if ok, err := s.try(p, set.victims); ok || err != nil {
			return ok, err
		}
		k++
	}
	return false, nil
}

// updateSets finds the sets for a pod: after an equal one, only on the nodes of the victims since.
func (s *search) updateSets(p *snapshot.Pod) {
	if s.sets.pod == nil || !s.sets.areFor(p) {
		s.sets = nodeSets{pod: p, evicted: len(s.victims)}
		for _, node := range s.Victims.byNode.names {
			if set := s.setOn(p, node); set.victims != nil {
				s.sets.sorted = append(s.sets.sorted, set)
			}
		}
		slices.SortFunc(s.sets.sorted, compareSets)
	}
	var changed []string
	for _, v := range s.victims[s.sets.evicted:] {
		changed = append(changed, v.nodes...)
	}
	slices.Sort(changed)
	for _, node := range slices.Compact(changed) {
		s.sets.replace(s.setOn(p, node))
	}
	s.sets.evicted = len(s.victims)
}

// setOn returns the smallest set that was found to free enough resources on a node.
func (s *search) setOn(p *snapshot.Pod, node string) victimSet {
	n := s.Nodes.ByName[node]
	if n == nil || s.confined && s.Nodes.Excludes(p, n, &s.Search) || !s.Nodes.Suits(p, n.Node) {
		return victimSet{node: node}
	}
	contested := contestedOn(n, p.RequestOn(n.Node))
	return s.smallestSet(node,
		func(v *Victim) bool { return s.mayEvict(v, contested) },
		func(victims []*Victim) bool { return s.suffices(p, n, victims...) })
}

// smallestSet adds the allowed victims of a node, those that lose least first, until they are enough.
func (s *search) smallestSet(node string, allowed func(*Victim) bool, enough func([]*Victim) bool) victimSet {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	set := victimSet{node: node, cost: cost{queuePriority: math.MinInt}}
	var chosen []*Victim
	for _, v := range s.Victims.byNode.of[node] {
		s.Nodes.Evaluated++
		v = s.Victims.remaining(v)
		if v == nil || overlaps(chosen, v) || !allowed(v) {
			continue
		}
		with := append(slices.Clip(chosen), v)
		if s.Victims.blocked(s.guardedPods(with)) {
			continue
		}
		if enough(with) {
			set.victims = withoutUnneeded(with, enough)
			break
		}
		chosen = with
		s.charge(v) // without it, its queue may be within its quota
	}
	for _, v := range set.victims {
		set.cost = set.cost.plus(v.cost)
	}
	return set
}

// withoutUnneeded drops victims that the later ones make unnecessary. The smallest victims come first.
func withoutUnneeded(victims []*Victim, enough func([]*Victim) bool) []*Victim {
	for k := 0; k < len(victims) && len(victims) > 1; {
		without := slices.Delete(slices.Clone(victims), k, k+1)
		if enough(without) {
			victims = without
		} else {
			k++
		}
	}
	return victims
}

// guardedPods returns the pods of victims that PodDisruptionBudgets still protect from the preemptor.
func (s *search) guardedPods(victims []*Victim) (pods []*snapshot.Pod) {
	for _, v := range victims {
		if until, ends := s.guardedUntil(v); !ends || s.Now.Before(until) {
			pods = append(pods, v.Pods...)
		}
	}
	return pods
}

// overlaps reports whether a victim has pods of another one: the whole gang has those of its elastic replicas.
func overlaps(victims []*Victim, v *Victim) bool {
	return slices.ContainsFunc(victims, func(o *Victim) bool { return o.Gang.ID == v.Gang.ID && (o.Whole || v.Whole) })
}

// contestedOn returns the part of a request that a node is short of; all of it if it is short of nothing.
func contestedOn(n *cluster.Node, request snapshot.Resources) (short snapshot.Resources) {
	for d := range snapshot.NumDimensions {
		if d.Of(request) > d.Of(n.FreeSoon()) {
			d.Set(&short, d.Of(request))
		}
	}
	if short.IsZero() {
		return request
	}
	return short
}
