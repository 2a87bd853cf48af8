package gcs

import (
	"encoding/hex"
	"strings"

	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

// placementGroupsByNode returns the IDs of the placement groups that have a bundle on each node. Ray gives such a node the resources
// bundle_group_<id> and bundle_group_<index>_<id>.
func placementGroupsByNode(reply *autoscalerpb.GetClusterStatusReply) map[string][]string {
	groups := map[string][]string{}
	for _, n := range reply.GetClusterResourceState().GetNodeStates() {
		node := hex.EncodeToString(n.GetNodeId())
		for name := range n.GetTotalResources() {
			if id, ok := strings.CutPrefix(name, "bundle_group_"); ok && !strings.Contains(id, "_") {
				groups[node] = append(groups[node], id)
			}
		}
	}
	return groups
}

// setWork sets the Work of all workers. The head is left out, because it would connect programs that have nothing else in common.
func setWork(state *demand.State, groups map[string][]string, actors actorSummary) {
	units := unitFinder{firstWith: map[string]int{}}
	seen := map[string]bool{} // A malformed answer could multiply the effort by repeating a node.
	for k := range state.Nodes {
		units.parent = append(units.parent, k)
		n := &state.Nodes[k]
		if n.Group == ray.HeadGroup || seen[n.ID] {
			continue
		}
		seen[n.ID] = true
		n.Work.Fragile = state.Drivers.RunOn(n.ID)
		if n.Status == demand.Idle { // The list of actors may be older than the status.
			continue
		}
		n.Work.Serves = actors.servingNodes.Has(n.ID) || actors.servingGroups.HasAny(groups[n.ID]...)
		for _, group := range groups[n.ID] {
			units.join(k, "group "+group)
		}
		for job := range actors.fragileJobs[n.ID] {
			n.Work.Fragile = true
			units.join(k, "job "+job)
		}
		n.Work.OnlyHelpers = n.Work.Fragile && !state.Drivers.RunOn(n.ID) && !actors.mainNodes.Has(n.ID)
	}
	for k := range state.Nodes {
		if root := units.root(k); root != k {
			first := &state.Nodes[root]
			first.Work.Unit, state.Nodes[k].Work.Unit = first.Pod, first.Pod
		}
	}
	if state.Waiting() {
		state.PendingWork = actors.pending
	}
}

// unitFinder is a union-find structure over the indexes of nodes. The root of a set is its lowest index.
type unitFinder struct {
	parent    []int
	firstWith map[string]int
}

// join puts a node into the same set as all nodes that share something with it.
func (u *unitFinder) join(node int, shared string) {
	other, known := u.firstWith[shared]
	if !known {
		u.firstWith[shared] = node
		return
	}
	a, b := u.root(node), u.root(other)
	u.parent[max(a, b)] = min(a, b)
}

func (u *unitFinder) root(node int) int {
	for u.parent[node] != node {
		u.parent[node] = u.parent[u.parent[node]]
		node = u.parent[node]
	}
	return node
}
