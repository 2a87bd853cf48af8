package limits

import (
	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// amount has everything that counts against scaling limits, from the point of view of one node group.
type amount struct {
	milliGPU     int64
	cost         snapshot.Dollars
	nodes        int
	nodesInGroup int
	// launches counts the nodes that were bought within snapshot.PurchaseWindow.
	launches int
	// requestedMilliGPU is set only in what a gang pays for a node. It leaves out the share of the free GPUs.
	requestedMilliGPU int64
}

// amountOf returns the amount for some resources of nodes.
func amountOf(r snapshot.Resources) amount { return amount{milliGPU: r.MilliGPU} }

// amountOfNodes returns the amount for whole nodes that already exist.
func amountOfNodes(g *snapshot.NodeGroup, count int) (a amount) {
	if g.Template != nil {
		a = amountOf(g.Template.Allocatable.Times(int64(count)))
	}
	a.cost, a.nodes, a.nodesInGroup = g.Price*snapshot.Dollars(count), count, count
	return a
}

// amountOfPurchase returns the amount for new nodes.
func amountOfPurchase(g *snapshot.NodeGroup, count int) amount {
	a := amountOfNodes(g, count)
	a.launches = count
	return a
}

// share returns a fraction of the resources of a node, at a given price.
func (a amount) share(part, whole int64, price snapshot.Dollars) amount {
	return amount{milliGPU: billing.Scale(a.milliGPU, part, whole), cost: price}
}

// larger returns the larger of two amounts in each respect.
func larger(a, b amount) amount { return a.plus(b.beyond(a), 1) }

// smaller returns the smaller of two amounts in each respect.
func smaller(a, b amount) amount { return a.plus(a.beyond(b), -1) }

// withNode adds the node itself to what some pods pay for it.
func (a amount) withNode() amount {
	a.nodes, a.nodesInGroup = 1, 1
	return a
}

// plus returns a + factor * b.
func (a amount) plus(b amount, factor int) amount {
	a.milliGPU += b.milliGPU * int64(factor)
	a.cost += b.cost * snapshot.Dollars(factor)
	a.nodes += b.nodes * factor
	a.nodesInGroup += b.nodesInGroup * factor
	a.launches += b.launches * factor
	return a
}

// beyond returns by how much a exceeds b in each respect.
func (a amount) beyond(b amount) amount {
	a = a.plus(b, -1)
	return amount{milliGPU: max(0, a.milliGPU), cost: max(0, a.cost), nodes: max(0, a.nodes), nodesInGroup: max(0, a.nodesInGroup)}
}

// tally adds up the amounts of several node groups. The zero value is ready to use.
type tally struct {
	amount
	nodesByGroup map[string]int
	changes      int
}

// count adds a multiple of an amount.
func (t *tally) count(group string, a amount, factor int) {
	if t.nodesByGroup == nil {
		t.nodesByGroup = map[string]int{}
	}
	t.amount = t.plus(a, factor)
	t.changes++
	if a.nodesInGroup != 0 {
		t.nodesByGroup[group] += a.nodesInGroup * factor
	}
}

// add counts whole nodes of a group. A negative count removes them again.
func (t *tally) add(g *snapshot.NodeGroup, count int) { t.count(g.Name, amountOfNodes(g, 1), count) }

// seenFrom returns the sum from the point of view of a node group.
func (t *tally) seenFrom(group string) amount {
	a := t.amount
	a.nodesInGroup = t.nodesByGroup[group]
	return a
}
