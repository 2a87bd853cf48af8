package fleet

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// This file says which work survives the replacement of its node.

// findParts finds what has to move off a node. A node that can stay is left only if it becomes empty, because it is paid for otherwise.
func (rn *renewer) findParts(r *renewal) plan.NodeObstacle {
	if r.node.RemovalBlocked != "" && !r.isEnding {
		return plan.IsProtected
	}
	var skipped plan.NodeObstacle
	for _, p := range r.node.Pods {
		mayStay := (p.BelongsToNode && p.BlocksNodeRemoval == "") || (r.leavesSpot && !rn.belongsOnDemand(p))
		if mayStay || rn.leaves(p, r) {
			continue
		}
		v, obstacle := rn.partWith(p, r)
		switch {
		case obstacle == "":
			r.parts = append(slices.DeleteFunc(r.parts, func(o *preempt.Victim) bool { return v.Whole && o.Gang == v.Gang }), v)
		case r.isEnding:
			skipped = obstacle
		default:
			return obstacle
		}
	}
	rn.findEmptiedNodes(r)
	if len(r.parts) == 0 {
		return skipped
	}
	for _, v := range r.parts {
		if obstacle := rn.obstacleToMove(v); obstacle != "" && !r.hasBegun {
			return obstacle
		}
	}
	if r.isEnding {
		return ""
	}
	return rn.obstacleOfAge(r)
}

// leaves reports whether a pod is gone by the end of a renewal. The holder of a shared GPU goes with its last user.
func (rn *renewer) leaves(p *snapshot.Pod, r *renewal) bool {
	return p.GoesSoon() || rn.Victims.IsEvicted(p) || rn.leaving[p] || p.Sharing.HeldGroup != "" ||
		slices.ContainsFunc(r.parts, func(v *preempt.Victim) bool { return v.Gang.ID == p.Gang && (v.Whole || slices.Contains(v.Pods, p)) })
}

func (rn *renewer) findEmptiedNodes(r *renewal) {
	isCounted := func(o *renewal) bool { return slices.Contains(o.emptied, r.node) }
	if !slices.ContainsFunc(rn.active, isCounted) {
		r.emptied = []*snapshot.Node{r.node}
	}
	stays := func(p *snapshot.Pod) bool { return !p.BelongsToNode && !rn.leaves(p, r) }
	for _, v := range r.parts {
		for _, p := range v.Pods {
			n := rn.Nodes.ByName[p.Node]
			if n != nil && rn.Market.WouldTerminate(n) && !slices.Contains(r.emptied, n.Node) && !slices.ContainsFunc(n.Pods, stays) {
				r.emptied = append(r.emptied, n.Node)
			}
		}
	}
}

// partWith returns the pods that move together with one pod, or the reason why it has to stay.
func (rn *renewer) partWith(p *snapshot.Pod, r *renewal) (v *preempt.Victim, obstacle plan.NodeObstacle) {
	g := rn.Gangs[p.Gang]
	switch {
	case g == nil:
		return nil, plan.HasOtherPods
	case p.Terminating:
		return nil, plan.NotSettled
	case g.StaysUp:
		v, obstacle = rn.partOfService(g, p, r)
	case r.buysNothing():
		if k := slices.IndexFunc(r.consolidated, func(o *preempt.Victim) bool { return slices.Contains(o.Pods, p) }); k >= 0 {
			v = r.consolidated[k]
		}
	case r.isEnding && (!r.node.AwaitsSuccessor || !rn.Snapshot.AwaitsSuccessors(g.Gang)):
	case r.isEnding && (g.IsSinglePod() || (g.RunsRayJob() && !survivesLossOf(g, p))):
		v = preempt.WholeOf(g)
	case r.isEnding, survivesLossOf(g, p):
		v = preempt.PartWith(g, p)
	case rn.ResumesAfterMove(g, p), rn.isConsolidated(g, r):
		v = preempt.WholeOf(g)
	}
	isNeeded := func(o *snapshot.Pod) bool { return !isDispensable(g, o) && (isRayWorker(g, o) || !r.buysNothing()) }
	switch {
	case obstacle != "":
		return nil, obstacle
	case !r.isEnding && !g.GetsNewPods():
		return nil, plan.GetsNoNewPods
	case v == nil || (!r.isEnding && !rn.Preemption.MayMove(v)):
		return nil, plan.WouldNotSurvive
	case !v.Whole && !r.isEnding && slices.ContainsFunc(v.Pods, isNeeded):
		return nil, plan.WouldNotSurvive
	case slices.ContainsFunc(v.Pods, func(o *snapshot.Pod) bool { return o.IsPinned || (!r.isEnding && rn.hasProtectedNode(o)) }):
		return nil, plan.IsProtected
	case slices.ContainsFunc(v.Pods, func(o *snapshot.Pod) bool { return rn.leaving[o] || rn.Victims.IsEvicted(o) }):
		return nil, plan.AwaitsTurn
	}
	return v, ""
}

// hasProtectedNode reports whether a pod's node must not be disrupted. A gang that moves leaves its other nodes too. The nodes that capmgr
// launches may all have Karpenter's annotation, so the other one protects them as well.
func (rn *renewer) hasProtectedNode(p *snapshot.Pod) bool {
	n := rn.Snapshot.Node(p.Node)
	return n != nil && (n.RemovalBlocked == "karpenter.sh/do-not-disrupt" || (n.RemovalBlocked != "" && n.Group != ""))
}

func isRayWorker(g *gang.Info, p *snapshot.Pod) bool {
	grp := g.Group(p.Group)
	return grp != nil && grp.Workers != nil
}

// isDispensable reports whether a pod is a Ray worker that is not known to run anything which would be lost. Ray calls a worker idle while a
// program such as torchrun uses its GPUs.
func isDispensable(g *gang.Info, p *snapshot.Pod) bool {
	runsOtherWork := p.RayNode != nil && (p.RayNode.HasDriver || (p.GPUsInUse && !p.RayNode.IdleSince.IsZero()))
	return isRayWorker(g, p) && !p.IsFragile() && !runsOtherWork
}

// survivesLossOf reports whether a Ray program goes on without a worker. Nobody waits for this move, so it takes more evidence than a
// preemption does: the manifest never decides for a RayJob, or for a cluster whose head fails to answer.
func survivesLossOf(g *gang.Info, p *snapshot.Pod) bool {
	if !isDispensable(g, p) || g.Ray.NeedsAllPodsToStart {
		return false
	}
	if g.Ray.Program.IsReported {
		return g.RayAnswers()
	}
	wasAsked := g.RayAnswers() || (g.Ray.Status != nil && !g.Ray.Status.UnreachableSince.IsZero())
	if !g.Ray.Program.ToleratesLoss && (wasAsked || g.RunsRayJob()) {
		return false
	}
	grp, running := g.Group(p.Group), 0
	for _, o := range g.Running {
		if o.Group == p.Group {
			running++
		}
	}
	return !grp.NotElastic && running-grp.Workers.Hosts >= grp.Min
}

func (rn *renewer) isConsolidated(g *gang.Info, r *renewal) bool {
	return r.saving > 0 && rn.isExpensive(r.node) && g.IsSinglePod() && !g.NonPreemptible && !g.LacksQuota &&
		g.Running[0].BlocksNodeRemoval == ""
}

// partOfService returns the replica to which a pod belongs. If its node goes anyway, even the last replica gains from a prepared place.
func (rn *renewer) partOfService(g *gang.Info, p *snapshot.Pod, r *renewal) (*preempt.Victim, plan.NodeObstacle) {
	if g.Kind != "RayCluster" {
		isOther := func(o *gang.Info) bool { return o != g }
		if r.isEnding || slices.ContainsFunc(rn.activeGangsOf(g), isOther) || rn.isConsolidated(g, r) {
			return preempt.WholeOf(g), ""
		}
		return nil, plan.HasLastReplica
	}
	v, serve := preempt.PartWith(g, p), g.Ray.Program.Serve
	isPeer := func(o *snapshot.Pod) bool {
		return o.Group == p.Group && !o.IsIdleRayNode() && !slices.Contains(v.Pods, o)
	}
	isLast := !p.IsIdleRayNode() && !slices.ContainsFunc(g.Members, isPeer)
	if serve.IsKnown {
		isLast = slices.ContainsFunc(v.Pods, func(o *snapshot.Pod) bool { return o.RayWork.HasLastReplica })
	}
	switch {
	case r.isEnding:
	case !isRayWorker(g, p):
		return nil, plan.HasRayHead
	case isLast && (!r.hasBegun || rn.isSettled(g)): // The other replica may just have been moved.
		return nil, plan.HasLastReplica
	case serve.IgnoresDrains && r.saving > 0:
		return nil, plan.LosesTooMuch
	}
	return v, ""
}
