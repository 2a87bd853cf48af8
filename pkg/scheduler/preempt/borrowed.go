package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// One borrowed GPU does not put a team's whole quota at stake if the preemptor has no use for that GPU.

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
