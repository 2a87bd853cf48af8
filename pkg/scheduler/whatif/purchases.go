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

// ScalingRaises returns the limits on purchases that are too low for the nodes that some gangs of one queue need. For the pods that accept
// the same GPU models, it chooses the node group of the queue that needs the fewest changes, and then the cheapest.
func ScalingRaises(s *snapshot.Snapshot, gangs []*snapshot.Gang) (raises []limits.Raise) {
	path := s.Path(gangs[0].Queue)
	if len(path) == 0 { // No nodes are bought for a queue that does not exist, whatever the limits are.
		return nil
	}
	s = withModelRaises(s, gangs)
	account, parts := limits.NewAccount(s, nil, s.Path, &limits.Occupancy{}), partsOf(s, gangs)
	if len(parts) == 1 {
		return bestPurchase(s, account, parts[0]).raises
	}
	var groups []*snapshot.NodeGroup
	for _, part := range parts {
		if g := bestPurchase(s, account, part).group; g != nil && !slices.Contains(groups, g) {
			groups = append(groups, g)
		}
	}
	// The parts compete for the free nodes, and their purchases add up in most limits.
	nodes, _ := purchasesFor(s, gangs, func(g *snapshot.NodeGroup) bool { return !hasGPUs(g) || slices.Contains(groups, g) })
	for _, g := range groups {
		if nodes[g.Name] == 0 {
			continue
		}
		for _, r := range account.Raises(path, asBilled(g), nodes[g.Name]) {
			raises = slices.DeleteFunc(raises, func(lower limits.Raise) bool { return lower.ID() == r.ID() && lower.Source == r.Source })
			raises = append(raises, r)
		}
		account.Assume(path, asBilled(g), nodes[g.Name])
	}
	return raises
}

// part has the gangs with pods that accept the same GPU models. Without models, it is for all nodes.
type part struct {
	models []string
	gangs  []*snapshot.Gang
}

func (p part) accepts(g *snapshot.NodeGroup) bool {
	return p.models == nil || !hasGPUs(g) || slices.Contains(p.models, g.Template.GPUModel)
}

// partsOf divides some gangs. A gang may be in several parts, and if there is only one part, it has all gangs.
func partsOf(s *snapshot.Snapshot, gangs []*snapshot.Gang) (parts []part) {
	known := ModelsOf(s)
	if len(known.Names) < 2 {
		return []part{{gangs: gangs}}
	}
	for _, g := range gangs {
		for _, d := range known.demandsOf(g) {
			k := slices.IndexFunc(parts, func(p part) bool { return slices.Equal(p.models, d.models) })
			if k < 0 {
				k, parts = len(parts), append(parts, part{models: d.models})
			}
			parts[k].gangs = append(parts[k].gangs, g)
		}
	}
	switch len(parts) {
	case 0:
		return []part{{gangs: gangs}}
	case 1:
		parts[0].gangs = gangs
	}
	return parts
}

// bestPurchase returns the zero value if no node group would start all gangs of a part.
func bestPurchase(s *snapshot.Snapshot, account *limits.Account, part part) (best purchase) {
	purchaseOf := func(g *snapshot.NodeGroup, nodes int) purchase {
		return purchase{g, account.Raises(s.Path(part.gangs[0].Queue), asBilled(g), nodes), asBilled(g).Price * snapshot.Dollars(nodes)}
	}

	// A decision for each node group would make a page slow. No group can do better than if its GPUs were packed
	// perfectly, so the groups are tried in that order until none is left that could win.
	var bounds []purchase
	lacking := lackingGPUs(s, part.gangs)
	for _, g := range candidateGroups(s, part.gangs) {
		nodes := 1
		if hasGPUs(g) {
			nodes = max(1, int(lacking/g.Template.Allocatable.MilliGPU))
		}
		if part.accepts(g) {
			bounds = append(bounds, purchaseOf(g, nodes))
		}
	}
	slices.SortStableFunc(bounds, purchase.compare)
	for _, bound := range bounds {
		if best.group != nil && best.compare(bound) <= 0 {
			break
		}
		group := bound.group
		nodes, suffices := purchasesFor(s, part.gangs, func(g *snapshot.NodeGroup) bool { return goesWith(g, group) || !part.accepts(g) })
		if !suffices {
			continue
		}
		if nodes[group.Name] == 0 {
			return purchase{group: group}
		}
		if p := purchaseOf(group, nodes[group.Name]); best.group == nil || p.compare(best) < 0 {
			best = p
		}
	}
	return best
}

// asBilled returns a group with the price that its new nodes add. Reserved ones are already paid for.
func asBilled(g *snapshot.NodeGroup) *snapshot.NodeGroup {
	if g.OnlyReserved() {
		return limits.WithoutPrice(g)
	}
	return g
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

// NodesFor asks the scheduler how many nodes of a group it would buy for some gangs if no limit stood in the way, except for those on GPU
// models. suffices is false if the gangs would not all start with nodes of that group.
func NodesFor(s *snapshot.Snapshot, gangs []*snapshot.Gang, group *snapshot.NodeGroup) (nodes int, suffices bool) {
	byGroup, suffices := purchasesFor(s, gangs, func(g *snapshot.NodeGroup) bool { return goesWith(g, group) })
	return byGroup[group.Name], suffices
}

// goesWith reports whether a purchase from a chosen group may include nodes of a group. The heads of Ray clusters need nodes too.
func goesWith(g, chosen *snapshot.NodeGroup) bool {
	return g == chosen || (hasGPUs(chosen) && !hasGPUs(g))
}

// purchasesFor is like NodesFor for several groups. It returns the nodes by group.
func purchasesFor(s *snapshot.Snapshot, gangs []*snapshot.Gang, mayBuy func(*snapshot.NodeGroup) bool) (nodes map[string]int, suffices bool) {
	decided, nodes := gangs[:min(len(gangs), maxGangs)], map[string]int{}
	p := scheduler.New(byNode{}).Decide(withoutLimits(s, decided, mayBuy))
	for _, step := range p.Steps {
		request, _ := step.(plan.CreateCapacityRequest)
		for _, purchase := range request.Purchases {
			nodes[purchase.Group] += purchase.Count
		}
	}
	suffices = !slices.ContainsFunc(p.Statuses, hasNoPlace)
	for name, count := range nodes {
		nodes[name] = (count*len(gangs) + len(decided) - 1) / len(decided)
		if g := s.NodeGroup(name); g.OnlyReserved() && nodes[name] > limits.FreeReserved(g) {
			nodes[name], suffices = limits.FreeReserved(g), false
		}
	}
	return nodes, suffices
}

// LacksNodes reports whether the nodes that are free or can be bought are too few for some gangs, even if no limit stood in the way.
// It does not consider preemption.
func LacksNodes(s *snapshot.Snapshot, gangs []*snapshot.Gang) bool {
	gangs = gangs[:min(len(gangs), maxGangs)]
	mayBuy := func(group *snapshot.NodeGroup) bool {
		return slices.ContainsFunc(gangs, func(g *snapshot.Gang) bool { return limits.MayBuyFrom(s, g.Queue, group.Name) })
	}
	p := scheduler.New(byNode{}).Decide(withoutLimits(withModelRaises(s, gangs), gangs, mayBuy))
	return slices.ContainsFunc(p.Statuses, hasNoPlace)
}

// hasNoPlace is for a cluster from withoutLimits, whose only limits are those on GPU models and the sizes of reservations.
func hasNoPlace(s *plan.Status) bool {
	isLimited := s.Obstacle.Limit.GPUModel != "" || s.Reason == plan.ScalingLimitReached
	return isLimited || slices.Contains([]plan.Reason{plan.NoNodeFits, plan.NoMatchingNodeGroup, plan.TopologyPlacementFailed}, s.Reason)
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
// room for their minimums. It can buy any number of nodes of the groups for which mayBuy is true, unless they have to be reserved.
func withoutLimits(s *snapshot.Snapshot, gangs []*snapshot.Gang, mayBuy func(*snapshot.NodeGroup) bool) *snapshot.Snapshot {
	unlimited := snapshot.ResourceLimit{
		MilliGPU: snapshot.Unlimited, MilliCPU: snapshot.Unlimited, Memory: snapshot.Unlimited,
	}
	queue := &snapshot.Queue{Name: gangs[0].Queue, Quota: unlimited, Limit: unlimited, GPUModels: roomInModels(s, gangs)}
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
		open := *g
		open.Min, open.Max, open.Instances, open.LaunchFailures, open.ProviderLimits = 0, math.MaxInt32, nil, nil, nil
		if g.OnlyReserved() {
			open.Max = limits.FreeReserved(g)
		}
		if mayBuy(g) && open.Max > 0 {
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
