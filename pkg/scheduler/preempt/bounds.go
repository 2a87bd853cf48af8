package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// MostInOwnQueue returns an upper bound for the thousandths of GPUs that a gang may evict in its own queue, without moving them.
func (x *Index) MostInOwnQueue(g *gang.Info) (milliGPU int64) {
	q := x.byQueue[g.Queue]
	if q == nil || (q.unused == 0 && !x.outranksAny(g)) {
		return 0
	}
	for _, v := range q.victims {
		if v.IsUnused() || v.Gang.Priority < g.Priority {
			milliGPU += v.Request.MilliGPU
		}
	}
	return milliGPU
}

// needsNoVictims reports whether the cheapest placement has no victims, judging by the one just found. The search then comes to nothing, so
// it need not compare the offers. Any new nodes are better than stopping work, but unused victims may save some of them.
func (s *search) needsNoVictims() bool {
	return len(s.victims) == 0 && (!s.HasUnused() || !s.unusedMayMakeRoom())
}

// unusedMayMakeRoom reports whether another placement could have a use for unused victims. Most of them are the heads of finished jobs on
// nodes without GPUs, where only a pod without GPUs could need their place.
func (s *search) unusedMayMakeRoom() bool {
	mayNeedPlace := func(p *snapshot.Pod) bool {
		n := s.Nodes.NodeOf(p)
		return p.Request.MilliGPU == 0 && (n.Availability != placement.Free || n.Allocatable.MilliGPU > 0)
	}
	return s.Gang.Topology != nil || s.Nodes.DependsOnOthers(s.Pods...) ||
		slices.ContainsFunc(s.Pods, mayNeedPlace) || slices.ContainsFunc(s.index.unused.names, s.isGPUNode)
}
