package scaling

import (
	"slices"
	"strings"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// queueAndGroup has the names of a queue and a node group.
type queueAndGroup struct{ queue, group string }

// isLimited reports whether any scaling limit restricts the nodes that a queue has in a group.
func (l *Limits) isLimited(queue, group string) bool {
	settings := l.limitsAlong(l.pathOf(queue))
	for k := range settings {
		if settings[k].Invalid != "" {
			return true
		}
		for kind := range NumLimitKinds {
			if _, isSet := kind.OfQueue(&settings[k].PurchaseLimits, group); isSet && kind.isMeasured() {
				return true
			}
		}
	}
	return len(settings) == 0
}

// usedForTakeover is the usageFunc for vacant nodes. It leaves out the queue's own unused nodes, which would otherwise keep it from using
// any of them. Earlier launches do not matter, because nothing is launched.
func (l *Limits) usedForTakeover(kind LimitKind, queue, group string) int64 {
	if !kind.countsExistingNodes() {
		return 0
	}
	u := l.used(queue)
	return l.usedForPurchase(kind, queue, group) - kind.measure(u.unused.seenFrom(group)) + kind.measure(u.reused.seenFrom(group))
}

// exceeded returns the limits that a takeover would exceed.
func (t *Takeovers) exceeded(a placement.Arrival) []ExceededLimit {
	n := a.Node.Node
	used := func(kind LimitKind, queue, group string) int64 {
		return t.Limits.usedForTakeover(kind, queue, group) - kind.measure(t.chargedFor(n, queue))
	}
	return t.Limits.exceededOfQueues(t.Limits.pathOf(a.Gang.Queue), t.Snapshot.NodeGroup(n.Group), 1, used)
}

// chargedFor returns what a queue is already charged for a vacant node, because of an open request or of pods that are leaving.
func (t *Takeovers) chargedFor(n *snapshot.Node, queue string) (charged amount) {
	g := chargedAs(t.Snapshot.NodeGroup(n.Group), n.InstanceID)
	if r := t.requestOf(n); r != nil && slices.Contains(t.Limits.pathOf(chargedQueue(t.Snapshot, r)), queue) {
		return amountOfNodes(g, 1)
	}
	for _, o := range occupantsOf(t.Snapshot, n).gangs {
		if slices.Contains(t.Limits.pathOf(o.queue), queue) {
			charged = charged.plus(amountOfPods(o, g, charged.nodes == 0), 1)
		}
	}
	return charged
}

// requestOf returns the open request that a node belongs to, or nil if there is none.
func (t *Takeovers) requestOf(n *snapshot.Node) *snapshot.CapacityRequest {
	if n.InstanceID != "" {
		return t.Limits.requests[n.InstanceID]
	}
	name, _, _ := strings.Cut(n.Name, "/") // See requestedNodeName.
	for _, r := range t.Snapshot.CapacityRequests {
		if r.Request == name {
			return r
		}
	}
	return nil
}

// set replaces the takeover of a node. nil stands for none.
func (t *Takeovers) set(n *snapshot.Node, to *takeover) {
	replace := func(with *takeover) {
		t.charge(n, -1)
		t.taken[n] = with
		t.charge(n, 1)
	}
	before := t.taken[n]
	replace(to)
	t.Journal.Record(func() { replace(before) })
}

// charge counts the whole node for the queues that have taken it over. A factor of -1 takes it out again.
func (t *Takeovers) charge(n *snapshot.Node, factor int) {
	taken := t.taken[n]
	if taken == nil || !taken.isCharged {
		return
	}
	whole := amountOfNodes(chargedAs(t.Snapshot.NodeGroup(n.Group), n.InstanceID), 1)
	for _, queue := range taken.path {
		if u := t.Limits.used(queue); slices.Contains(t.Limits.unused[n.InstanceID], queue) {
			u.reused.count(n.Group, whole, factor)
		} else {
			u.takenOver.count(n.Group, whole.plus(t.chargedFor(n, queue), -1), factor)
		}
	}
}
