package fleet

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// trial is where the parts of a renewal would run.
type trial struct {
	// destinations has the places of each part, and nodes has all of their nodes.
	destinations [][]snapshot.Place
	nodes        []*placement.Node
	purchases    []*scaling.Purchase
	requests     []plan.Step
}

// findSuccessors places the successors of all parts, and then buys, keeps or uses their nodes.
func (rn *renewer) findSuccessors(r *renewal) plan.NodeObstacle {
	if r.saving > 0 && rn.getsNewWork(r.node) {
		return plan.JustStarted
	}
	for _, v := range r.parts {
		// The queue stops paying for the node only when all have left. However, a pod that has yet to move still attracts its peers.
		if !slices.ContainsFunc(v.Pods, requiresPeers) {
			rn.assumeEvicted(v)
		}
	}
	slices.SortStableFunc(r.parts, inOrderOfChoice)
	t := &trial{}
	for k := range r.parts {
		if obstacle := rn.placeSuccessors(r, r.parts[k:], t); obstacle != "" {
			return obstacle
		}
	}
	if r.group.Outage != nil && !r.isEnding { // If the move went wrong, no new node could make up for it.
		return plan.NoSuccessor
	}
	if r.saving > 0 {
		if obstacle := rn.obstacleOfPrice(r, t); obstacle != "" {
			return obstacle
		}
	}
	if r.buysNothing() && !rn.keeper.staysWarmWithout(r.node) {
		return notCheaper
	}
	if len(t.requests) > 0 {
		if obstacle := rn.obstacleToRequests(r, t); obstacle != "" {
			return obstacle
		}
		rn.requests = t.requests
	}
	areUsable := true
	for _, n := range t.nodes {
		rn.AwaitedNodes = append(rn.AwaitedNodes, n.Name, n.InstanceID)
		areUsable = areUsable && n.Availability == placement.Free
	}
	for k := 0; k < len(r.parts) && areUsable; k++ {
		reason := explain.ToReplaceNode(r.parts[k].Gang, r.node, r.report(""))
		r.moves = append(r.moves, facts.Eviction{Victim: r.parts[k], Relocates: true, Destinations: t.destinations[k], Reason: reason})
	}
	return ""
}

// inOrderOfChoice puts services first, and then the largest parts. A job could otherwise take the successors of a service in exchange for its
// own nodes, which a service does not accept.
func inOrderOfChoice(a, b *preempt.Victim) int {
	switch {
	case a.Gang.StaysUp == b.Gang.StaysUp:
		return b.Request.Compare(a.Request)
	case a.Gang.StaysUp:
		return -1
	}
	return 1
}

func (rn *renewer) assumeEvicted(v *preempt.Victim) {
	for _, p := range v.Pods {
		if !rn.leaving[p] {
			rn.Nodes.Evict(p, 1)
			rn.leaving[p] = true
			rn.Journal.Record(func() { delete(rn.leaving, p) })
		}
	}
}

func requiresPeers(p *snapshot.Pod) bool {
	if p.Object == nil || p.Object.Spec.Affinity == nil || p.Object.Spec.Affinity.PodAffinity == nil {
		return false
	}
	return len(p.Object.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution) > 0
}

func (rn *renewer) getsNewWork(n *snapshot.Node) bool {
	return slices.ContainsFunc(rn.Nodes.Changes, func(c snapshot.PlannedChange) bool { return c.Node == n && c.Pod.Node == "" })
}

func (rn *renewer) obstacleToRequests(r *renewal, t *trial) plan.NodeObstacle {
	for _, v := range r.parts {
		if obstacle := rn.obstacleToMove(v); obstacle != "" {
			return obstacle
		}
	}
	awaitsProbe := func(p *scaling.Purchase) bool { return rn.Market.Postponed([]*scaling.Purchase{p})[p] }
	// The trial takes the pods for gone, so it cannot tell whether an exchange would still work while they wait for their successors.
	canAwaitExchange := !r.isEnding && rn.finder.IsExchanging()
	if slices.ContainsFunc(t.purchases, awaitsProbe) || canAwaitExchange || rn.finder.SpoiledExchange(nil) != nil {
		return plan.AwaitsTurn
	}
	return rn.obstacleToPurchase(r)
}

// placeSuccessors adds the first of some parts to a trial. Its pods choose their nodes as new pods would.
func (rn *renewer) placeSuccessors(r *renewal, parts []*preempt.Victim, t *trial) plan.NodeObstacle {
	v := parts[0]
	rn.Current = v.Gang.Gang
	rn.assumeEvicted(v)
	again, pods := v.Gang.Moved(v.Pods, func(p *snapshot.Pod) bool { return rn.leaving[p] })
	item := &queue.Item{Gang: again, Pods: pods}
	if len(again.Missing) == 0 && rn.suitsSpot(v.Gang, v.Pods[0]) {
		item.Unit = &gang.Unit{}
	}
	if r.saving > 0 || !rn.Snapshot.IsSpot(r.node) { // Pods that already run on Spot nodes may have no choice.
		rn.filter.ShunSpotForMove(item)
	}
	if rn.goesOnPaying(v.Gang.Queue, r) {
		rn.Starts.DenyCredit(again)
	}
	purchase := rn.NewPurchase(again)
	purchase.Replace(r.node, len(t.requests), r.saving > 0 || r.leavesSpot)
	purchase.IsPatient = !r.isEnding && !purchase.IsRanked()
	accept := func(n *placement.Node) bool { return rn.maySucceed(n, r, v, purchase) }
	if !rn.placeOnExisting(item, r, accept) {
		if r.buysNothing() {
			return notCheaper
		}
		followers := rn.Market.Followers
		rn.Market.Followers = followersAmong(parts[1:])
		why := purchase.AddSuccessors(pods, accept)
		isOverpriced := why == nil && purchase.IsPatient && purchase.Shortage(pods) != nil
		switch rn.Market.Followers = followers; {
		case why != nil:
			return rn.awaitSuccessors(r, item, why)
		case isOverpriced:
			return rn.tryNextMinute(plan.NoSuccessor)
		}
		t.purchases, t.requests = append(t.purchases, purchase), append(t.requests, purchase.Steps()...)
	}
	var places []snapshot.Place
	for _, p := range pods {
		n := rn.Nodes.NodeOf(p)
		places = append(places, snapshot.Place{Subgroup: p.Group, Node: n.Ref()})
		if !slices.Contains(t.nodes, n) {
			t.nodes = append(t.nodes, n)
		}
	}
	t.destinations = append(t.destinations, places)
	return ""
}

// goesOnPaying reports whether a queue keeps work on the node of a renewal. That work takes over the share of the pods that leave, so a
// credit for them would put the queue above its limits for good, and further with each replica that fills the gap and moves in turn.
func (rn *renewer) goesOnPaying(queue string, r *renewal) bool {
	return !r.isEnding && slices.ContainsFunc(r.node.Pods, func(p *snapshot.Pod) bool {
		g := rn.Gangs[p.Gang]
		return g != nil && g.Queue == queue && !p.BelongsToNode && !rn.leaves(p, r)
	})
}

// placeOnExisting places an item without a purchase. The nodes that were bought for a renewal go first, so that it does not take the
// successors of another one.
func (rn *renewer) placeOnExisting(item *queue.Item, r *renewal, accept func(*placement.Node) bool) bool {
	own := rn.Snapshot.Renewals[r.node.Name].Successors
	isOwn := func(n *placement.Node) bool { return slices.Contains(own, n.InstanceID) && accept(n) }
	return (len(own) > 0 && rn.finder.Place(item, placement.Search{UpTo: placement.Booting, Accept: isOwn}).Holds) ||
		rn.finder.Place(item, placement.Search{UpTo: placement.Booting, Accept: accept}).Holds
}

// maySucceed reports whether a part may move to a node, which may be a template.
func (rn *renewer) maySucceed(n *placement.Node, r *renewal, v *preempt.Victim, prices *scaling.Purchase) bool {
	isLeft := func(o *renewal) bool { return slices.Contains(o.emptied, n.Node) }
	isToGo := n.IsOutdated() && !rn.Snapshot.Scheduling.KeepsOutdatedNodes
	_, isHeld := rn.held[n]
	if n.Node == r.node || isToGo || isHeld && !v.RunsOn(n.Name) || slices.ContainsFunc(rn.active, isLeft) {
		return false
	}
	hasOwnHead := slices.ContainsFunc(v.Pods, func(p *snapshot.Pod) bool { return p.Node == n.Name && p.Request.MilliGPU == 0 })
	g := rn.Snapshot.NodeGroup(n.Group)
	switch {
	case r.isEnding, hasOwnHead:
		return true
	case rn.Snapshot.IsSpot(n.Node) && rn.belongsOnDemand(v.Pods[0]):
		return false
	case r.saving == 0:
		return g == nil || rn.staysFor(v, n, r) || !rn.wouldBeExpensive(n, r, v, prices)
	case g == nil: // Its price is unknown, and its autoscaler may be about to remove it.
		return v.RunsOn(n.Name) || (r.buysNothing() && n.Zone == r.node.Zone)
	case !prices.MayStandIn(g, r.group, v.Request) && !rn.isAskedFor(r):
		return false
	case v.Gang.StaysUp && n.RunsWork() && !rn.staysFor(v, n, r):
		return false
	case r.buysNothing():
		isAwaited := n.IsVacant() && rn.Snapshot.IsSuccessor(n.InstanceID)
		return !isAwaited && (n.Zone == r.node.Zone || v.RunsOn(n.Name))
	}
	return rn.staysFor(v, n, r) || scaling.IsClearlyLess(prices.PriceOfNode(n.Node), prices.PriceOfNode(r.node))
}

// staysFor reports whether a node was bought for a part, or would keep running without it. A service outlasts every job, and would then
// pay for the job's node alone.
func (rn *renewer) staysFor(v *preempt.Victim, n *placement.Node, r *renewal) bool {
	keepsNode := func(p *snapshot.Pod) bool {
		lasts := !v.Gang.StaysUp || (rn.Gangs[p.Gang] != nil && rn.Gangs[p.Gang].StaysUp) || !rn.Market.WouldTerminate(n)
		return lasts && !p.BelongsToNode && !rn.leaves(p, r)
	}
	return slices.ContainsFunc(n.Pods, keepsNode) || slices.Contains(rn.Snapshot.Renewals[r.node.Name].Successors, n.InstanceID)
}

// wouldBeExpensive reports whether the work of a renewal would have to move a second time, for money, if it took an existing node.
func (rn *renewer) wouldBeExpensive(n *placement.Node, r *renewal, v *preempt.Victim, prices *scaling.Purchase) bool {
	l, largest := rn.loadOf(r.node)
	if !rn.Market.WouldTerminate(n) || v.RunsOn(n.Name) {
		return false
	}
	saving, retry := prices.SavingOn(n.Node, largest, l.request.Max(v.Request).Min(n.Allocatable), l.suitsSpot)
	return saving > 0 || !retry.IsZero()
}

// followersAmong lets a purchase leave room for the other parts of the same node.
func followersAmong(parts []*preempt.Victim) func(*gang.Info, []*snapshot.Pod, *snapshot.Pod) []*snapshot.Pod {
	return func(_ *gang.Info, _ []*snapshot.Pod, like *snapshot.Pod) (pods []*snapshot.Pod) {
		for _, v := range parts {
			for _, p := range v.Pods {
				if p.Request == like.Request {
					pods = append(pods, p)
				}
			}
		}
		return pods
	}
}

// awaitSuccessors returns why no nodes can be bought, and asks for another decision when that may have changed.
func (rn *renewer) awaitSuccessors(r *renewal, item *queue.Item, why *scaling.Unavailable) plan.NodeObstacle {
	if why.Failed != nil {
		rn.keeper.pausedMoves = append(rn.keeper.pausedMoves, &facts.Result{Item: item, Unavailable: why})
	}
	reason := rn.finder.AwaitCloud(why).Reason
	// A node is not needlessly expensive if the cheaper node group already has as many nodes as its administrator wants.
	isGroupFull := why.Limit != nil && (why.Limit.Kind == limits.MaxNodesOfGroup || why.Limit.Kind == limits.MaxNodesOfQueue)
	switch {
	case r.saving > 0 && isGroupFull:
		return notCheaper
	case why.Limit != nil:
		r.limit = explain.LimitOfSuccessor(why.Limit)
		return plan.LimitForbids
	case r.saving > 0 && reason == plan.NoMatchingNodeGroup:
		return notCheaper
	case r.leavesSpot: // The offers that have recently failed were left out, so nobody waits for the end of their pauses.
		return rn.tryNextMinute(plan.NoSuccessor)
	}
	return plan.NoSuccessor
}
