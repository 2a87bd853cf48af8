package limits

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A pod that comes or goes changes what all pods on its node pay. The limits therefore follow the placements and evictions of a decision,
// and divide each node again that these touch. They do so only when a limit is read, so queues without limits cost no time.

// changes is the part of Account that follows a decision.
type changes struct {
	followed []move
	// locations has the node of each pod that the decision has moved. It is nil for a pod that has none.
	locations map[*snapshot.Pod]*snapshot.Node
	touched   map[*snapshot.Node]*touchedNode
}

// move is one change of the model. Either node may be nil.
type move struct {
	pod      *snapshot.Pod
	from, to *snapshot.Node
	version  uint64
}

// touchedNode is a node of a node group as the decision leaves it.
type touchedNode struct {
	before occupants
	// pods has the pods that will pay for the node, and staying has what their gangs will pay.
	pods    []*snapshot.Pod
	staying []occupant
}

// Follow makes the account count the placements and evictions in a model.
func (l *Account) Follow(nodes *placement.Model) { l.nodes = nodes }

// follow brings the usage of the queues up to date with the model, including its rollbacks.
func (l *Account) follow() {
	if l.nodes == nil {
		return
	}
	all := l.nodes.Changes
	for k := len(l.followed) - 1; k >= 0 && (k >= len(all) || all[k].Version != l.followed[k].version); k-- {
		l.move(l.followed[k].pod, l.followed[k].to, l.followed[k].from)
		l.followed = l.followed[:k]
	}
	for _, c := range all[len(l.followed):] {
		from, hasMoved := l.locations[c.Pod]
		if !hasMoved {
			from = l.snapshot.Node(c.Pod.Node)
		}
		l.move(c.Pod, from, c.Node)
		l.followed = append(l.followed, move{c.Pod, from, c.Node, c.Version})
	}
}

func (l *Account) move(p *snapshot.Pod, from, to *snapshot.Node) {
	l.locations[p] = to
	if gangOf(l.snapshot, p) == nil || p.GoesSoon() { // The pods of a CapacityBuffer have no gang, and leave their nodes empty.
		return
	}
	if t := l.touch(from); t != nil {
		l.setPods(t, slices.DeleteFunc(slices.Clone(t.pods), func(other *snapshot.Pod) bool { return other == p }))
	}
	if t := l.touch(to); t != nil {
		l.setPods(t, t.podsWith(p))
	}
}

// touch returns the record of a node, or nil if the node is nil or in no node group.
func (l *Account) touch(n *snapshot.Node) *touchedNode {
	t := l.touched[n]
	if t == nil && n != nil && l.snapshot.NodeGroup(n.Group) != nil {
		before := l.occupantsOf(n)
		t = &touchedNode{before: before, pods: stayingPods(n), staying: before.staying}
		l.touched[n] = t
	}
	return t
}

// podsWith adds a pod to the ones on the node. New pods come first, so that they pay even while victims still hold their GPUs.
func (t *touchedNode) podsWith(p *snapshot.Pod) []*snapshot.Pod {
	switch {
	case slices.Contains(t.pods, p):
		return t.pods
	case t.isNew(p):
		return append([]*snapshot.Pod{p}, t.pods...)
	}
	return append(slices.Clip(t.pods), p)
}

func (t *touchedNode) isNew(p *snapshot.Pod) bool { return p.Node != t.before.node.Name }

func (l *Account) setPods(t *touchedNode, pods []*snapshot.Pod) {
	l.countTouched(t, -1)
	t.pods, t.staying = pods, l.divide(t.before.node, pods)
	l.countTouched(t, 1)
}

// countTouched adds a multiple of a node to the usage. For a purchase, a queue pays no less than before until the changes have happened.
func (l *Account) countTouched(t *touchedNode, factor int) {
	n := t.before.node
	l.charge(n, t.before.gangs, func(u *usage, a amount) { u.count(n.Group, a, factor) })
	if slices.ContainsFunc(t.pods, t.isNew) {
		l.charge(n, t.staying, func(u *usage, a amount) {
			if isFirstOfQueue := a.nodes > 0; isFirstOfQueue {
				u.count(n.Group, l.chargeOf(u.queue, n, t.staying).beyond(l.chargeOf(u.queue, n, t.before.gangs)), factor)
			}
		})
	} else {
		for _, q := range l.unused[n.InstanceID] {
			l.of(q).add(l.snapshot.NodeGroup(n.Group).In(n.Zone), factor)
		}
	}
	l.charge(n, t.staying, func(u *usage, a amount) {
		u.staying.count(n.Group, a, factor)
		u.growth.count(n.Group, a, factor)
		u.heldMilliGPU += a.held() * int64(factor)
	})
}

// charge passes what each gang on a node pays to its queue and the ancestors. The node counts as one whole node for each of these queues.
// It skips the queues that are buying the node, because they pay for all of it.
func (l *Account) charge(n *snapshot.Node, gangs []occupant, count func(*usage, amount)) {
	counted := make([]*usage, 0, 8)
	_, buyers := l.buyerOf(n)
	for _, o := range gangs {
		for _, u := range l.along(o.gang.Queue) {
			switch {
			case slices.Contains(buyers, u.queue):
			case slices.Contains(counted, u):
				count(u, o.pays)
			default:
				counted = append(counted, u)
				count(u, o.pays.withNode())
			}
		}
	}
}

// chargeOf returns what charge passes to one queue.
func (l *Account) chargeOf(queue string, n *snapshot.Node, gangs []occupant) (sum amount) {
	l.charge(n, gangs, func(u *usage, a amount) {
		if u.queue == queue {
			sum = sum.plus(a, 1)
		}
	})
	return sum
}

// buyerOf returns the gang for which a node is being bought, and the queues that pay for that. Both may be empty.
func (l *Account) buyerOf(n *snapshot.Node) (id snapshot.GangID, queues []string) {
	if b, isBought := l.purchases[n]; isBought {
		return b.gang, b.queues
	}
	request := l.requests[n.InstanceID]
	if n.InstanceID == "" {
		name, _, _ := strings.Cut(n.Name, "/") // A node without an instance is named after its request.
		request = l.requests[name]
	}
	if request == nil {
		return "", nil
	}
	return request.Owner(), l.pathOf(chargedQueue(l.snapshot, request))
}
