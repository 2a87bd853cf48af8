package billing

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Tariff makes the bills for the nodes of one snapshot. It is not safe for concurrent use.
type Tariff struct {
	snapshot *snapshot.Snapshot
	// fixed caches the results of FixedNodes.
	fixed map[*snapshot.NodeGroup]map[string]bool
}

// NewTariff returns the Tariff of a snapshot.
func NewTariff(s *snapshot.Snapshot) *Tariff {
	return &Tariff{snapshot: s, fixed: map[*snapshot.NodeGroup]map[string]bool{}}
}

// Bill returns the bill for a node, which may not exist yet.
func (t *Tariff) Bill(n *snapshot.Node) Bill { return t.BillIn(t.snapshot.NodeGroup(n.Group), n) }

// BillIn is like Bill for a caller that knows the node group. Either the group or the node may be nil.
func (t *Tariff) BillIn(g *snapshot.NodeGroup, n *snapshot.Node) Bill {
	b := Bill{Node: n}
	if g != nil && g.Template != nil {
		b.MilliGPU = devicesOf(g.Template).physical()
	}
	if n != nil {
		b.Hourly, b.PodsPayAll = n.Price, !t.StaysAnyway(g, n)
		// A node may not advertise all of its GPUs yet. A template, on the other hand, may lack the labels that say how they are divided.
		if d := devicesOf(n); d.areDivided {
			b.MilliGPU = cmp.Or(d.physical(), b.MilliGPU)
		} else {
			b.MilliGPU = max(d.physical(), b.MilliGPU)
		}
	}
	if g != nil && !HasOwnPrice(g, n) {
		if b.Hourly = g.Price; n != nil {
			b.Hourly = g.PriceIn(n.Zone)
		}
	}
	return b
}

// HasOwnPrice reports whether the price of a node, which may be nil, applies instead of the price of its group. While the cloud cannot
// be read, a node does not know its group, and has only the price of a node outside the groups.
func HasOwnPrice(g *snapshot.NodeGroup, n *snapshot.Node) bool {
	return n != nil && n.Price > 0 && n.Group == g.Name
}

// StaysAnyway reports whether a node would also be billed without its pods. Outside the node groups, only Karpenter's nodes are known to
// go when they are empty.
func (t *Tariff) StaysAnyway(g *snapshot.NodeGroup, n *snapshot.Node) bool {
	switch {
	case n.RemovalBlocked != "":
		return true
	case g != nil:
		return t.FixedNodes(g)[n.Name]
	}
	return n.NodePool() == "" || n.Object.Labels["karpenter.sh/capacity-type"] == "reserved"
}

// IsPaidAnyway reports whether capmgr could save nothing by keeping work off a node, whose group has the given size. Unlike StaysAnyway,
// which divides the bill for what has run, it covers nodes that do not exist yet, and those that only another autoscaler could remove.
func (t *Tariff) IsPaidAnyway(n *snapshot.Node, groupSize int) bool {
	g := t.snapshot.NodeGroup(n.Group)
	if HasFixedCost(g, max(1, groupSize)) || g.IsReserved(n.InstanceID) {
		return true
	}
	blocksRemoval := func(p *snapshot.Pod) bool { return p.BelongsToNode && p.BlocksNodeRemoval != "" }
	return t.StaysAnyway(g, n) || slices.ContainsFunc(n.Pods, blocksRemoval)
}

// HasFixedCost reports whether all nodes of a group are paid for anyway at the given size. The group is nil for the nodes outside the groups.
func HasFixedCost(g *snapshot.NodeGroup, size int) bool {
	return g == nil || g.OnlyReserved() || size <= g.Min
}

// FixedNodes returns the names of a group's reserved nodes, and of the oldest other nodes that make up its minimum size.
func (t *Tariff) FixedNodes(g *snapshot.NodeGroup) map[string]bool {
	if fixed, isKnown := t.fixed[g]; isKnown {
		return fixed
	}
	fixed := map[string]bool{}
	var others []*snapshot.Instance
	for k := range g.Instances {
		switch i := &g.Instances[k]; {
		case i.Node == "" || i.IsGoing():
		case i.Reserved:
			fixed[i.Node] = true
		case g.Min > 0:
			others = append(others, i)
		}
	}
	slices.SortFunc(others, func(a, b *snapshot.Instance) int {
		return cmp.Or(a.Launched.Compare(b.Launched), cmp.Compare(a.ID, b.ID))
	})
	for _, i := range others[:min(len(others), max(0, g.Min-len(fixed)))] {
		fixed[i.Node] = true
	}
	t.fixed[g] = fixed
	return fixed
}

// HourlyCharge returns what a pod of the snapshot pays now. It is 0 for a pod without a node.
func (t *Tariff) HourlyCharge(p *snapshot.Pod) snapshot.Dollars {
	n := t.snapshot.Node(p.Node)
	if n == nil {
		return 0
	}
	return t.Bill(n).chargeOf(p)
}

// Lose returns what has to be remembered of a pod of the snapshot when it is lost.
func (t *Tariff) Lose(p *snapshot.Pod) snapshot.LostPod {
	lost := snapshot.LostPod{UID: p.UID, Subgroup: p.Group, Request: p.Request, Node: p.Node, GPUModel: p.GPUModel}
	n := t.snapshot.Node(p.Node)
	if n == nil || t.snapshot.NodeGroup(n.Group) == nil {
		return lost
	}
	bill := t.Bill(n)
	if !t.snapshot.NodeGroup(n.Group).IsReserved(n.InstanceID) {
		lost.Hourly = bill.chargeOf(p)
	}
	bill.Hourly = snapshot.WholeNode
	lost.NodeGroup, lost.Share = n.Group, int64(bill.chargeOf(p))
	return lost
}

func (b Bill) chargeOf(p *snapshot.Pod) snapshot.Dollars {
	pods := PayingPods(b.Node)
	k := slices.IndexFunc(pods, func(other *snapshot.Pod) bool { return other.UID == p.UID })
	if k < 0 {
		return 0
	}
	parts, _ := b.Divide(pods)
	return parts[k].Hourly()
}

// PayingPods returns the pods that are charged for a node, which may be nil.
func PayingPods(n *snapshot.Node) []*snapshot.Pod {
	if n == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(n.Pods), func(p *snapshot.Pod) bool { return !Pays(p) })
}
