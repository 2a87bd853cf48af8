package preempt

import (
	"iter"
	"slices"
	"sort"
)

// This file finds victims in the order of their cost, which usually saves looking at every node.

// candidates returns the victims of a queue that the current round has to look at, the cheapest first.
func (s *search) candidates(q *queueVictims) []*Victim {
	if s.round == onlyUnused && q.unused == 0 {
		return nil
	}
	all := s.index.candidates(q, s.Now)
	if s.round == onlyUnused {
		return all[:sort.Search(len(all), func(k int) bool { return !all[k].IsUnused() })]
	}
	return all
}

// cheapest returns the accepted victim that costs least, or nil if there is none. accept has to check the right to evict it.
func (s *search) cheapest(accept func(*Victim) bool) *Victim {
	isEntitled := s.isEntitled()
	mayGiveWay := func(q *queueVictims) bool { return isEntitled || !s.needsShareFor(q) || q.unused > 0 }
	first, bound := s.cheapestQueue(mayGiveWay)
	if first == nil {
		return nil
	}
	var best pricedVictim
	s.findCheaper(&best, first, accept)
	if best.victim != nil && best.cost == bound { // This saves checking a victim in each queue.
		return best.victim
	}
	for _, q := range s.index.queues {
		if q != first && mayGiveWay(q) {
			s.findCheaper(&best, q, accept)
		}
	}
	return best.victim
}

// needsShareFor reports whether the work of a queue gives way only for a quota or a fair share.
func (s *search) needsShareFor(q *queueVictims) bool { return !s.moves() && q.name != s.Gang.Queue }

// cheapestQueue returns the chosen queue with the cheapest candidate, and the least that this candidate costs.
func (s *search) cheapestQueue(chosen func(*queueVictims) bool) (cheapest *queueVictims, least cost) {
	for _, q := range s.index.queues {
		if !chosen(q) {
			continue
		}
		if candidates := s.candidates(q); len(candidates) > 0 {
			if bound := s.boundOf(candidates[0], q); cheapest == nil || bound.compare(&least) < 0 {
				cheapest, least = q, bound
			}
		}
	}
	return cheapest, least
}

// boundOf returns what a candidate costs the preemptor at least. Sorting its queue has already filled in the lost work.
func (s *search) boundOf(v *Victim, q *queueVictims) cost {
	c := v.cost
	c[priority] = s.priorityOf(v, q)
	return c
}

// findCheaper replaces the best victim so far if a queue has an accepted one that costs less.
func (s *search) findCheaper(best *pricedVictim, q *queueVictims, accept func(*Victim) bool) {
	isCheaper := func(c cost) bool { return best.victim == nil || c.compare(&best.cost) < 0 }
	needsShare := s.needsShareFor(q)
	for _, v := range s.candidates(q) {
		if !isCheaper(s.boundOf(v, q)) {
			return
		}
		s.Nodes.Evaluated++
		if needsShare && !v.IsUnused() {
			if !s.mayReclaimAny(q) {
				s.noteRefusal(v)
				return
			}
			needsShare = false
		}
		if v = s.remaining(v); v != nil && accept(v) {
			if c := s.costOf(v); isCheaper(c) {
				*best = pricedVictim{v, c}
			}
		}
	}
}

// cheapVictims yields victims that make room for a pod by themselves, the cheapest first. Sets of smaller victims come before them if they
// cost less.
func (s *search) cheapVictims(p needyPod) iter.Seq2[[]*Victim, error] {
	return func(yield func([]*Victim, error) bool) {
		// The sets for each node are faster if they already exist, or if the domain is small. A thorough search cannot rely on them
		// alone, because each node has only one set.
		if (s.sets[s.round].areFor(p) || p.Requirement() != nil) && !p.in.IsThorough() {
			return
		}
		for tried := []*Victim(nil); len(tried) < maxSets; {
			one, refused := s.cheapestSufficient(p, tried)
			if one == nil {
				return
			}
			if len(tried) == 0 {
				if set := s.cheaperSet(p, one, refused); set != nil && !yield(set, nil) {
					return
				}
			}
			if !yield([]*Victim{one}, nil) {
				return
			}
			tried = append(tried, one)
		}
	}
}

// cheapestSufficient returns the cheapest victim that is enough for a pod and has not been tried, and the victims that it passed on the way.
func (s *search) cheapestSufficient(p needyPod, tried []*Victim) (one *Victim, refused []*Victim) {
	one = s.cheapest(func(v *Victim) bool {
		isEnough := !slices.ContainsFunc(tried, v.isSame) && slices.ContainsFunc(v.nodes, func(node string) bool {
			n := s.Nodes.ByName[node]
			return s.suffices(p, n, v) && s.isAllowedOn(p, n, v)
		})
		if !isEnough {
			refused = append(refused, v)
		}
		return isEnough
	})
	return one, refused
}

// cheaperSet returns a set that makes room for a pod and costs less than one victim, or nil if there is none. Each victim of such a set
// costs less too, so only the nodes with several refused victims can have one.
func (s *search) cheaperSet(p needyPod, one *Victim, refused []*Victim) []*Victim {
	best, onNode := victimSet{cost: s.costOf(one)}, map[string]int{}
	for _, v := range refused {
		for _, node := range v.nodes {
			onNode[node]++
			if onNode[node] != 2 {
				continue
			}
			if set := s.setOn(p, node); len(set.victims) > 1 && compareSets(set, best) < 0 {
				best = set
			}
		}
	}
	return best.victims
}
