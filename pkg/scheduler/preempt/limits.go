package preempt

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file finds the victims that make room within the limits of Queues. It does not matter on which nodes they run.

// evictForLimits evicts victims until the preemptor fits within the limits of its queues, and reports whether that was possible.
func (s *search) evictForLimits() bool {
	for {
		exceeded := s.exceeded()
		if exceeded == nil {
			return true
		}
		victim := s.victimFor(exceeded)
		if victim == nil && exceeded.Model != "" { // Room in another model may do as well.
			for _, other := range s.Quotas.ExceededModels(s.Gang, s.Pods, queue.Allocated)[1:] {
				victim = cmp.Or(victim, s.victimFor(other))
			}
		}
		if victim == nil {
			return false
		}
		s.evict(victim)
		s.hasEvictedForLimits = true
	}
}

// victimFor returns the cheapest victim that frees some of an exceeded limit, or nil if there is none. A queue that is above its share of
// the limited resource comes first, and then a queue that is above its share of anything else that the preemptor requests.
func (s *search) victimFor(exceeded *queue.Exceeded) *Victim {
	helps := func(v *Victim) bool {
		return s.makesRoomIn(exceeded, v) && !slices.ContainsFunc(s.passedOver, v.isSame)
	}
	s.needsOnlyTotal = exceeded.Model == ""
	defer func() { s.needsOnlyTotal = false }()
	for range s.rounds {
		for _, contested := range [...]snapshot.Resources{exceeded.Resource.Only(s.Request), s.Request} {
			accept := func(v *Victim) bool { return helps(v) && s.mayEvict(v, contested) }
			if s.takesLargeFirst && len(s.victims) < maxRearranged {
				accept = s.onlyLargestBorrowed(exceeded, accept)
			}
			if victim := s.cheapest(accept); victim != nil {
				return victim
			}
		}
	}
	return nil
}

func (s *search) makesRoomIn(limit *queue.Exceeded, v *Victim) bool {
	counts := (!limit.Quota || v.Gang.NonPreemptible) && s.Queues.ByName[v.Gang.Queue].IsBelow(limit.Queue)
	return counts && limit.Of(v.Pods) > 0
}

// onlyLargestBorrowed narrows a choice to the victims that free most of what a limit lacks, and leave their queues their quota. It returns
// the choice unchanged if there are none.
func (s *search) onlyLargestBorrowed(exceeded *queue.Exceeded, accept func(*Victim) bool) func(*Victim) bool {
	useOf := func(v *Victim) int64 {
		if s.queuesBelowQuota(v, v.Request.MilliGPU) > 0 || !accept(v) {
			return 0
		}
		return min(exceeded.Of(v.Pods), exceeded.Used+exceeded.Requested-exceeded.Allowed)
	}
	var most int64
	for _, q := range s.index.queues {
		for _, v := range s.candidates(q) {
			s.Nodes.Evaluated++
			if v = s.remaining(v); v != nil {
				most = max(most, useOf(v))
			}
		}
	}
	if most == 0 {
		return accept
	}
	return func(v *Victim) bool { return useOf(v) == most }
}
