package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// pricer compares ways in dollars.
type pricer struct {
	*decision
	rules *rules

	// hasStrandedWork caches anyWorkIsStranded. It is nil until it is needed.
	hasStrandedWork *bool
}

// price is what a way costs, in dollars. A new consideration belongs here as another term, and not in the list of ways.
type price struct {
	// waiting is the cost of the time until the item starts.
	waiting float64
	// nodes is what the bill grows by while the item runs.
	nodes float64
	// victims is the work that others lose, and the cost of their restart.
	victims float64
}

func (p price) total() float64 { return p.waiting + p.nodes + p.victims }

// rates converts time into dollars. All ways of a comparison use the rates of the first one that works, so that no way looks cheap only
// because it runs on nodes without a price.
type rates struct {
	// node is the capacity of a typical node for the item, and hourly is its price.
	node   snapshot.Resources
	hourly float64
	// boot is how long new nodes take to become usable.
	boot time.Duration
	// isSoldOut is true if the item could not buy all of its nodes. Its victims are unlikely to get any then.
	isSoldOut bool
	// nodes is the term price.nodes of the first way.
	nodes float64
}

// of returns the price of using some resources for some time, based on the largest share of a node that they take.
func (r *rates) of(request snapshot.Resources, t time.Duration) float64 {
	var share float64
	for dim := range snapshot.NumDimensions {
		if dim.Of(r.node) > 0 {
			share = max(share, float64(dim.Of(request))/float64(dim.Of(r.node)))
		}
	}
	return share * r.hourly * t.Hours()
}

// ofLoss returns the cost of time in which some resources are billed while their user waits, as during a boot or while work is repeated.
func (r *rates) ofLoss(request snapshot.Resources, t time.Duration) float64 {
	return (scaling.WaitWeight + 1) * r.of(request, t)
}

// priceOf returns the price of the attempt whose changes are in the model.
func (pc *pricer) priceOf(c *comparison, w way, found *facts.Result) price {
	item, p := c.item, price{nodes: c.rates.nodes}
	if !w.stopsWork() { // An eviction saves no node by itself, because the victims then need what the item would have needed.
		p.nodes = pc.costOfNodes(c, found)
	}
	switch {
	case w.exchanges:
		p.waiting = c.rates.ofLoss(item.Request, c.rates.boot)
	case found.Reason == plan.WaitingForNodes:
		p.waiting = c.rates.ofLoss(item.Request, pc.timeToBoot(found))
	}
	var grace time.Duration
	for _, v := range slices.Concat(found.Victims, found.LaterVictims) {
		for _, pod := range v.Pods {
			grace = max(grace, pod.TerminationGracePeriod())
		}
		if !v.IsUnused() {
			pc.addVictim(&p, c, v, found.Relocated)
		}
	}
	p.waiting += scaling.WaitWeight * c.rates.of(item.Request, grace)
	if pc.rules.isUrgent(item.Gang) {
		p.waiting *= urgentWeight
	}
	return p
}

// timeToBoot returns how long the nodes of an attempt are expected to take. The cluster's autoscaler does not say.
func (pc *pricer) timeToBoot(found *facts.Result) time.Duration {
	ready := found.ETA
	if found.Autoscaler != nil {
		ready = found.Autoscaler.Since.Add(usualBoot)
	}
	return max(0, ready.Sub(pc.now))
}

// addVictim adds the work that a victim loses to a price, together with what the victim does next.
func (pc *pricer) addVictim(p *price, c *comparison, v *preempt.Victim, isMoved bool) {
	p.victims += c.rates.ofLoss(v.AtStake, pc.preemption.TimeLost(v))
	boot := c.rates.ofLoss(v.Request, c.rates.boot)
	if isMoved || (c.best.Relocated && pc.preemption.ComesBackElsewhere(v)) {
		p.victims += boot
		return
	}
	overlap := c.rates.of(v.Request, min(c.item.Gang.RuntimeOrGuess(), gang.Remaining(v.Gang.Gang, v.Pods[0], pc.now)))
	mayBuy := pc.mayBuyBack(v.Gang.Queue)
	getsNodes := mayBuy && !c.rates.isSoldOut
	switch {
	case c.best.Relocated && getsNodes: // The move shows that there is room for everybody, so this takes one node more.
		p.victims += boot + overlap
	case c.best.Relocated:
		p.victims += scaling.WaitWeight * overlap
	case mayBuy:
		p.victims += boot
	default: // The victim waits, as its limits intend, so no node is billed for it.
		p.nodes = max(0, p.nodes-overlap)
	}
	if !getsNodes {
		for _, next := range pc.preemption.Displaced(v) {
			p.victims += c.rates.ofLoss(next.AtStake, pc.preemption.TimeLost(next))
		}
	}
}

// costOfNodes returns the price of the time for which an attempt keeps nodes running. If the runtime of the item is unknown, only the
// nodes that run for it alone count.
func (pc *pricer) costOfNodes(c *comparison, found *facts.Result) (dollars float64) {
	g := c.item.Gang
	if found.Purchase != nil {
		dollars = inDollars(found.Purchase.Premium().For(g.RuntimeOrGuess()))
	}
	if g.ExpectedRuntime > 0 {
		return dollars + pc.nodes.Spent - c.spent
	}
	for _, n := range pc.nodes.RunningOnlyFor(found.Placed) {
		dollars += inDollars(pc.snapshot.NodeGroup(n.Group).PriceIn(n.Zone).For(g.RuntimeOrGuess()))
	}
	return dollars
}

func inDollars(amount snapshot.Dollars) float64 { return float64(amount) / 1e6 }

// mayBuyBack reports whether evicted work of a queue would get new nodes.
func (pc *pricer) mayBuyBack(name string) bool {
	return pc.market != nil && pc.budgets.Spent(name) == nil && pc.market.MayBuyBack(pc.queues.Path(name))
}

// ratesOf returns the rates for the best attempt of a comparison, whose changes are in the model.
func (pc *pricer) ratesOf(c *comparison, refusal *facts.Result) *rates {
	r := &rates{boot: pc.timeToBoot(&c.best), nodes: pc.costOfNodes(c, &c.best), isSoldOut: refusal.Unavailable != nil}
	node := cmp.Or(pc.largestNode(c.best.Placed, placement.Booting), pc.largestNode(c.best.Placed, placement.Free))
	var group *snapshot.NodeGroup
	if lacksRoom(refusal) && c.best.Reason != plan.WaitingForNodes {
		group = refusal.Unavailable.Limit.Group
		r.boot = group.ExpectedBootTime
		if group.Template != nil {
			r.node = group.Template.Allocatable
		}
	}
	if node != nil {
		r.node, group = node.Allocatable, pc.snapshot.NodeGroup(node.Group)
	}
	if group != nil {
		r.hourly = inDollars(group.Price)
	}
	if r.node.IsZero() {
		r.node = assumedNode
	}
	r.hourly = cmp.Or(r.hourly, 1) // All ways use the same price, so any value will do if it is unknown.
	return r
}

// assumedNode weighs GPUs against CPUs where no node group says what a node is like.
var assumedNode = snapshot.Resources{MilliGPU: 1000, MilliCPU: 16_000}

// largestNode returns the node with the most GPUs among some placements, or nil if there is none. Only nodes of a node group count, and
// only if they are not available sooner than from.
func (pc *pricer) largestNode(placed []snapshot.PlannedChange, from placement.Availability) (node *snapshot.Node) {
	for _, c := range placed {
		if c.Node == nil || pc.snapshot.NodeGroup(c.Node.Group) == nil || pc.nodes.Find(c.Node).Availability < from {
			continue
		}
		if node == nil || c.Node.Allocatable.MilliGPU > node.Allocatable.MilliGPU {
			node = c.Node
		}
	}
	return node
}
