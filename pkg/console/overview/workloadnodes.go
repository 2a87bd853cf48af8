package overview

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Only the details of a workload have nodes in these states.
const (
	// NodeReady is the state of an empty node for which the workload has been waiting.
	NodeReady NodeState = "ready"
	// NodeTerminated is the state of a node that is gone.
	NodeTerminated NodeState = "terminated"
)

// buyers has the gang for which each instance was bought, by instance ID, until other workloads take the node over. The
// CapacityRequest that names the buyer is deleted long before the node.
type buyers map[string]snapshot.GangID

// after returns the buyers of the instances in a snapshot. It does not modify b, which pages may be reading.
func (b buyers) after(s *snapshot.Snapshot) buyers {
	next := make(buyers, len(b))
	for _, g := range s.NodeGroups {
		for _, i := range g.Instances {
			if buyer, isKnown := b[i.ID]; isKnown && !isTakenOver(s.Node(i.Node), buyer) {
				next[i.ID] = buyer
			}
		}
	}
	for _, request := range s.CapacityRequests {
		for _, n := range request.Nodes {
			for _, id := range n.Instances {
				next[id] = request.Gang
			}
		}
	}
	return next
}

// isTakenOver reports whether a node runs workloads, none of which is its buyer. The node may be nil.
func isTakenOver(n *snapshot.Node, buyer snapshot.GangID) bool {
	isOfBuyer := func(p *snapshot.Pod) bool { return p.Gang == buyer }
	isOfWorkload := func(p *snapshot.Pod) bool { return p.Gang != "" && !p.Terminating }
	return n != nil && !slices.ContainsFunc(n.Pods, isOfBuyer) && slices.ContainsFunc(n.Pods, isOfWorkload)
}

// formerNode is a node that capmgr has terminated.
type formerNode struct {
	name, instance string
	gpus           int
	buyer          snapshot.GangID
}

// nodesOfGang returns the nodes that a gang uses or waits for. The price of a node that it uses is what its pods there are charged.
func nodesOfGang(in Input, v view, g *snapshot.Gang, status *plan.Status) (nodes []Node) {
	charges := map[string]snapshot.Dollars{}
	for _, p := range g.Members {
		if p.Node != "" {
			charges[p.Node] += v.tariff.HourlyCharge(p)
		}
	}
	isAwaited := awaitedBy(in, g, status)
	for _, n := range visibleNodes(in, v) {
		charge, isUsed := charges[n.Name]
		switch {
		case isUsed:
			n.Hourly = charge
		case !isAwaited(n):
			continue
		case n.State == NodeIdle:
			n.State, n.note = NodeReady, message.Plain("its pods are about to start")
			if status.Reason == plan.WaitingForNodes {
				n.note = message.Plain("waiting for the other nodes")
			}
		}
		n.Note = v.render(n.note)
		nodes = append(nodes, n)
	}
	return inFixedOrder(nodes)
}

// awaitedBy returns a function that reports whether a gang waits for a node.
func awaitedBy(in Input, g *snapshot.Gang, status *plan.Status) func(Node) bool {
	instances, names := map[string]bool{}, map[string]bool{}
	for _, request := range in.Snapshot.CapacityRequests {
		for _, n := range request.Nodes {
			for _, id := range n.Instances {
				instances[id] = instances[id] || request.Owner() == g.ID
			}
		}
	}
	for _, step := range in.Plan.Steps {
		if bind, is := step.(plan.Bind); is && bind.Gang.GangID() == g.ID {
			for _, a := range bind.Assignments {
				names[a.Node] = true
			}
		}
	}
	isAboutToStart := status.Reason == plan.WaitingForNodes || status.Reason == plan.GangIncomplete
	return func(n Node) bool {
		return instances[n.instance] || names[n.Name] || isAboutToStart && in.History.buyers[n.instance] == g.ID
	}
}

// releasedNodesOf returns the nodes that were bought for a gang, and that no other workload has taken over. If all of them are gone, it
// returns the terminated ones.
func releasedNodesOf(in Input, v view, id snapshot.GangID) (nodes []Node) {
	for _, n := range visibleNodes(in, v) {
		if in.History.buyers[n.instance] == id {
			n.Note = v.render(n.note)
			nodes = append(nodes, n)
		}
	}
	if len(nodes) > 0 || !v.Nodes {
		return inFixedOrder(nodes)
	}
	for _, r := range in.History.records {
		if n := r.node; n.buyer == id {
			note := message.Spans{{Text: "billed until " + Clock(r.time, in.Snapshot.Now)}}
			nodes = append(nodes, Node{Name: n.name, State: NodeTerminated, GPUs: n.gpus, Note: note, instance: n.instance})
		}
	}
	return inFixedOrder(nodes)
}

func visibleNodes(in Input, v view) (nodes []Node) {
	if v.Nodes {
		for _, group := range nodeGroupsOf(in) {
			nodes = append(nodes, group.Nodes...)
		}
	}
	return nodes
}

// inFixedOrder sorts nodes so that each keeps its place as its state changes.
func inFixedOrder(nodes []Node) []Node {
	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(a.instance, b.instance) })
	return nodes
}
