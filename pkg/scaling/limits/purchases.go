package limits

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// buyer is the gang for which a node is bought, with the queues that pay for the node.
type buyer struct {
	gang   snapshot.GangID
	queues []string
}

// Expect records for whom a node would be bought, so that its pods are not charged in addition to the purchase.
func (l *Account) Expect(n *snapshot.Node, id snapshot.GangID, queues []string) {
	l.purchases[n] = buyer{id, queues}
}

// Take counts some new nodes against the limits of a queue, its ancestors and the cluster. If the nodes would exceed a limit, it counts
// nothing and returns that limit.
func (l *Account) Take(queues []string, g *snapshot.NodeGroup, count int) *Exceeded {
	if e := l.Refusal(queues, g, count); e != nil {
		l.RetryAt = times.Earliest(l.RetryAt, e.Until)
		return e
	}
	l.Charge(queues, g, count)
	return nil
}

// Charge counts some new nodes against the limits, even if that exceeds them.
func (l *Account) Charge(queues []string, g *snapshot.NodeGroup, count int) {
	l.add(queues, g, count)
	l.journal.Record(func() { l.add(queues, g, -count) })
}

func (l *Account) add(queues []string, g *snapshot.NodeGroup, count int) {
	l.cluster.add(g, count)
	l.cluster.launches += count
	for _, q := range queues {
		l.of(q).add(g, count)
		l.of(q).staying.add(g, count)
		l.of(q).launches += count
		l.of(q).plannedMilliGPU += amountOfNodes(g, count).milliGPU
	}
}

// IsOverdrawn reports whether the last node that was charged in a group exceeds a limit.
func (l *Account) IsOverdrawn(queues []string, g *snapshot.NodeGroup) bool {
	l.add(queues, g, -1)
	defer l.add(queues, g, 1)
	return l.Refusal(queues, g, 1) != nil
}

// CountSuccessors counts nodes that are bought to replace others. The queue still pays for the old ones, so only the launches count for it.
func (l *Account) CountSuccessors(queue string, g *snapshot.NodeGroup, count int) {
	l.add(nil, g, count)
	for _, u := range l.along(queue) {
		u.launches += count
	}
}

// LookAhead checks purchases for the time when the queues no longer pay for leaving pods and empty nodes, until its result is called.
func (l *Account) LookAhead() (end func()) {
	l.looksAhead = true
	return func() { l.looksAhead = false }
}

// IsCharged reports whether any gang pays for a node.
func (l *Account) IsCharged(n *snapshot.Node) bool { return len(l.occupantsOf(n).gangs) > 0 }

// CountEmpty takes an instance that could be terminated out of the account if count is -1, and puts it back if count is 1. The instance
// counts for the queues whose pods are leaving it, or else for the queue that it was bought for.
func (l *Account) CountEmpty(g *snapshot.NodeGroup, i snapshot.Instance, count int) {
	l.used(i.Queue) // The node must have been counted before it is taken out.
	add := func(count int) {
		l.cluster.add(ChargedAs(g, i.ID), count)
		if n := l.snapshot.Node(i.Node); n != nil && l.IsCharged(n) {
			l.charge(n, l.occupantsOf(n).gangs, func(u *usage, a amount) { u.count(g.Name, a, count) })
			return
		}
		for _, q := range l.pathOf(i.Queue) {
			l.used(q).add(g.In(i.Zone), count)
		}
	}
	add(count)
	l.journal.Record(func() { add(-count) })
}
