package cluster

import (
	"iter"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A node is paid for until its last pod ends. A pod with a known runtime therefore goes to the node on which it adds
// least to the bill, so that pods that end together share nodes.

// maxPriced is how many nodes of a bucket with equally many free GPUs are compared, however large the cluster is.
const maxPriced = 16

// slackWeight makes a short pod prefer, of the nodes that outlive it, the one that ends first. The others stay free for
// longer pods.
const slackWeight = 0.1

// pricedNode is a node with the cost of one more pod there, in dollars.
type pricedNode struct {
	*Node

	cost float64
}

// placesByEnd reports whether the runtime of a gang decides about its nodes.
func (m *Model) placesByEnd(s *Search) bool {
	return s.Gang != nil && s.Gang.Runtime > 0 && len(m.snapshot.NodeGroups) > 0
}

// cheapest returns the node on which the first of some pods costs least, of those that are available as soon as the
// fullest one.
func (m *Model) cheapest(pods []*snapshot.Pod, s *Search, fullest *Node) *Node {
	p, runtime := pods[0], s.Gang.Runtime
	if p.Request.MilliGPU == 0 || p.Sharing.Count > 0 || !fullest.suffices(p, p.Request, false) {
		return fullest
	}
	best := m.priced(fullest, pods, runtime)
	if best.cost == 0 { // as for the next pod of a gang on the same node
		return fullest
	}
	for _, b := range m.sorted {
		if b.availability != fullest.Availability || b.refusedBind || b.nodes.Len() == 0 || s.excludesBucket(p, b.nodes.At(0)) {
			continue
		}
		for n := range b.sample(p) {
			c := m.priced(n, pods, runtime)
			if c.cost > best.cost || c.cost == best.cost && compareNodes(n, best.Node) >= 0 {
				continue
			}
			if reason, err := m.fits(p, n, s, false); reason == "" && err == nil {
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

// priced divides what a node costs for some pods by the number of them that it has room for.
func (m *Model) priced(n *Node, pods []*snapshot.Pod, runtime time.Duration) pricedNode {
	bill := m.billOf(n)
	longer := runtime.Hours() - max(bill.hours, n.placedHours)
	sharing := min(int64(len(pods)), n.free.MilliGPU/pods[0].Request.MilliGPU)
	return pricedNode{n, bill.price * max(longer, -longer*slackWeight) / float64(max(1, sharing))}
}

// extend records in the new capacity of a node that a pod with a runtime is placed there, and adds the cost to Spent.
func (m *Model) extend(n *Node, c *capacity, runtime time.Duration) {
	bill, before := m.billOf(n), m.Spent
	if longer := runtime.Hours() - max(bill.hours, c.placedHours); longer > 0 {
		c.placedHours = runtime.Hours()
		m.Spent += bill.price * longer
		m.journal.Record(func() { m.Spent = before })
	}
}

// bill is what a node will cost for the pods that run there.
type bill struct {
	price float64 // in dollars per hour; 0 if it stays anyway
	hours float64 // until the last pod ends
}

func (m *Model) billOf(n *Node) bill {
	if n.billedIn == m.updates {
		return n.bill
	}
	n.bill, n.billedIn = bill{}, m.updates
	group := m.snapshot.NodeGroup(n.Group)
	if group == nil || group.IsReserved(n.InstanceID) || n.Availability == Free && len(group.Instances) <= group.Min {
		return n.bill
	}
	n.bill.price = float64(group.Price) / 1e6
	for _, p := range n.Pods {
		if g := m.snapshot.Gang(p.Gang); g != nil && !p.Terminating {
			n.bill.hours = max(n.bill.hours, gang.Remaining(g, p, m.snapshot.Now).Hours())
		}
	}
	return n.bill
}
