package preempt

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// supplier offers either the unused victims of a search or the others to the placement. That way, nodes are bought after the unused
// victims have gone, and before any work is stopped.
type supplier struct {
	*search
	ofUnused bool
}

// Options implements placement.Supplier. A pod gets the capacity of one victim if that is enough, and otherwise the
// capacity of several on one node. The last resort is to evict its rivals from a whole domain.
func (s supplier) Options(pods []*snapshot.Pod, in *placement.Search) iter.Seq[placement.Option] {
	return func(yield func(placement.Option) bool) {
		p := needyPod{pods[0], in}
		for r := range s.rounds {
			if (r == onlyUnused) != s.ofUnused {
				continue
			}
			if !s.yieldOnOneNode(p, yield) || !s.yieldClearedDomains(p, yield) {
				return
			}
		}
	}
}

// yieldOnOneNode yields the options that evict from the node which the pod then gets. It returns false as soon as yield does.
func (s *search) yieldOnOneNode(p needyPod, yield func(placement.Option) bool) bool {
	for _, find := range [...]func(needyPod) iter.Seq2[[]*Victim, error]{s.largeVictimFirst, s.cheapVictims, s.victimSets, s.conflictingVictims} {
		for victims, err := range find(p) {
			evict := func() (bool, error) {
				for _, v := range victims {
					s.evict(v)
				}
				return err == nil, err
			}
			if !yield(placement.Option{Apply: evict, MayCostMore: s.mayCostMore(victims)}) {
				return false
			}
		}
	}
	return true
}

// mayCostMore reports whether other victims may be better for the whole preemptor than those which are best for its next pod.
func (s *search) mayCostMore(victims []*Victim) bool {
	// In the last round, a later option may come from a team that was above its quota before this search began.
	if s.round == allTeams {
		return true
	}
	if len(s.Pods) == 1 || len(s.Pods) > maxRearranged || len(victims) == 0 {
		return false
	}
	return s.costOfSet(victims)[belowQuota] > 0 || s.hasLargerAlternative(victims[0])
}

// hasLargerAlternative reports whether a victim that serves several of the preemptor's pods may cost less than one like v for each. It
// looks only at the next few victims of the same queue.
func (s *search) hasLargerAlternative(v *Victim) bool {
	if v.Request.MilliGPU == 0 || v.IsUnused() {
		return false
	}
	next, each := s.candidates(s.index.byQueue[v.Gang.Queue]), s.costOf(v)[gpuWork]/v.Request.MilliGPU
	return slices.ContainsFunc(next[:min(len(next), maxRearranged)], func(o *Victim) bool {
		useful := min(o.Request.MilliGPU, s.Request.MilliGPU)
		hasEqualRanks := slices.Equal(o.cost[:gpuWork], v.cost[:gpuWork])
		return hasEqualRanks && useful > v.Request.MilliGPU && o.cost[gpuWork]/useful < each
	})
}

// needyPod is a pod that needs room within the domains that a placement has chosen.
type needyPod struct {
	*snapshot.Pod
	in *placement.Search
}

// Room implements placement.Supplier. It counts all pods that the preemptor might evict, judging only by queues and priorities.
func (s supplier) Room(n *placement.Node) (room snapshot.Resources) {
	for _, v := range s.index.byNode.of[n.Name] {
		if !s.counts(v) {
			continue
		}
		for _, p := range n.Pods {
			isPart := p.Gang == v.Gang.ID && (v.Whole || slices.Contains(v.Pods, p))
			if isPart && !p.Terminating && !s.index.IsEvicted(p) {
				room = room.Add(p.Request)
			}
		}
	}
	return room
}

// counts reports whether Room counts the pods of a victim. Elastic pods count as a part of their gang, unless only they are idle.
func (s supplier) counts(v *Victim) bool {
	switch {
	case s.moves():
		return v.Whole
	case v.IsUnused() != s.ofUnused:
		return false
	case v.IsUnused():
		parts := s.index.ByGang[v.Gang.ID]
		last := parts[len(parts)-1]
		return v.Whole || !last.Whole || !last.IsUnused()
	}
	return v.Whole && (v.Gang.Queue != s.Gang.Queue || v.Gang.Priority < s.Gang.Priority)
}

// HasRegrets implements placement.Supplier.
func (s *search) HasRegrets() bool { return s.hasRegrets }

// Prospects implements placement.Supplier. An eviction adds no nodes.
func (*search) Prospects() []placement.Prospect { return nil }

// Cost implements placement.Supplier. A victim counts together with the work that it would evict in turn.
func (s supplier) Cost() []int64 {
	all, taken := noCost, map[string]snapshot.Resources{}
	for _, v := range s.victims {
		if !s.moves() && !v.Gang.IsAbandoned() {
			taken[v.Gang.Queue] = taken[v.Gang.Queue].Add(v.Request)
		}
	}
	for _, v := range s.victims {
		if v.IsUnused() != s.ofUnused {
			continue
		}
		all.add(s.costOf(v))
		if v.IsUnused() {
			continue
		}
		if s.isWithinQuota(v, s.Queues.Of(v.Gang.Queue), taken[v.Gang.Queue]) {
			all[withinQuota]++
		}
		if !s.moves() && len(s.victims) <= maxRearranged && s.index.outranksAny(v.Gang) {
			for _, other := range s.Displaced(v) {
				all.add(s.costOf(other))
			}
		}
	}
	return all[:]
}

// isWithinQuota reports whether the quota of its own team covered a victim before the search took some resources from that team.
func (s *search) isWithinQuota(v *Victim, team *queue.Queue, taken snapshot.Resources) bool {
	if team == s.own {
		return s.reclaimsFirst
	}
	if s.hasBorrowedModel(v) {
		return false
	}
	if !hasGPUs(v.Gang) && s.Request.MilliGPU > 0 && team.Quota.MilliCPU == snapshot.Unlimited {
		return false
	}
	resource := v.Gang.Allocated.Dominant()
	return resource.Of(team.Working().Add(taken)) <= team.Quota.Of(resource)
}

// suffices reports whether a pod has enough capacity on a node when some victims have gone. A node that the search does not accept
// never suffices. The pod may lack nothing there, and would then contest every resource, and evict for the sake of other pods.
func (s *search) suffices(p needyPod, n *placement.Node, victims ...*Victim) bool {
	isAccepted := n != nil && (p.in.Accept == nil || p.in.Accept(n))
	if !isAccepted || s.Nodes.Excludes(p.Pod, n, p.in) {
		return false
	}
	vacated := n.Vacated()
	for _, v := range victims {
		for _, victim := range v.Pods {
			if victim.Node == n.Name {
				vacated.Leave(victim)
			}
		}
	}
	return vacated.Suffices(p.Pod)
}
