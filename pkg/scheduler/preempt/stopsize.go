package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
)

// Three protections depend on how much of a gang stops: a PodDisruptionBudget, a quota that covers the gang, and the wait for a move that
// makes it start over. If one of them makes a search fail, and the gang may keep its head, a second search applies them to the reduced stop.

// isJudgedLater reports whether such a protection is put off until a victim has been reduced to the workers that are needed.
func (s *search) isJudgedLater(v *Victim) bool {
	if !s.mayReduce(v) {
		return false
	}
	s.mayJudgeLater = true
	return s.judgesLater
}

// allowsSizes reports whether the protections that were put off allow the victims as they are now.
func (s *search) allowsSizes() bool {
	if !s.judgesLater {
		return true
	}
	victims := s.victims
	if slices.ContainsFunc(victims, s.index.breaksBudget) {
		return false
	}
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	for _, v := range victims {
		s.takeBack(v)
	}
	again := s.newSearch(s.Preemptor)
	again.fullQueue = s.fullQueue
	for _, v := range joinWorkers(victims) {
		isMovedWhole := s.moves() && v.Whole
		if (isMovedWhole && !again.hasRight(v, contest{})) || (!v.IsUnused() && again.isCoveredByQuota(v)) {
			return false
		}
		again.evict(v)
	}
	return true
}

// joinWorkers makes one victim of the workers that leave in place of each whole gang.
func joinWorkers(victims []*Victim) (joined []*Victim) {
	at := map[*gang.Info]int{}
	for _, v := range victims {
		if k, isKnown := at[v.Gang]; isKnown && v.OfMinimum {
			joined[k] = newVictim(v.Gang, slices.Concat(joined[k].Pods, v.Pods), false)
			continue
		}
		if v.OfMinimum {
			at[v.Gang] = len(joined)
		}
		joined = append(joined, v)
	}
	return joined
}
