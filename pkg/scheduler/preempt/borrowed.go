package preempt

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file keeps the quota of a borrowing team safe where its borrowed GPUs are of no use to the preemptor, or are enough for it.

// isCoveredByQuota reports whether a victim stays because its team borrows no GPUs that the preemptor could use. That protects only a
// victim whose stop would put the team further below its quota than it is above it now.
func (s *search) isCoveredByQuota(v *Victim) bool {
	_, team := queue.Branches(s.own, s.Queues.Of(v.Gang.Queue))
	if team == nil || s.moves() || s.isAboutStake || s.NeedsRoom || (s.fullQueue != nil && team.IsBelow(s.fullQueue)) {
		return false
	}
	if s.modelRightsOver(v).isOwed {
		return false
	}
	above := team.Working().MilliGPU - team.Quota.Of(snapshot.GPU)
	if below := v.Request.MilliGPU - above; above <= 0 || below <= above || above > s.uselessGPUs(team) || s.isJudgedLater(v) {
		return false
	}
	if s.protected == nil {
		s.protected = &Protection{Victim: v, IsCoveredByQuota: true}
	}
	return true
}

// uselessGPUs returns the thousandths of GPUs that a team works with on nodes where the preemptor could not run even if they were empty.
func (s *search) uselessGPUs(team *queue.Queue) int64 {
	if known, ok := s.useless[team]; ok {
		return known
	}
	var running, useless, uselessPlaced int64
	for _, q := range team.WithDescendants() {
		for g := range q.Gangs {
			for _, p := range g.Running {
				if p.Request.MilliGPU == 0 || g.IsAbandoned() || s.index.IsEvicted(p) {
					continue
				}
				running += p.Request.MilliGPU
				if n := s.Nodes.ByName[p.Node]; n == nil || !s.couldUse(n.Node) {
					useless += p.Request.MilliGPU
				}
			}
			for _, c := range s.Nodes.PlacedSince(0, g.ID) {
				if !s.couldUse(c.Node) {
					uselessPlaced += c.Pod.Request.MilliGPU
				}
			}
		}
	}
	// Pods that the decision has placed are work only in a trial that assumes their start.
	useless += min(uselessPlaced, max(0, team.Working().MilliGPU-running))
	if s.useless == nil {
		s.useless = map[*queue.Queue]int64{}
	}
	s.useless[team] = useless
	return useless
}

// couldUse reports whether any of the preemptor's pods could use the GPUs of a node if it were empty.
func (s *search) couldUse(n *snapshot.Node) bool {
	return s.Request.MilliGPU == 0 || slices.ContainsFunc(s.Pods, func(p *snapshot.Pod) bool {
		return p.Request.MilliGPU > 0 && p.RequestOn(n).FitsIn(n.Allocatable) && s.Nodes.Suits(p, n)
	})
}

// largeVictimFirst yields the largest victim that makes room for a pod and leaves its queue its quota, if the search begins with that one.
func (s *search) largeVictimFirst(p needyPod) iter.Seq2[[]*Victim, error] {
	return func(yield func([]*Victim, error) bool) {
		isInUse := func(v *Victim) bool { return !v.IsUnused() }
		if !s.takesLargeFirst || s.round != onlyBorrowers || slices.ContainsFunc(s.victims, isInUse) {
			return
		}
		accept := func(v *Victim) bool {
			makesRoom := func(node string) bool { return s.suitsLargestPod(node) && s.suffices(p, s.Nodes.ByName[node], v) }
			return v.Gang.Queue != s.Gang.Queue && slices.ContainsFunc(v.nodes, makesRoom) && s.mayEvict(v, snapshot.GPU.Only(p.Request))
		}
		frees := func(v *Victim) int64 { return min(v.Request.MilliGPU, s.Request.MilliGPU) }
		if largest := s.onlyLargestBorrowed(accept, frees); largest != nil {
			if v := s.cheapest(largest); v != nil {
				yield([]*Victim{v}, nil)
			}
		}
	}
}

// onlyLargestBorrowed narrows a choice to the victims that free most of what is needed, and leave their queues their quota. It returns nil
// if there are none.
func (s *search) onlyLargestBorrowed(accept func(*Victim) bool, frees func(*Victim) int64) func(*Victim) bool {
	useOf := func(v *Victim) int64 {
		if s.queuesBelowQuota(v, v.Request.MilliGPU) > 0 || !accept(v) {
			return 0
		}
		return frees(v)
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
		return nil
	}
	return func(v *Victim) bool { return useOf(v) == most }
}
