package whatif

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// Remedy has all settings that must be raised for some gangs to start. `capmgr status`, `capmgr explain` and the web page show it, and
// the advisor simulates it.
type Remedy struct {
	// Queues has limits and quotas of Queues.
	Queues []QueueRaise
	// Scaling has scaling limits, followed by monthly budgets. It covers only the gangs in the queue of the first one.
	Scaling []limits.Raise

	// MayNeedMore is true if the values in Scaling depend on rules that were not checked. See HasUncheckedRules.
	MayNeedMore bool
	// LacksNodes is true if there would still be too few nodes after the Queues have been changed.
	LacksNodes bool
}

// RemedyFor returns the remedy for one or more waiting gangs.
func RemedyFor(s *snapshot.Snapshot, p *plan.Plan, gangs ...*snapshot.Gang) Remedy {
	first := gangs[0]
	own := slices.DeleteFunc(slices.Clone(gangs), func(g *snapshot.Gang) bool { return g.Queue != first.Queue })
	var obstacle plan.Obstacle
	if k := slices.IndexFunc(p.Statuses, func(status *plan.Status) bool { return status.Gang == first.Ref() }); k >= 0 {
		obstacle = p.Statuses[k].Obstacle
	}
	hasSettings := len(slices.Collect(limits.SettingsOf(s, s.Path(first.Queue)))) > 0
	meetsScalingLimitsLater := hasSettings && obstacle.Limit != plan.QueueLimit{}
	if obstacle.IsBesideEmptyNodes || meetsScalingLimitsLater {
		s = withoutEmptyNodes(s)
	}
	if obstacle.IsBesideEmptyNodes && hasSettings {
		closeBilledNodes(s)
	}
	r := Remedy{Queues: QueueRaises(s, p, gangs...), Scaling: ScalingRaises(s, own)}
	r.MayNeedMore = len(r.Scaling) > 0 && HasUncheckedRules(own...)
	r.LacksNodes = len(r.Queues) > 0 && LacksNodes(s, gangs)
	r.Scaling = append(r.Scaling, BudgetRaises(s, first.Queue)...)
	return r
}

// withoutEmptyNodes returns a cluster in which the empty nodes of node groups have to be bought again, because that takes the same limits
// as starting on them. The nodes that stay anyway count against no limit.
func withoutEmptyNodes(s *snapshot.Snapshot) *snapshot.Snapshot {
	tariff := billing.NewTariff(s)
	isEmpty := func(n *snapshot.Node) bool {
		return n != nil && n.Group != "" && !n.IdleSince.IsZero() && !tariff.StaysAnyway(s.NodeGroup(n.Group), n)
	}
	out := *s
	out.Nodes, out.NodeGroups = slices.DeleteFunc(slices.Clone(s.Nodes), isEmpty), nil
	for _, g := range s.NodeGroups {
		smaller := *g
		smaller.Instances = slices.DeleteFunc(slices.Clone(g.Instances), func(i snapshot.Instance) bool { return isEmpty(s.Node(i.Node)) })
		smaller.Desired -= len(g.Instances) - len(smaller.Instances)
		out.NodeGroups = append(out.NodeGroups, &smaller)
	}
	return &out
}

// closeBilledNodes keeps new pods off the nodes on which they would count against scaling limits. Limits that pay for new nodes are enough
// for these too. The snapshot must have its own list of nodes.
func closeBilledNodes(s *snapshot.Snapshot) {
	tariff := billing.NewTariff(s)
	for k, n := range s.Nodes {
		if g := s.NodeGroup(n.Group); g != nil && !tariff.StaysAnyway(g, n) {
			closed := *n
			closed.Draining, s.Nodes[k] = true, &closed
		}
	}
}
