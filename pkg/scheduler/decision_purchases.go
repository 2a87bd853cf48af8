package scheduler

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

func (d *decision) newPurchase(g *gang.Info) *scaling.Purchase {
	return d.market.NewPurchase(g, d.queues.Path(g.Queue))
}

// purchaseOf returns the purchase that this decision makes for a gang. The purchase may still be empty.
func (d *decision) purchaseOf(g *gang.Info) *scaling.Purchase {
	o := d.outcome(g)
	if o.Purchase == nil {
		o.Purchase = d.newPurchase(g)
	}
	return o.Purchase
}

// trialPurchase returns an empty purchase for a gang. The purchase is only tried out, and never made.
func (d *decision) trialPurchase(g *gang.Info) *scaling.Purchase {
	d.current = g.Gang
	p := d.newPurchase(g)
	p.Hypothetical = true
	return p
}

// boughtFor reports whether a node was bought for a gang.
func (d *decision) boughtFor(g *gang.Info, n *snapshot.Node) bool {
	return slices.ContainsFunc(d.snapshot.CapacityRequests, func(b *snapshot.CapacityRequest) bool {
		return b.Gang == g.ID && isOfRequest(n, b)
	})
}

// isOfRequest reports whether a node belongs to a request. A node that has not been launched yet is recognized by its name.
func isOfRequest(n *snapshot.Node, b *snapshot.CapacityRequest) bool {
	return scaling.HasInstance(b, n.InstanceID) || strings.HasPrefix(n.Name, b.Request+"/")
}

// nodesOf returns the node of each running pod of a gang, and of each pod of the gang that the given changes place.
func (d *decision) nodesOf(g *gang.Info, changes []snapshot.PlannedChange) (nodes []*snapshot.Node) {
	for _, p := range g.Running {
		if n := d.snapshot.Node(p.Node); n != nil {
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

// hasBoughtForRestart reports whether a gang below its minimum is waiting for nodes that its running pods keep it from using.
func (d *decision) hasBoughtForRestart(g *gang.Info) bool {
	if !g.Restartable || !g.WasComplete || !g.RequiresDomain() {
		return false
	}
	bought := 0
	for _, b := range d.snapshot.CapacityRequests {
		for _, part := range b.Nodes {
			if b.Gang == g.ID && d.purchases[g.ID] != nil {
				bought += part.Count
			}
		}
	}
	return bought > len(g.Missing) && slices.ContainsFunc(g.Running, func(p *snapshot.Pod) bool { return !d.victims.IsEvicted(p) })
}

// upsetsSpread reports whether a purchase has to wait until some other gangs have started on their own new nodes. An empty node in
// another domain raises the skew of a topology spread, so such a gang would no longer fit, and would have bought its nodes in vain.
func (d *decision) upsetsSpread(step plan.Step, others []*facts.Outcome) bool {
	request, _ := step.(plan.CreateCapacityRequest)
	return slices.ContainsFunc(others, func(o *facts.Outcome) bool {
		return o.Result.Reason == plan.WaitingForNodes && o.Ref() != request.Gang &&
			slices.ContainsFunc(request.Purchases, func(part plan.RequestedNodes) bool {
				return placement.AddsDomain(d.snapshot.NodeGroup(part.Group).In(part.Zone).Template, o.Result.Placed)
			})
	})
}
