package fleet

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/choose"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// This file weighs a move against what it gains.

const (
	// savingMargin is how many times its cost a move must be expected to save. How long the work goes on is usually a guess.
	savingMargin = 2
	// outdatedMargin is how many times as long as it loses a job must be expected to go on, to be restarted for an outdated node.
	outdatedMargin = 4
)

// notCheaper is the obstacle of a node that only seemed to be needlessly expensive.
const notCheaper plan.NodeObstacle = "no other nodes cost less"

// obstacleOfAge says whether the work on a node is too young for a move, or too near its end. It spares most nodes a trial.
func (rn *renewer) obstacleOfAge(r *renewal) plan.NodeObstacle {
	for _, v := range r.parts {
		least := max(r.group.ScaleDownAfterIdle, rn.Queues.Of(v.Gang.Queue).MinRuntime)
		if !v.Gang.StaysUp || r.buysNothing() {
			least = max(least, minConsolidationAge)
		}
		if policy := r.group.Disruption; policy != nil && r.saving > 0 {
			least = max(least, policy.ConsolidateAfter)
		}
		if v.Started.IsZero() || !rn.HasPassed(v.Started.Add(least)) {
			return plan.JustStarted
		}
		movedToday := func(p *snapshot.Pod) bool {
			return !rn.HasPassed(rn.Snapshot.MovedPods[p.UID].Add(snapshot.RestAfterMove))
		}
		if isReplica := v.Gang.StaysUp || !v.Whole; isReplica && r.saving > 0 && slices.ContainsFunc(v.Pods, movedToday) {
			return plan.JustMoved
		}
		endsSoon := gang.Remaining(v.Gang.Gang, v.Pods[0], rn.Now) < max(time.Hour, outdatedMargin*rn.Preemption.TimeLostByMove(v))
		if r.saving == 0 && !r.hasBegun && !v.Gang.StaysUp && endsSoon {
			return rn.notYetWorthIt()
		}
	}
	if r.saving > 0 && len(r.emptied) == 1 && !rn.paysOff(r, r.group.Price, 0) {
		return rn.notYetWorthIt()
	}
	return ""
}

// notYetWorthIt asks for another look later, because work is expected to go on the longer the older it is.
func (rn *renewer) notYetWorthIt() plan.NodeObstacle {
	rn.RequeueAt(rn.Now.Truncate(minConsolidationAge).Add(minConsolidationAge))
	return plan.LosesTooMuch
}

// paysOff reports whether an hourly saving outweighs the work that a renewal loses, and the given cost of its overlap. The margin applies
// only at the beginning, so that a later decision does not give up the nodes that were bought.
func (rn *renewer) paysOff(r *renewal, saving, overlap snapshot.Dollars) bool {
	if rn.isAskedFor(r) {
		return true
	}
	cost, remaining := choose.InDollars(overlap), time.Duration(0)
	onNode := choose.Rates{Node: r.node.Allocatable, Hourly: choose.InDollars(r.group.PriceIn(r.node.Zone))}
	for _, v := range stakesOf(r.parts) {
		largest := slices.MaxFunc(v.Pods, func(a, b *snapshot.Pod) int { return a.Request.Compare(b.Request) })
		remaining = max(remaining, gang.Remaining(v.Gang.Gang, largest, rn.Now))
		cost += onNode.Of(v.AtStake.Dominant().Only(v.AtStake), rn.Preemption.TimeLostByMove(v))
	}
	if !r.hasBegun {
		cost *= savingMargin
	}
	return choose.InDollars(saving)*remaining.Hours() > cost
}

// stakesOf returns the work that the move of some parts may destroy. If capmgr can only guess that a job survives, that is the whole job,
// because nobody waits for the saving, and a wrong guess makes the job run again.
func stakesOf(parts []*preempt.Victim) (stakes []*preempt.Victim) {
	for _, v := range parts {
		g := v.Gang
		if g.MayFailWithoutWorker() && slices.ContainsFunc(v.Pods, g.MayBeBusy) {
			stakes, v = slices.DeleteFunc(stakes, func(o *preempt.Victim) bool { return o.Gang == g }), preempt.WholeOf(g)
		}
		stakes = append(stakes, v)
	}
	return stakes
}

// obstacleOfPrice compares the nodes that a trial has found with the present ones, and corrects the estimated saving.
func (rn *renewer) obstacleOfPrice(r *renewal, t *trial) plan.NodeObstacle {
	var before, after, risk, overlap snapshot.Dollars
	prices := rn.TrialPurchase(r.parts[0].Gang)
	for _, n := range r.emptied {
		if !slices.Contains(t.nodes, rn.Nodes.ByName[n.Name]) {
			before += prices.PriceOfNode(n)
		}
	}
	for _, n := range t.nodes {
		if !rn.costsNothingMore(n, r) {
			after += prices.PriceOfNode(n.Node)
		}
		if n.Availability == placement.Purchased {
			risk -= prices.PriceOfNode(n.Node)
			overlap += prices.PriceOfNode(n.Node).For(rn.Snapshot.NodeGroup(n.Group).ExpectedBootTime)
		}
	}
	if r.buysNothing() { // Only a node with successors is terminated at once.
		overlap = before.For(r.group.ScaleDownAfterIdle)
	}
	for _, p := range t.purchases {
		risk += p.HourlyPrice()
	}
	switch risk = max(0, risk); {
	case !scaling.IsClearlyLess(after, before) || after+risk >= before:
		return notCheaper
	case !rn.paysOff(r, before-after-risk, overlap):
		return rn.notYetWorthIt()
	}
	r.saving = before - after
	return ""
}

// costsNothingMore reports whether a destination would be billed without the renewal too. A node whose last pods are leaving would not be.
func (rn *renewer) costsNothingMore(n *placement.Node, r *renewal) bool {
	keepsNode := func(p *snapshot.Pod) bool {
		return (!p.BelongsToNode || p.BlocksNodeRemoval != "") && !p.GoesSoon() && !rn.Victims.IsEvicted(p)
	}
	isInUse := slices.ContainsFunc(n.Pods, keepsNode) || slices.Contains(r.emptied, n.Node)
	return isInUse || (r.buysNothing() && rn.Market.Limits.IsPaidAnyway(n))
}
