package choose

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
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decision"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Pricer compares ways in dollars.
type Pricer struct {
	*decision.Decision
	rules *rules.Rules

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

	// evictsWork is true if running work is stopped and not moved. takesQuota is true if another queue then has less than its quota.
	evictsWork, takesQuota bool
}

func (p price) total() float64 { return p.waiting + p.nodes + p.victims }

// isBelow reports whether a way is better than another. As within one search for victims, keeping a quota goes before any amount.
func (p price) isBelow(other price) bool {
	if p.differsInQuota(other) {
		return other.takesQuota
	}
	return p.total() < other.total()
}

// differsInQuota reports whether two ways both evict work, and only one of them takes a quota.
func (p price) differsInQuota(other price) bool {
	return p.evictsWork && other.evictsWork && p.takesQuota != other.takesQuota
}

// Rates converts time into dollars. All ways of a comparison use the rates of the first one that works, so that no way looks cheap only
// because it runs on nodes without a price.
type Rates struct {
	// Node is the capacity of a typical node for the item, and Hourly is its price.
	Node   snapshot.Resources
	Hourly float64
	// boot is how long new nodes take to become usable.
	boot time.Duration
	// isSoldOut is true if the item could not buy all of its nodes. Its victims are unlikely to get any then.
	isSoldOut bool
	// nodes is the term price.nodes of the first way.
	nodes float64
}

// Of returns the price of using some resources for some time, based on the largest share of a node that they take.
func (r *Rates) Of(request snapshot.Resources, t time.Duration) float64 {
	var share float64
	for dim := range snapshot.NumDimensions {
		if dim.Of(r.Node) > 0 {
			share = max(share, float64(dim.Of(request))/float64(dim.Of(r.Node)))
		}
	}
	return share * r.Hourly * t.Hours()
}

// ofLoss returns the cost of time in which some resources are billed while their user waits, as during a boot or while work is repeated.
func (r *Rates) ofLoss(request snapshot.Resources, t time.Duration) float64 {
	return (scaling.WaitWeight + 1) * r.Of(request, t)
}

// priceOf returns the price of the attempt whose changes are in the model.
func (pc *Pricer) priceOf(c *comparison, w rules.Way, found *facts.Result) price {
	item, p := c.item, price{nodes: c.rates.nodes}
	if !w.StopsWork() { // An eviction saves no node by itself, because the victims then need what the item would have needed.
		p.nodes = pc.costOfNodes(c, found)
	}
	if c.shortage != nil && pc.reclaimsQuota(item, w, found) {
		p.nodes -= pc.costOfShortage(c)
	}
	switch {
	case w.Exchanges:
		p.waiting = c.rates.ofLoss(item.Request, c.rates.boot)
	case found.Reason == plan.WaitingForNodes:
		p.waiting = c.rates.ofLoss(item.Request, pc.timeToBoot(found))
	}
	var grace time.Duration
	victims := found.AllVictims()
	for _, v := range victims {
		for _, pod := range v.Pods {
			grace = max(grace, pod.TerminationGracePeriod())
		}
		if !v.IsUnused() {
			pc.addVictim(&p, c, v, found.Relocated)
			p.evictsWork = !found.Relocated
		}
	}
	p.takesQuota = p.evictsWork && pc.Preemption.TakesQuota(item.Gang, victims)
	p.waiting += scaling.WaitWeight * c.rates.Of(item.Request, grace)
	if pc.rules.IsUrgent(item.Gang) {
		p.waiting *= rules.UrgentWeight
	}
	return p
}

// reclaimsQuota reports whether an attempt needs no new node, and stops only the work of other queues for an item within its quota.
func (pc *Pricer) reclaimsQuota(item *queue.Item, w rules.Way, found *facts.Result) bool {
	q := pc.Queues.Of(item.Gang.Queue)
	isOwn := func(v *preempt.Victim) bool { return v.Gang.Queue == q.Name && !v.IsUnused() }
	return w.StopsWork() && w.UpTo == placement.Terminating && !slices.ContainsFunc(found.Victims, isOwn) && pc.Quotas.Guarantees(item, q.Parent)
}

// costOfShortage returns what an item loses by a shortage: its wait for the cheaper nodes or, if it does not wait, the surcharge. Whoever
// reclaims a quota saves that. The borrower may have to bear it instead, but that is the risk of borrowing.
func (pc *Pricer) costOfShortage(c *comparison) float64 {
	s := c.shortage
	if pc.rules.IsPatient(c.item) && pc.Now.Before(s.Until) {
		return scaling.WaitWeight * InDollars(s.Usual.For(s.Until.Sub(pc.Now)))
	}
	return InDollars((s.Price - s.Usual).For(c.item.Gang.RuntimeOrGuess()))
}

// timeToBoot returns how long the nodes of an attempt are expected to take. The cluster's autoscaler does not say.
func (pc *Pricer) timeToBoot(found *facts.Result) time.Duration {
	ready := found.ETA
	if found.Autoscaler != nil {
		ready = found.Autoscaler.Since.Add(rules.UsualBoot)
	}
	return max(0, ready.Sub(pc.Now))
}

// addVictim adds the work that a victim loses to a price, together with what the victim does next.
func (pc *Pricer) addVictim(p *price, c *comparison, v *preempt.Victim, isMoved bool) {
	p.victims += c.rates.ofLoss(v.AtStake, pc.Preemption.TimeLost(v))
	boot := c.rates.ofLoss(v.Request, c.rates.boot)
	if isMoved || (c.best.Relocated && pc.Preemption.ComesBackElsewhere(v)) {
		p.victims += boot
		return
	}
	overlap := c.rates.Of(v.Request, min(c.item.Gang.RuntimeOrGuess(), gang.Remaining(v.Gang.Gang, v.Pods[0], pc.Now)))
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
		for _, next := range pc.Preemption.Displaced(v) {
			p.victims += c.rates.ofLoss(next.AtStake, pc.Preemption.TimeLost(next))
		}
	}
}

// costOfNodes returns the price of the time for which an attempt keeps nodes running. If the runtime of the item is unknown, only the
// nodes that run for it alone count.
func (pc *Pricer) costOfNodes(c *comparison, found *facts.Result) (dollars float64) {
	g := c.item.Gang
	if found.Purchase != nil {
		dollars = InDollars(found.Purchase.Premium().For(g.RuntimeOrGuess()))
	}
	if g.ExpectedRuntime > 0 {
		return dollars + pc.Nodes.Spent - c.spent
	}
	for _, n := range pc.Nodes.RunningOnlyFor(found.Placed) {
		dollars += InDollars(pc.Snapshot.NodeGroup(n.Group).PriceIn(n.Zone).For(g.RuntimeOrGuess()))
	}
	return dollars
}

// InDollars converts an amount into the unit of prices.
func InDollars(amount snapshot.Dollars) float64 { return float64(amount) / 1e6 }

// mayBuyBack reports whether evicted work of a queue would get new nodes.
func (pc *Pricer) mayBuyBack(name string) bool {
	mayStart := pc.Budgets.Spent(name) == nil && pc.Queues.Of(name).PausedBy() == nil
	return pc.Market != nil && mayStart && pc.Market.MayBuyBack(pc.Queues.Path(name))
}

// ratesOf returns the rates for the best attempt of a comparison, whose changes are in the model.
func (pc *Pricer) ratesOf(c *comparison, refusal *facts.Result) *Rates {
	r := &Rates{boot: pc.timeToBoot(&c.best), nodes: pc.costOfNodes(c, &c.best), isSoldOut: refusal.Unavailable != nil}
	node := cmp.Or(pc.largestNode(c.best.Placed, placement.Booting), pc.largestNode(c.best.Placed, placement.Free))
	var group *snapshot.NodeGroup
	if lacksRoom(refusal) && c.best.Reason != plan.WaitingForNodes {
		group = refusal.Unavailable.Limit.Group
		r.boot = group.ExpectedBootTime
		if group.Template != nil {
			r.Node = group.Template.Allocatable
		}
	}
	if node != nil {
		r.Node, group = node.Allocatable, pc.Snapshot.NodeGroup(node.Group)
	}
	if c.shortage != nil { // Lost work is not worth more because the nodes on sale are overpriced.
		r.Node, group = c.shortage.SoldOut.Template.Allocatable, c.shortage.SoldOut.Group
	}
	if group != nil {
		r.Hourly = InDollars(group.Price)
	}
	if r.Node.IsZero() {
		r.Node = assumedNode
	}
	r.Hourly = cmp.Or(r.Hourly, 1) // All ways use the same price, so any value will do if it is unknown.
	return r
}

// assumedNode weighs GPUs against CPUs where no node group says what a node is like.
var assumedNode = snapshot.Resources{MilliGPU: 1000, MilliCPU: 16_000}

// largestNode returns the node with the most GPUs among some placements, or nil if there is none. Only nodes of a node group count, and
// only if they are not available sooner than from.
func (pc *Pricer) largestNode(placed []snapshot.PlannedChange, from placement.Availability) (node *snapshot.Node) {
	for _, c := range placed {
		if c.Node == nil || pc.Snapshot.NodeGroup(c.Node.Group) == nil || pc.Nodes.Find(c.Node).Availability < from {
			continue
		}
		if node == nil || c.Node.Allocatable.MilliGPU > node.Allocatable.MilliGPU {
			node = c.Node
		}
	}
	return node
}
