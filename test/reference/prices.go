package reference

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// tolerablePercent is how much cheaper another purchase may be.
const tolerablePercent = 20

// purchase is what a plan buys for a gang and for the equal gangs that wait with it.
type purchase struct {
	gangs []*gang
	// nodes has the node group of each node.
	nodes []*simulate.Group
	parts []plan.RequestedNodes
}

func (d *decision) purchaseFor(g *gang) purchase {
	p := purchase{gangs: only(d.gangs, func(other *gang) bool { return other == g || d.waitsLike(g, other) })}
	for _, step := range d.plan.Steps {
		if request, buys := step.(plan.CreateCapacityRequest); buys && slices.Contains(p.gangs, d.gang(request.Gang)) {
			p.nodes, p.parts = append(p.nodes, d.nodesOfRequest(request)...), append(p.parts, request.Purchases...)
		}
	}
	return p
}

func (d *decision) nodesOfRequest(request plan.CreateCapacityRequest) (nodes []*simulate.Group) {
	for _, part := range request.Purchases {
		nodes = append(nodes, slices.Repeat([]*simulate.Group{d.world.Groups[part.Group]}, part.Count)...)
	}
	return nodes
}

// waitsLike reports whether two gangs of one queue wait for a place for equal pods.
func (d *decision) waitsLike(a, b *gang) bool {
	return a.queue == b.queue && slices.ContainsFunc(d.unbound(a), func(p *pod) bool {
		return slices.ContainsFunc(d.unbound(b), func(o *pod) bool { return p.needs == o.needs })
	})
}

// unbound returns the pods that a gang still wants after the plan.
func (d *decision) unbound(g *gang) []*pod {
	return only(g.wanted(), func(p *pod) bool { return d.nodeOf(p) == nil })
}

// othersWait reports whether the plan may hold capacity for the waiting pods of any other than the given gangs.
func (d *decision) othersWait(gangs ...*gang) bool {
	return slices.ContainsFunc(without(d.gangs, gangs), func(g *gang) bool {
		return (d.isHolding(g) || d.wasMoved(g)) && len(d.unbound(g)) > 0
	})
}

func totalPrice(nodes []*simulate.Group) (price int64) {
	for _, g := range nodes {
		price += priceOf(g)
	}
	return price
}

// checkPrice reports a violation if a gang could have much cheaper nodes, and no documented rule prefers the ones that it gets.
func (d *decision) checkPrice(g *gang) {
	bought := d.purchaseFor(g)
	isRanked := slices.ContainsFunc(d.scalingLimits(g), func(l scalingLimit) bool { return len(l.NodeGroups) > 0 })
	isReserved := slices.ContainsFunc(bought.nodes, func(g *simulate.Group) bool { return len(g.Reservations) > 0 })
	if isRanked || isReserved {
		return
	}
	price, property := totalPrice(bought.nodes), FairPrice
	// Between two turns, another gang may take the room that was left on a new node.
	takesSeveralTurns := len(bought.gangs) > 1 || len(d.unbound(g)) > max(1, len(g.missing()))
	areUnequal := slices.ContainsFunc(bought.gangs, func(other *gang) bool { return other != g && !areEqualPods(g, other) })
	if areUnequal || (takesSeveralTurns && d.othersWait(bought.gangs...)) {
		property = WasteAcrossGangs
	}
	isCheaper := func(nodes []*simulate.Group) bool { return totalPrice(nodes)*100 < price*(100-tolerablePercent) }
	if p, ok := d.otherPurchase(bought, isCheaper); ok {
		d.violated(property, "another purchase is much cheaper", "%s pays %s/h instead of %s", g, snapshot.Dollars(price), p)
	}
}

// areEqualPods reports whether two gangs are single pods that differ in nothing but their names.
func areEqualPods(a, b *gang) bool {
	if a.kind != "Pod" || b.kind != "Pod" || len(a.roles) > 1 || len(b.roles) > 1 {
		return false
	}
	return a.priority == b.priority && a.runtime == b.runtime && equality.Semantic.DeepEqual(a.roles[0].template.Spec, b.roles[0].template.Spec)
}

// checkTurns reports a violation if a gang tries the node group and zone again whose nodes have just failed to join, although other groups
// are untried.
func (d *decision) checkTurns(g *gang) {
	bought := d.purchaseFor(g)
	isRetry := slices.ContainsFunc(bought.parts, func(n plan.RequestedNodes) bool { return d.history.timedOut[attempt{g.key(), n.Group, n.Zone}] })
	if !isRetry || len(bought.gangs) > 1 {
		return
	}
	areUntried := func(nodes []*simulate.Group) bool { return len(without(nodes, bought.nodes)) == len(nodes) }
	if p, ok := d.otherPurchase(bought, areUntried); ok {
		d.violated(Complete, "a failed node group comes before an untried one", "%s: %s", g, p)
	}
}

// otherPurchase looks for other nodes for all waiting pods of a purchase. It takes nothing that another gang may have got first, and
// terminates no node to make room within a limit. If isBetter refuses some nodes, it must refuse any more of them too.
func (d *decision) otherPurchase(bought purchase, isBetter func([]*simulate.Group) bool) (placement, bool) {
	q := question{staying: slices.Concat(d.running, d.terminatingPods, d.bound.asRunning()), buyer: bought.gangs[0]}
	for _, g := range bought.gangs {
		mayRestart := len(g.running()) > 0 && len(g.missing()) > 0
		if mayRestart || g.needsRoomToGrow() {
			return nil, false
		}
		q.pods = append(q.pods, d.unbound(g)...)
	}
	othersWait := d.othersWait(bought.gangs...)
	q.allows = func(p *pod, n *node) bool {
		return !othersWait && len(d.leaving) == 0 && !n.booting && d.isAsGoodAsNew(n, p) && !d.hasRefusedBind(n)
	}
	q.accepts = func(p placement) bool {
		if slices.ContainsFunc(p, func(a assignment) bool { return d.mayPassOver(a.node, a.pod) }) {
			return false
		}
		if slices.ContainsFunc(bought.gangs, func(g *gang) bool { return g.mixesModels(p, q.staying) }) {
			return false
		}
		nodes := groupsOf(p.newNodes())
		billed := slices.Concat(nodes, d.dearNodesIn(p, bought.nodes, bought.gangs...))
		return isBetter(billed) && d.areOnOffer(nodes, bought) && isUniform(slices.Concat(placesOf(q.staying), p), bought.gangs)
	}
	unchanged := *d.cluster
	unchanged.keepsAllNodes = true
	p, ok := unchanged.place(q)
	return p, ok && len(p.newNodes()) > 0
}

// areOnOffer reports whether some nodes could be bought instead of a purchase, beside the other purchases and despite earlier ones.
func (d *decision) areOnOffer(nodes []*simulate.Group, instead purchase) bool {
	forOthers := 0
	for _, g := range d.groups() {
		isOfGroup := func(other *simulate.Group) bool { return other == g }
		wanted, ordered := len(only(nodes, isOfGroup)), d.ordered(g)-len(only(instead.nodes, isOfGroup))
		if wanted > 0 && (d.history.hasFailed[g.Name] || len(g.Instances)+ordered+wanted > d.maxNodes(g)) {
			return false
		}
		forOthers += ordered
	}
	limits, g := d.world.Config.Limits, instead.gangs[0]
	hasRate := limits.MaxNewNodesPerHour != nil ||
		slices.ContainsFunc(d.scalingLimits(g), func(l scalingLimit) bool { return l.MaxNewNodesPerHour != nil })
	if hasRate && len(nodes) > len(instead.nodes) {
		return false
	}
	sharesLimit := limits.MaxNodes != nil || limits.MaxHourlyCost != nil || d.hasScalingLimit(g)
	return forOthers == 0 || !sharesLimit
}

// isUniform reports whether the GPU pods of each gang have one zone, and new nodes of one instance family. Both come before the price.
func isUniform(all placement, gangs []*gang) bool {
	for _, g := range gangs {
		zones, families := map[string]bool{}, map[string]bool{}
		for _, a := range all {
			if a.pod.role == nil || a.pod.role.gang != g || a.pod.needs.gpu == 0 {
				continue
			}
			zones[a.node.zone()] = true
			if a.node.isNew() {
				family, _, _ := strings.Cut(a.node.group.InstanceType, ".")
				families[family] = true
			}
		}
		if len(zones) > 1 || len(families) > 1 {
			return false
		}
	}
	return true
}
