package decision

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// NewPurchase returns an empty purchase for a gang, within the limits of its queue.
func (d *Decision) NewPurchase(g *gang.Info) *scaling.Purchase {
	return d.Market.NewPurchase(g, d.Queues.Path(g.Queue))
}

// PurchaseOf returns the purchase that this decision makes for a gang. The purchase may still be empty.
func (d *Decision) PurchaseOf(g *gang.Info) *scaling.Purchase {
	o := d.Outcome(g)
	if o.Purchase == nil {
		o.Purchase = d.NewPurchase(g)
	}
	return o.Purchase
}

// TrialPurchase returns an empty purchase for a gang. The purchase is only tried out, and never made.
func (d *Decision) TrialPurchase(g *gang.Info) *scaling.Purchase {
	d.Current = g.Gang
	p := d.NewPurchase(g)
	p.Hypothetical = true
	return p
}

// BoughtFor reports whether a node was bought for a gang.
func (d *Decision) BoughtFor(g *gang.Info, n *snapshot.Node) bool {
	return slices.ContainsFunc(d.Snapshot.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return b.Gang == g.ID && IsOfRequest(n, b)
	})
}

// IsOfRequest reports whether a node belongs to a request. A node that has not been launched yet is recognized by its name.
func IsOfRequest(n *snapshot.Node, b *snapshot.CapacityRequest) bool {
	return scaling.HasInstance(b, n.InstanceID) || strings.HasPrefix(n.Name, b.Request+"/")
}

// NodesOf returns the node of each running pod of a gang, and of each pod of the gang that the given changes place.
func (d *Decision) NodesOf(g *gang.Info, changes []snapshot.PlannedChange) (nodes []*snapshot.Node) {
	for _, p := range g.Running {
		if n := d.Snapshot.Node(p.Node); n != nil {
			nodes = append(nodes, n)
		}
	}
	for _, c := range changes {
		if c.Node != nil && c.Pod.Gang == g.ID {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

// HasBoughtForRestart reports whether a gang below its minimum is waiting for nodes that its running pods keep it from using.
func (d *Decision) HasBoughtForRestart(g *gang.Info) bool {
	if !g.IsRestartable() || !g.WasComplete {
		return false
	}
	bought, changesModel := 0, false
	for _, b := range d.Snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			if b.Gang == g.ID && d.Purchases[g.ID] != nil {
				bought, changesModel = bought+part.Count, changesModel || d.hasOtherModel(d.Snapshot.NodeGroup(part.Group), g)
			}
		}
	}
	isForAllPods := changesModel || (g.RequiresDomain() && bought > len(g.Missing))
	return isForAllPods && slices.ContainsFunc(g.Running, func(p *snapshot.Pod) bool { return !d.Victims.IsEvicted(p) })
}

// hasOtherModel reports whether a node group, which may be nil, has a GPU model that no missing pod of a gang can have beside the others.
func (d *Decision) hasOtherModel(group *snapshot.NodeGroup, g *gang.Info) bool {
	if group == nil || group.Template == nil || group.Template.GPUModel == "" || g.MissingRequest.MilliGPU == 0 {
		return false
	}
	return !slices.ContainsFunc(g.Missing, func(p *snapshot.Pod) bool {
		kept, someStay := g.KeptModel(g.Group(p.Group), nil)
		return p.Request.MilliGPU > 0 && (!someStay || kept == group.Template.GPUModel)
	})
}

// UpsetsSpread reports whether a purchase has to wait until some other gangs have started on their own new nodes. An empty node in
// another domain raises the skew of a topology spread, so such a gang would no longer fit, and would have bought its nodes in vain.
func (d *Decision) UpsetsSpread(step plan.Step, others []*facts.Outcome) bool {
	request, _ := step.(plan.CreateCapacityRequest)
	return slices.ContainsFunc(others, func(o *facts.Outcome) bool {
		return o.Result.Reason == plan.WaitingForNodes && o.Ref() != request.Gang &&
			slices.ContainsFunc(request.Purchases, func(part plan.RequestedNodes) bool {
				return placement.AddsDomain(d.Snapshot.NodeGroup(part.Group).In(part.Zone).Template, o.Result.Placed)
			})
	})
}

// HasPromisedPlace reports whether the last decision has found capacity for a unit, which it does in the order of the units.
func (d *Decision) HasPromisedPlace(g *gang.Info, unit *gang.Unit) bool {
	return slices.ContainsFunc(d.Snapshot.Promises, func(p snapshot.Promise) bool { return p.Gang == g.ID && unit.Order < len(p.Places) })
}

// UsesPurchase reports whether a result uses nodes that an earlier decision has bought for its gang, and buys no more. Refusing it would
// save nothing.
func (d *Decision) UsesPurchase(found *facts.Result) bool {
	isBought := func(c snapshot.PlannedChange) bool {
		n := d.Nodes.Find(c.Node)
		return n != nil && d.BoughtFor(found.Item.Gang, n.Node)
	}
	return d.Buyers[found.Item.Gang.ID] && found.Purchase == nil && (found.Progress != nil || slices.ContainsFunc(found.Placed, isBought))
}
