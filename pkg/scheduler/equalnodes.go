package scheduler

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// onEqualNodes returns a strategy that tries another one for each instance type that a gang may use.
func (d *decision) onEqualNodes(find strategy) strategy {
	return func(item *queue.Item) (nearest facts.Result) {
		defer func() { d.nodes.Confined = cluster.Confinement{} }()
		for _, instanceType := range d.instanceTypes(item) {
			d.nodes.Confined = cluster.Confinement{Gang: item.Gang.ID, InstanceType: instanceType}
			checkpoint := d.journal.Checkpoint()
			found := find(item)
			if found.Holds || found.Err != nil {
				return found
			}
			d.journal.Rollback(checkpoint)
			found.Protected = cmp.Or(found.Protected, nearest.Protected)
			if nearest.Reason == "" || nearest.Reason == plan.NoMatchingNodeGroup || found.Fit > nearest.Fit {
				nearest = found
			}
		}
		return nearest
	}
}

// instanceTypes returns the instance type that a gang uses or has bought, otherwise all in the order of its queue.
func (d *decision) instanceTypes(item *queue.Item) (all []string) {
	g := item.Gang
	add := func(n *snapshot.Node) {
		if n != nil && n.Allocatable.MilliGPU > 0 && !slices.Contains(all, n.InstanceType()) {
			all = append(all, n.InstanceType())
		}
	}
	for _, n := range d.gpuNodesOf(g) {
		add(n)
	}
	if len(all) > 0 {
		return all[:1]
	}
	if d.market != nil {
		offers, _ := d.market.OffersOf(d.queues.Path(g.Queue))
		for _, o := range offers {
			add(o.Template)
		}
	}
	for _, n := range d.snapshot.Nodes {
		add(n)
	}
	if len(all) == 0 {
		return []string{""}
	}
	return all
}

// gpuNodesOf returns the nodes on which GPU pods of a gang run or are placed, and those that are on their way for it.
func (d *decision) gpuNodesOf(g *gang.Info) (nodes []*snapshot.Node) {
	for _, p := range g.Running {
		if p.Request.MilliGPU > 0 {
			nodes = append(nodes, d.snapshot.Node(p.Node))
		}
	}
	for _, c := range slices.Backward(d.nodes.Changes) {
		if c.Pod.Gang == g.ID && c.Pod.Request.MilliGPU > 0 {
			nodes = append(nodes, c.Node)
		}
	}
	for _, n := range d.nodes.Upcoming {
		if d.boughtFor(g, n) {
			nodes = append(nodes, n.Node)
		}
	}
	return nodes
}
