package explain

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// The reason of a result says why the last way has failed. This file handles the results for which that would mislead the user.

// busyNodeTexts is for pods that no node group can serve, but that fit an existing node once another workload has left it. The result is nil
// for all other pods.
func (x *Explainer) busyNodeTexts(r *facts.Result) *resultTexts {
	if r.Reason != plan.NoMatchingNodeGroup || r.MaxGPUs > 0 || r.Autoscaler != nil || r.Item == nil || r.Nodes == nil || len(r.Nodes.Obstacles) == 0 {
		return nil
	}
	u, nearest := r.Unavailable, &r.Nodes.Obstacles[0]
	hasOwnAdvice := u.Outlasts || u.Zone != nil || u.Ambiguous[0] != ""
	if hasOwnAdvice || nearest.Kind != placement.Full || r.Nodes.Pod.Group != u.Pod.Group || !x.fitEmptyNodes(r) {
		return nil
	}
	user := x.largestOn(nearest, r.Item.Gang)
	if user == nil {
		return nil
	}
	others, noGroup := x.othersOf(r), x.Text(r).Capitalized()
	return &resultTexts{
		reason: plan.NoNodeFits, message: message.Sentences(x.NodesText(r), others.text),
		background: noGroup, withRights: message.Sentences(noGroup, others.background),
		nextAction: message.Format("It starts when enough other workloads end, such as %s", user.Ref().Mention()),
		advice:     message.Plain("To start it sooner, ask an administrator for a suitable node group"),
	}
}

// fitEmptyNodes reports whether the existing nodes would have enough resources for the pods of the role that does not fit.
func (x *Explainer) fitEmptyNodes(r *facts.Result) bool {
	p := r.Nodes.Pod
	lacking := countOf(r.Item.Pods, p.Group) + countOf(r.Item.Gang.Running, p.Group)
	for _, n := range x.Snapshot.Nodes {
		if lacking == 0 {
			break
		}
		if n.Usable && x.Nodes.MayEverUse(r.Item.Gang.Gang, p, n) {
			for free := n.Allocatable; lacking > 0 && p.Request.FitsIn(free); free = free.Sub(p.Request) {
				lacking--
			}
		}
	}
	return lacking == 0
}

// brokenGroupTexts is for a node group that has a limit of 0 only because its provider cannot launch nodes. The result is nil otherwise.
func brokenGroupTexts(r *facts.Result) *resultTexts {
	if r.Reason != plan.ScalingLimitReached || r.Autoscaler != nil || r.Unavailable == nil || r.Unavailable.Limit.ProviderLimit == "" {
		return nil
	}
	g := r.Unavailable.Limit.Group
	k := slices.IndexFunc(g.ProviderLimits, func(l snapshot.ProviderLimit) bool { return l.IsFault })
	if k < 0 {
		return nil
	}
	text := message.Format("node group %s cannot launch nodes from %s", g.Name, g.ProviderLimits[k].Name)
	return &resultTexts{
		reason: plan.CapacityUnavailable, needsAction: true, message: text,
		nextAction: message.Plain("It starts when capacity is free or the node group can launch nodes again"),
		advice:     message.Plain("Ask an administrator to run capmgr doctor, and to correct the node group"),
	}
}
