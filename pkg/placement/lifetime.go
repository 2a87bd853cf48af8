package placement

import (
	"cmp"
	"iter"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A node is paid for until its last pod ends. Each pod therefore goes to the node on which it is expected to keep the fewest
// GPUs empty for the shortest time. The pods of a gang end together, so they waste nothing on a node that they fill.

// maxPriced limits how many nodes of a bucket are compared for each amount of free GPUs, however large the cluster is.
const maxPriced = 16

// slackWeight makes a short pod prefer the node that ends first among the nodes that outlive the pod. The other nodes then stay
// available for longer pods.
const slackWeight = 0.1

// pricedNode is a node with the waste that one more pod would cause there, in dollars.
type pricedNode struct {
	*Node

	cost float64
}

// placesByEnd reports whether the placement takes into account when pods end. That is pointless in a cluster without node groups,
// because its nodes are never terminated.
func (m *Model) placesByEnd(s *Search) bool {
	return s.Gang != nil && len(m.snapshot.NodeGroups) > 0
}

// cheapest returns the node on which the first of the pods costs least. It considers only nodes that are available as soon as the
// fullest node is.
func (m *Model) cheapest(pods []*snapshot.Pod, s *Search, fullest *Node) *Node {
	p := pods[0]
	if p.Request.MilliGPU == 0 || p.Sharing.Count > 0 || !fullest.suffices(p, p.Request, false) {
		return fullest
	}
	fits := func(n *Node) bool {
		reason, err := m.fits(p, n, s, false)
		return reason == "" && err == nil
	}
	if n := m.lastNodeOf(p.Gang); n != nil && n.Availability == fullest.Availability &&
		n.suffices(p, p.Request, false) && !s.excludesBucket(p, n) && fits(n) {
		return n // The price of this node was compared for all the pods that it has room for.
	}
	best := m.priced(fullest, pods, s.Gang)
	if best.cost == 0 {
		return fullest
	}
	for _, b := range m.sorted {
		if b.availability != fullest.Availability || b.refusedBind || b.nodes.Len() == 0 || s.excludesBucket(p, b.nodes.At(0)) {
			continue
		}
		for n := range b.sample(p) {
			c := m.priced(n, pods, s.Gang)
			if cmp.Or(cmp.Compare(c.cost, best.cost), compareFor(p, n, best.Node)) < 0 && fits(n) {
				best = c
			}
		}
	}
	return best.Node
}

// sample yields nodes with capacity for a pod: up to maxPriced for each number of free GPUs.
func (b *bucket) sample(p *snapshot.Pod) iter.Seq[*Node] {
	return func(yield func(*Node) bool) {
		least, seen := p.Request, 0
		for k := b.next(0, least); k < b.nodes.Len(); k = b.next(k+1, least) {
			n := b.nodes.At(k)
			if n.suffices(p, p.Request, false) && !yield(n) {
				return
			}
			if n.free.MilliGPU >= least.MilliGPU+1000 {
				least.MilliGPU, seen = n.free.MilliGPU, 0
			}
			seen++
			if seen == maxPriced {
				least.MilliGPU, seen = least.MilliGPU+1000, 0
			}
		}
	}
}

// lastNodeOf returns the node of the latest change if that change placed a pod of the given gang, and nil otherwise.
func (m *Model) lastNodeOf(id snapshot.GangID) *Node {
	if k := len(m.Changes) - 1; k >= 0 && m.Changes[k].Pod.Gang == id && m.Changes[k].Node != nil {
		return m.Find(m.Changes[k].Node)
	}
	return nil
}

// priced returns the money that the pods would waste on a node, divided by the GPUs that they can use there. The waste is the price of
// the rest of the node for the time by which the pods outlive the node's other work.
func (m *Model) priced(n *Node, pods []*snapshot.Pod, g *gang.Info) pricedNode {
	bill := m.billOf(n)
	own, others := g.RuntimeOrGuess().Hours(), max(bill.hours, n.placedHours)
	longer := max(own-others, (others-own)*slackWeight)
	if g.ExpectedRuntime == 0 { // This is the expected time if both durations are exponentially distributed.
		longer = own * own / (own + others)
	}
	each := pods[0].Request.MilliGPU
	used := float64(each * max(1, min(int64(len(pods)), n.free.MilliGPU/each)))
	rest := 1 - used/float64(n.Allocatable.MilliGPU)
	return pricedNode{n, bill.price * rest * longer / used}
}

// extend records in c, the new capacity of a node, how long a newly placed pod of a gang will keep the node running. If the gang's
// runtime is known, the cost of the additional time is added to Spent.
func (m *Model) extend(n *Node, c *capacity, g *gang.Info) {
	bill, before := m.billOf(n), m.Spent
	if longer := g.ExpectedRuntime.Hours() - max(bill.hours, c.placedHours); longer > 0 {
		m.Spent += bill.price * longer
		m.journal.Record(func() { m.Spent = before })
	}
	c.placedHours = max(c.placedHours, g.RuntimeOrGuess().Hours())
}

// bill describes what a node will cost for the pods that run on it.
type bill struct {
	price float64 // The price is in dollars per hour. It is 0 if the node stays anyway.
	hours float64 // This is the time until the last pod ends.
}

func (m *Model) billOf(n *Node) bill {
	if n.billedIn == m.updates {
		return n.bill
	}
	n.bill, n.billedIn = bill{}, m.updates
	group := m.snapshot.NodeGroup(n.Group)
	if group == nil || !n.bucket.isBilled {
		return n.bill
	}
	n.bill.price = float64(group.PriceIn(n.Zone)) / 1e6
	for _, p := range n.Pods {
		if g := m.snapshot.Gang(p.Gang); g != nil && !p.Terminating {
			n.bill.hours = max(n.bill.hours, gang.Remaining(g, p, m.snapshot.Now).Hours())
		}
	}
	return n.bill
}
