package fleet

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// Warm nodes are kept for the day on which no new node works, so an outdated one goes only when its successor is usable.

// retireEmptyNodes divides the empty outdated nodes into those that go now and those that stay.
func (rn *renewer) retireEmptyNodes() {
	if rn.Market == nil || rn.Snapshot.Scheduling.KeepsOutdatedNodes || !slices.ContainsFunc(rn.Nodes.Notable, rn.isEmptyAndOutdated) {
		return
	}
	checkpoint, used := rn.Journal.Checkpoint(), rn.UsedNodes()
	keptFor := rn.keeper.keepSpareCapacity().keptFor
	rn.Journal.Rollback(checkpoint)
	mayBeVacated := slices.ContainsFunc(rn.Ordered, func(g *gang.Info) bool { return !g.VictimsEvictedAt.IsZero() })
	rn.warm = map[*snapshot.Node]string{}
	for _, g := range rn.Snapshot.NodeGroups {
		usable := rn.usableNodesOf(g)
		surplus := len(usable) - g.Min
		for _, n := range rn.withSuccessorsFirst(slices.DeleteFunc(usable, func(n *snapshot.Node) bool { return !rn.isEmptyAndOutdated(n) })) {
			successors := rn.successorsOf(rn.Snapshot.Renewals[n.Name])
			switch {
			case used[n.Name] || mayBeVacated || rn.Snapshot.IsBeingLeft(n.Name):
				rn.keeper.keptOutdated = append(rn.keeper.keptOutdated, n.Name)
			case surplus <= 0 || (keptFor[n.Name] != "" && len(successors) == 0):
				rn.keeper.keptOutdated, rn.warm[n] = append(rn.keeper.keptOutdated, n.Name), keptFor[n.Name]
			default:
				surplus--
				rn.retire(n, g)
			}
		}
	}
}

func (rn *renewer) isEmptyAndOutdated(n *snapshot.Node) bool {
	if !n.IsOutdated() || n.RunsWork() || rn.Nodes.ByName[n.Name] == nil || n.RemovalBlocked != "" {
		return false
	}
	g := rn.Snapshot.NodeGroup(n.Group)
	return g != nil && scaling.MayShrink(g) && !slices.ContainsFunc(n.Pods, func(p *snapshot.Pod) bool { return p.BlocksNodeRemoval != "" })
}

func (rn *renewer) usableNodesOf(g *snapshot.NodeGroup) (nodes []*snapshot.Node) {
	for _, i := range g.Instances {
		if n := rn.Nodes.ByName[i.Node]; n != nil && !i.IsGoing() {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}

func (rn *renewer) withSuccessorsFirst(nodes []*snapshot.Node) []*snapshot.Node {
	slices.SortStableFunc(nodes, func(a, b *snapshot.Node) int {
		return len(rn.Snapshot.Renewals[b.Name].Successors) - len(rn.Snapshot.Renewals[a.Name].Successors)
	})
	return nodes
}

// retire closes an empty node for the rest of the decision, which then terminates it.
func (rn *renewer) retire(n *snapshot.Node, g *snapshot.NodeGroup) {
	rn.Nodes.Fill(rn.Nodes.ByName[n.Name])
	rn.active = append(rn.active, &renewal{node: n, group: g, emptied: []*snapshot.Node{n}})
}

// renewWarm buys the successor of a warm node. If the limits leave no room for both, the node goes first, but only while all other nodes of
// its group work. A broken image then costs one node.
func (rn *renewer) renewWarm(r *renewal) plan.NodeObstacle {
	if rn.Snapshot.Renewals[r.node.Name].IsOpen {
		return ""
	}
	usable := len(rn.usableNodesOf(r.group))
	isBooting := func(n *placement.Node) bool { return n.Group == r.group.Name }
	if usable < r.group.Min || slices.ContainsFunc(rn.Nodes.Upcoming, isBooting) || rn.getsNewWork(r.node) {
		return plan.AwaitsTurn
	}
	if obstacle := rn.obstacleToPurchase(r); obstacle != "" {
		return obstacle
	}
	requests, isLimited := rn.Market.BuyWarmSuccessor(r.node, rn.warm[r.node])
	switch {
	case len(requests) > 0:
		rn.requests = requests
	case isLimited && usable > 1 && usable == len(r.group.Instances):
		step := plan.TerminateNode{Group: r.group.Name, Instance: r.node.InstanceID, Node: r.node.Name, Cause: plan.NodeReplaced, Interrupted: true}
		rn.Plan.Steps = append(rn.Plan.Steps, step)
	case isLimited:
		return plan.LimitForbids
	default:
		return rn.tryNextMinute(plan.NoSuccessor)
	}
	return ""
}
