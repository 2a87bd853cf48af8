package overview

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// NodeTerminated is the state of a node that is gone. Only the details of a workload list such nodes.
const NodeTerminated NodeState = "terminated"

// buyers has the gang for which each instance was bought, by instance ID. The CapacityRequest that says so is deleted long before the node.
type buyers map[string]snapshot.GangID

// after returns the buyers of the instances in a snapshot. It does not modify b, which pages may be reading.
func (b buyers) after(s *snapshot.Snapshot) buyers {
	next := make(buyers, len(b))
	for _, g := range s.NodeGroups {
		for _, i := range g.Instances {
			if buyer, isKnown := b[i.ID]; isKnown {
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

// formerNode is a node that capmgr has terminated.
type formerNode struct {
	name, instance string
	gpus           int
	buyer          snapshot.GangID
}

// nodesOfGang returns the nodes that run the pods of a gang or were bought for it. If there are none, it returns the terminated ones.
func nodesOfGang(in Input, v view, id snapshot.GangID) (nodes []Node) {
	if !v.Nodes {
		return nil
	}
	runsPods := map[string]bool{}
	if g := in.Snapshot.Gang(id); g != nil {
		for _, p := range g.Members {
			runsPods[p.Node] = p.Node != ""
		}
	}
	for _, group := range nodeGroupsOf(in) {
		for _, n := range group.Nodes {
			if runsPods[n.Name] || in.History.buyers[n.instance] == id {
				n.Note = v.render(n.note)
				nodes = append(nodes, n)
			}
		}
	}
	if len(nodes) == 0 {
		nodes = formerNodesOf(in, id)
	}
	slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(a.instance, b.instance) }) // A node keeps its place as its state changes.
	return nodes
}

func formerNodesOf(in Input, id snapshot.GangID) (nodes []Node) {
	for _, r := range in.History.records {
		if n := r.node; n.buyer == id {
			note := message.Spans{{Text: "billed until " + Clock(r.time, in.Snapshot.Now)}}
			nodes = append(nodes, Node{Name: n.name, State: NodeTerminated, GPUs: n.gpus, Note: note, instance: n.instance})
		}
	}
	return nodes
}
