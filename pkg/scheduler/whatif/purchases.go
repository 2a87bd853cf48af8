package whatif

import (
	"cmp"
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// ScalingRaises returns the limits on purchases that are too low for the nodes that some gangs of one queue need. Among
// the node groups of the queue, it chooses the one that needs the fewest changes, and then the cheapest.
func ScalingRaises(s *snapshot.Snapshot, gangs []*snapshot.Gang) (fewest []scaling.Raise) {
	path := s.Path(gangs[0].Queue)
	allowed := cmp.Or(scaling.LimitsOf(s, path), &snapshot.PurchaseLimits{})
	limits := scaling.NewLimits(s, nil, s.Path, &scaling.Occupancy{})
	var cheapest snapshot.Dollars
	for _, g := range s.NodeGroups {
		if !hasGPUs(g) || len(allowed.NodeGroups) > 0 && !slices.Contains(allowed.NodeGroups, g.Name) {
			continue
		}
		nodes, suffices := NodesFor(s, gangs, g)
		if !suffices {
			continue
		}
		raises, cost := limits.Raises(path, g, nodes), g.Price*snapshot.Dollars(nodes)
		if nodes == 0 || len(raises) == 0 {
			return nil
		}
		if fewest == nil || cmp.Or(cmp.Compare(len(raises), len(fewest)), cmp.Compare(cost, cheapest)) < 0 {
			fewest, cheapest = raises, cost
		}
	}
	return fewest
}

func hasGPUs(g *snapshot.NodeGroup) bool {
	return g.Template != nil && g.Template.Allocatable.MilliGPU > 0
}

// NodesFor asks the scheduler how many nodes of a group it would buy for some gangs if no limit stood in the way.
// suffices is false if the gangs would not all start with nodes of that group.
func NodesFor(s *snapshot.Snapshot, gangs []*snapshot.Gang, group *snapshot.NodeGroup) (nodes int, suffices bool) {
	p := scheduler.New(bySize{}).Decide(withoutLimits(s, gangs, group))
	for _, step := range p.Steps {
		request, _ := step.(plan.CreateCapacityRequest)
		for _, purchase := range request.Purchases {
			if purchase.Group == group.Name {
				nodes += purchase.Count
			}
		}
	}
	return nodes, !slices.ContainsFunc(p.Statuses, func(s *plan.Status) bool { return s.Reason == plan.NoMatchingNodeGroup })
}

// withoutLimits returns a cluster with the same nodes in which only some gangs wait, in a queue that has just enough
// room for their minimums. It can buy any number of nodes of one group, and of the groups without GPUs.
func withoutLimits(s *snapshot.Snapshot, gangs []*snapshot.Gang, group *snapshot.NodeGroup) *snapshot.Snapshot {
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	queue := &snapshot.Queue{Name: gangs[0].Queue, Quota: unlimited, Limit: unlimited}
	out := &snapshot.Snapshot{
		Now:                   s.Now,
		Nodes:                 s.Nodes,
		Queues:                []*snapshot.Queue{queue},
		DefaultPurchaseLimits: &snapshot.PurchaseLimits{},
	}
	queue.Limit.MilliGPU = 0
	for _, g := range gangs {
		queue.Limit.MilliGPU += gang.New(g).Minimum.MilliGPU
		moved := *g
		moved.Queue = queue.Name
		out.Gangs = append(out.Gangs, &moved)
	}
	slices.SortFunc(out.Gangs, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	for _, g := range s.NodeGroups {
		if g == group || !hasGPUs(g) {
			open := *g
			open.Min, open.Max, open.Instances, open.LaunchFailures = 0, math.MaxInt32, nil, nil
			out.NodeGroups = append(out.NodeGroups, &open)
		}
	}
	return out
}

// bySize lets a pod run on every node that has the resources for it. kube-scheduler's filters belong to the scheduling
// loop, so the answers of this package ignore selectors and taints.
type bySize struct{}

func (bySize) Fits(*snapshot.Pod, *snapshot.Node, []snapshot.PlannedChange, bool) (string, error) {
	return "", nil
}

func (bySize) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }
