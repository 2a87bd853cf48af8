package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// The GPU quota lifts no scaling limit. It matters only for a queue without scaling settings, and for evictions that make others buy.

// getsEmptyNode reports whether a pod may start on an empty node although its queue has no valid scaling settings.
func (s *Starts) getsEmptyNode(a placement.Arrival) bool {
	g := a.Gang
	if a.Pod.Node != "" || g.RestartOf != nil || s.isWithinQuota(a) {
		return true
	}
	// Any waiting replica could pass for the one that is moved, so replicas get only the planned destinations.
	isExempt := g.Kind != "Pod" && s.decision.IsExempt(g, firstPod(a), NoSettings)
	return isOfMinimum(a) && (isExempt || s.evictsOwnWork(a, anyWork))
}

// isWithinQuota reports whether the GPU quota covers a pod. It covers a pod without GPUs, such as a Ray head, only as a part of a minimum
// with GPUs. Otherwise, it would allow any number of CPU nodes.
func (s *Starts) isWithinQuota(a placement.Arrival) bool {
	if s.granted[a.Pod] {
		return true
	}
	gpus := a.Gang.MissingRequest.MilliGPU
	if !isOfMinimum(a) {
		gpus = gang.Sum(a.Together).MilliGPU
	}
	gpus = max(gpus, a.Pod.RequestOn(a.Node.Node).MilliGPU) // A request for GPU memory has a size only on a node.
	return gpus > 0 && s.decision.IsWithinGPUQuota(a.Gang, gpus)
}

// Commit is called when some pods have got their capacity and count for their queue.
func (s *Starts) Commit(g *gang.Info, placed []snapshot.PlannedChange) {
	hasGPUs := func(c snapshot.PlannedChange) bool { return c.Pod.Request.MilliGPU > 0 }
	if s == nil || !s.decision.IsWithinGPUQuota(g, 0) || !slices.ContainsFunc(placed, hasGPUs) {
		return
	}
	for _, c := range placed {
		if !s.granted[c.Pod] && s.restrict(g.Queue, c.Node.Group) {
			s.granted[c.Pod] = true
			s.journal.Record(func() { delete(s.granted, c.Pod) })
		}
	}
}

// AllowsEviction reports whether some pods of a gang may evict a victim of another queue. They must be able to pay for the whole node if
// the victim leaves them alone on it. Beyond their quota, that also applies if the victim would buy another node instead.
func (s *Starts) AllowsEviction(g *gang.Info, pods, victim []*snapshot.Pod) bool {
	return s == nil || !slices.ContainsFunc(victim, func(p *snapshot.Pod) bool {
		a := placement.Arrival{Pod: pods[0], Node: s.nodes.ByName[p.Node], Gang: g, Together: pods}
		if a.Node == nil || !s.IsLimited(a) {
			return false
		}
		other := s.snapshot.Gang(p.Gang)
		if other == nil || other.Queue == g.Queue || (isOfMinimum(a) && len(g.Running) > 0) {
			return false
		}
		isLeftAlone := s.leavesTo(pods, victim, a.Node)
		if (!isLeftAlone && s.isWithinQuota(a)) || len(s.exceeded(a, true)) == 0 {
			return false
		}
		return (isLeftAlone || s.wouldBuyInstead(other, p)) && !s.keepsPermission(a)
	})
}

// wouldBuyInstead reports whether a gang could buy a node for a pod that it loses.
func (s *Starts) wouldBuyInstead(g *snapshot.Gang, p *snapshot.Pod) bool {
	if g.End != nil {
		return false
	}
	freedOf := func(queue string) amount {
		on := s.touch(s.snapshot.Node(p.Node)).before
		others := slices.DeleteFunc(slices.Clone(on.gangs), func(o occupant) bool { return o.gang == g })
		return s.chargeOf(queue, on.node, on.gangs).plus(s.chargeOf(queue, on.node, others), -1)
	}
	queues := s.pathOf(g.Queue)
	staysRefused := s.refusedDespite(queues, freedOf)
	return slices.ContainsFunc(s.onSale(g.Queue, p), func(in *snapshot.NodeGroup) bool {
		if staysRefused(in) {
			return false
		}
		e := s.Refusal(queues, in, 1)
		if e == nil || e.Queue == "" || !e.Kind.CountsExistingNodes() {
			return e == nil
		}
		return e.Used-e.Kind.measure(freedOf(e.Queue))+e.Needed() <= e.Allowed
	})
}

// leavesTo reports whether some of the pods are on a node already, and no running work would stay there without the victim.
func (s *Starts) leavesTo(pods, victim []*snapshot.Pod, n *placement.Node) bool {
	stays := func(p *snapshot.Pod) bool {
		return !p.BelongsToNode && !p.GoesSoon() && !s.decision.IsEvicted(p) && !slices.Contains(victim, p)
	}
	isHere := func(p *snapshot.Pod) bool { return s.nodes.NodeOf(p) == n }
	return !slices.ContainsFunc(n.Pods, stays) && slices.ContainsFunc(pods, isHere)
}
