package preempt

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file finds the victims that make room within the limits of Queues. It does not matter on which nodes they run.

// evictForLimits evicts victims until the preemptor fits within the limits of its queues, and reports whether that was possible. owners has
// the victims that give up only their room, because their GPUs are within their quota for a model.
func (s *search) evictForLimits() (owners []*Victim, ok bool) {
	if s.moves() {
		return nil, true
	}
	for {
		exceeded := s.exceeded()
		if exceeded == nil {
			s.spareSmallerVictims()
			return slices.DeleteFunc(owners, func(v *Victim) bool { return !slices.Contains(s.victims, v) }), true
		}
		victim := s.victimFor(exceeded)
		if victim == nil && exceeded.Model != "" { // Room in another model may do as well.
			for _, other := range s.Quotas.ExceededModels(s.Gang, s.Pods, queue.Allocated)[1:] {
				victim = cmp.Or(victim, s.victimFor(other))
			}
		}
		if victim == nil {
			return owners, false
		}
		if !victim.IsUnused() && s.modelRightsOver(victim).isProtected {
			owners = append(owners, victim)
		}
		s.evict(victim)
		s.hasEvictedForLimits = true
	}
}

// spareSmallerVictims takes back the victims that the last one has made needless for the limits. The preemptor would otherwise settle on
// their nodes, and never find out that new or booting ones would do.
func (s *search) spareSmallerVictims() {
	if len(s.victims) < 2 {
		return
	}
	last, rights := s.victims[len(s.victims)-1], s.rights()
	for _, v := range slices.Backward(s.victims) {
		if v.IsUnused() || v.Gang == last.Gang || v.Request.MilliGPU >= last.Request.MilliGPU {
			continue
		}
		checkpoint := s.Journal.Checkpoint()
		if s.takeBack(v); s.exceeded() != nil || s.rights() != rights {
			s.Journal.Rollback(checkpoint)
		}
	}
}

// withoutGPUsOf narrows the nodes that a search accepts to those on which none of some victims has GPUs. accept may be nil.
func withoutGPUsOf(victims []*Victim, accept func(*placement.Node) bool) func(*placement.Node) bool {
	if len(victims) == 0 {
		return accept
	}
	isClosed := map[string]bool{}
	for _, v := range victims {
		for _, p := range v.Pods {
			isClosed[p.Node] = isClosed[p.Node] || p.Request.MilliGPU > 0
		}
	}
	return func(n *placement.Node) bool { return !isClosed[n.Name] && (accept == nil || accept(n)) }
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
				lacking := exceeded.Used + exceeded.Requested - exceeded.Allowed
				if largest := s.onlyLargestBorrowed(accept, func(v *Victim) int64 { return min(exceeded.Of(v.Pods), lacking) }); largest != nil {
					accept = largest
				}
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
