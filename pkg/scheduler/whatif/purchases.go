package whatif

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// maxGangs limits the size of a decision. For more gangs, the number of nodes is extrapolated from the first ones.
const maxGangs = 200

// ScalingRaises returns the limits on purchases that are too low for the nodes that some gangs of one queue need. Among
// the node groups of the queue, it chooses the one that needs the fewest changes, and then the cheapest.
func ScalingRaises(s *snapshot.Snapshot, gangs []*snapshot.Gang) []limits.Raise {
	path := s.Path(gangs[0].Queue)
	if len(path) == 0 { // No nodes are bought for a queue that does not exist, whatever the account are.
		return nil
	}
	account := limits.NewAccount(s, nil, s.Path, &limits.Occupancy{})
	purchaseOf := func(g *snapshot.NodeGroup, nodes int) purchase {
		return purchase{g, account.Raises(path, g, nodes), g.Price * snapshot.Dollars(nodes)}
	}

	// A decision for each node group would make a page slow. No group can do better than if its GPUs were packed
	// perfectly, so the groups are tried in that order until none is left that could win.
	var bounds []purchase
	lacking := lackingGPUs(s, gangs)
	for _, g := range candidateGroups(s, gangs) {
		nodes := 1
		if hasGPUs(g) {
			nodes = max(1, int(lacking/g.Template.Allocatable.MilliGPU))
		}
		bounds = append(bounds, purchaseOf(g, nodes))
	}
	slices.SortStableFunc(bounds, purchase.compare)
	var best purchase
	for _, bound := range bounds {
		if best.group != nil && best.compare(bound) <= 0 {
			break
		}
		nodes, suffices := NodesFor(s, gangs, bound.group)
		if !suffices {
			continue
		}
		if nodes == 0 {
			return nil
		}
		if p := purchaseOf(bound.group, nodes); best.group == nil || p.compare(best) < 0 {
			best = p
		}
	}
	return best.raises
}

// candidateGroups returns the node groups whose limits are worth raising for some gangs of one queue.
func candidateGroups(s *snapshot.Snapshot, gangs []*snapshot.Gang) []*snapshot.NodeGroup {
	var withGPUs, withoutGPUs []*snapshot.NodeGroup
	for _, g := range s.NodeGroups {
		switch {
		case g.Template == nil || !limits.MayBuyFrom(s, gangs[0].Queue, g.Name):
		case hasGPUs(g):
			withGPUs = append(withGPUs, g)
		default:
			withoutGPUs = append(withoutGPUs, g)
		}
	}
	needsGPUs := slices.ContainsFunc(gangs, func(g *snapshot.Gang) bool { return gang.New(g).Minimum.MilliGPU > 0 })
	if needsGPUs || len(withoutGPUs) == 0 {
		return withGPUs
	}
	return withoutGPUs
}

// purchase is some nodes of a group, with the limits that they exceed.
type purchase struct {
	group  *snapshot.NodeGroup
	raises []limits.Raise
	cost   snapshot.Dollars
}

func (p purchase) compare(other purchase) int {
	return cmp.Or(cmp.Compare(len(p.raises), len(other.raises)), cmp.Compare(p.cost, other.cost))
}

func hasGPUs(g *snapshot.NodeGroup) bool {
	return g.Template != nil && g.Template.Allocatable.MilliGPU > 0
}

// lackingGPUs returns how many more thousandths of GPUs some gangs need than are free.
func lackingGPUs(s *snapshot.Snapshot, gangs []*snapshot.Gang) (lacking int64) {
	for _, g := range gangs {
		lacking += gang.New(g).Minimum.MilliGPU
	}
	for _, n := range s.Nodes {
		lacking -= max(0, n.Free().MilliGPU)
	}
	return lacking
}

// NodesFor asks the scheduler how many nodes of a group it would buy for some gangs if no limit stood in the way.
// suffices is false if the gangs would not all start with nodes of that group.
func NodesFor(s *snapshot.Snapshot, gangs []*snapshot.Gang, group *snapshot.NodeGroup) (nodes int, suffices bool) {
	decided := gangs[:min(len(gangs), maxGangs)]
	mayBuy := func(g *snapshot.NodeGroup) bool { return g == group || (hasGPUs(group) && !hasGPUs(g)) }
	p := scheduler.New(byNode{}).Decide(withoutLimits(s, decided, mayBuy))
	for _, step := range p.Steps {
		request, _ := step.(plan.CreateCapacityRequest)
		for _, purchase := range request.Purchases {
			if purchase.Group == group.Name {
				nodes += purchase.Count
			}
		}
	}
	return (nodes*len(gangs) + len(decided) - 1) / len(decided), !slices.ContainsFunc(p.Statuses, hasNoPlace)
}

// LacksNodes reports whether the nodes that are free or can be bought are too few for some gangs, even if no limit stood in the way.
// It does not consider preemption.
func LacksNodes(s *snapshot.Snapshot, gangs []*snapshot.Gang) bool {
	gangs = gangs[:min(len(gangs), maxGangs)]
	mayBuy := func(group *snapshot.NodeGroup) bool {
		return slices.ContainsFunc(gangs, func(g *snapshot.Gang) bool { return limits.MayBuyFrom(s, g.Queue, group.Name) })
	}
	p := scheduler.New(byNode{}).Decide(withoutLimits(s, gangs, mayBuy))
	return slices.ContainsFunc(p.Statuses, hasNoPlace)
}

func hasNoPlace(s *plan.Status) bool {
	return slices.Contains([]plan.Reason{plan.NoNodeFits, plan.NoMatchingNodeGroup, plan.TopologyPlacementFailed}, s.Reason)
}

// nodesThatMatter returns the nodes that have a pod of some gangs, or room for one. Nothing is evicted for these gangs,
// so the others would only make the decision slower.
func nodesThatMatter(s *snapshot.Snapshot, gangs []*snapshot.Gang) []*snapshot.Node {
	used, sizes := map[string]bool{}, map[snapshot.Resources]bool{}
	for _, g := range gangs {
		info := gang.New(g)
		for _, p := range slices.Concat(g.Members, info.Missing) {
			used[p.Node], sizes[p.Request] = true, true
		}
	}
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(n *snapshot.Node) bool {
		free := n.Free()
		for size := range sizes {
			if size.FitsIn(free) {
				return false
			}
		}
		return !used[n.Name]
	})
}

// withoutLimits returns a cluster in which only some gangs wait, in a queue that has just enough
// room for their minimums. It can buy any number of nodes of the groups for which mayBuy is true.
func withoutLimits(s *snapshot.Snapshot, gangs []*snapshot.Gang, mayBuy func(*snapshot.NodeGroup) bool) *snapshot.Snapshot {
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	queue := &snapshot.Queue{Name: gangs[0].Queue, Quota: unlimited, Limit: unlimited}
	out := &snapshot.Snapshot{
		Now:                   s.Now,
		Nodes:                 nodesThatMatter(s, gangs),
		Queues:                []*snapshot.Queue{queue},
		DefaultPurchaseLimits: &snapshot.PurchaseLimits{},
		Autoscaler:            askedAutoscaler(s, gangs),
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
		if mayBuy(g) {
			open := *g
			open.Min, open.Max, open.Instances, open.LaunchFailures = 0, math.MaxInt32, nil, nil
			out.NodeGroups = append(out.NodeGroups, &open)
		}
	}
	return out
}

// askedAutoscaler returns the cluster's own autoscaler as if some gangs had been waiting for it for a minute. A single decision then shows
// their purchases, which may otherwise be postponed until the autoscaler has seen their pods.
func askedAutoscaler(s *snapshot.Snapshot, gangs []*snapshot.Gang) (asked snapshot.Autoscaler) {
	if !s.Autoscaler.Exists() {
		return asked
	}
	asked.Name, asked.ProvisionTimeout = s.Autoscaler.Name, time.Hour
	for _, g := range gangs {
		asked.Waits = append(asked.Waits, snapshot.AutoscalerWait{Gang: g.ID, Running: len(gang.New(g).Running), Since: s.Now.Add(-time.Minute)})
	}
	return asked
}
