package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A pod starts on a billed node of a node group only if its queue may use that group, and is within its scaling limits afterwards. If only
// purchases were limited, a queue could keep any number of nodes running that other queues have bought.

// Decision tells Starts what the scheduler knows about a gang.
type Decision interface {
	// IsWithinGPUQuota reports whether the gang's queue stays within its quota with some more thousandths of GPUs.
	IsWithinGPUQuota(g *gang.Info, milliGPU int64) bool
	// IsEvicted reports whether the decision evicts a pod.
	IsEvicted(p *snapshot.Pod) bool
	// IsEvictedFor is like IsEvicted, but leaves out the evictions for other gangs than the given one.
	IsEvictedFor(p *snapshot.Pod, id snapshot.GangID) bool
	// IsExempt reports whether the standing of a waiting pod frees it from a restriction.
	IsExempt(g *gang.Info, p *snapshot.Pod, from Restriction) bool
	// Loss returns the lost pods whose credit a gang may use.
	Loss(g *gang.Info) snapshot.Loss
	// Relatives returns the gangs of the same workload and queue, including the gang itself.
	Relatives(g *gang.Info) []*gang.Info
}

// Starts applies the scaling limits to the placements of one decision. It implements placement.StartPolicy. A nil value allows everything.
type Starts struct {
	*Account
	onSale   func(queue string, p *snapshot.Pod) []*snapshot.NodeGroup
	decision Decision

	// PassesOver keeps pods off the vacant nodes that it selects, unless it is nil.
	PassesOver func(*placement.Node) bool

	// granted has the pods that were within the quota when they got their nodes. They must not count twice if the decision moves them.
	granted map[*snapshot.Pod]bool
	// predecessors and stopped are the caches of predecessorsOf and withStopped.
	predecessors map[*gang.Info][]*gang.Info
	stopped      map[*gang.Info]snapshot.Loss
	// unchecked caches uncheckedGPUs.
	unchecked *int64
}

// NewStarts returns the Starts of a decision. onSale returns the node groups from which a queue could get a node for a pod now.
func NewStarts(l *Account, decision Decision, onSale func(queue string, p *snapshot.Pod) []*snapshot.NodeGroup) *Starts {
	return &Starts{
		Account: l, decision: decision, onSale: onSale, granted: map[*snapshot.Pod]bool{},
		predecessors: map[*gang.Info][]*gang.Info{}, stopped: map[*gang.Info]snapshot.Loss{},
	}
}

// Allows implements placement.StartPolicy.
func (s *Starts) Allows(a placement.Arrival) bool {
	if s.PassesOver != nil && a.Node.IsVacant() && s.PassesOver(a.Node) {
		return false
	}
	queue := s.queueOf(a)
	switch {
	case s.IsClosed(queue, a.Node):
	case !s.IsLimited(a), s.mayUse(queue, a.Node.Group) && len(s.exceeded(a, a.Node.IsVacant())) == 0:
		return true
	}
	return (a.Gang != nil && s.keepsPermission(a)) || s.startsOnCredit(a)
}

// IsClosed reports whether a node is reserved, and the settings of a queue allow it no node of that group. A reservation costs the same
// whoever uses it, so no amount restricts it, but it is scarce.
func (s *Starts) IsClosed(queue string, n *placement.Node) bool {
	return s != nil && n.IsReserved() && allowNoNode(s.SettingsAlong(s.pathOf(queue)), n.Group)
}

// Excludes implements placement.StartPolicy.
func (s *Starts) Excludes(queue string, n *snapshot.Node) bool {
	return KeepOff(s.SettingsAlong(s.pathOf(queue)), s.snapshot.NodeGroup(n.Group))
}

// IsLimited implements placement.StartPolicy.
func (s *Starts) IsLimited(a placement.Arrival) bool {
	if !s.restrict(s.queueOf(a), a.Node.Group) || gangOf(s.snapshot, a.Pod) == nil || s.IsPaidAnyway(a.Node) {
		return false
	}
	buyer, _ := s.buyerOf(a.Node.Node)
	return buyer != a.Pod.Gang // The purchase has counted the whole node.
}

func (s *Starts) queueOf(a placement.Arrival) string {
	if a.Gang != nil {
		return a.Gang.Queue
	}
	if g := gangOf(s.snapshot, a.Pod); g != nil {
		return g.Queue
	}
	return ""
}

// restrict reports whether any setting of a queue may keep its pods off the existing nodes of a group.
func (l *Account) restrict(queue, group string) bool {
	settings := l.SettingsAlong(l.pathOf(queue))
	for k := range settings {
		if settings[k].Invalid != "" || settings[k].Excludes(group) || settings[k].LimitsNodesOf(group) {
			return true
		}
	}
	return len(settings) == 0
}

func (s *Starts) mayUse(queue, group string) bool {
	return !slices.ContainsFunc(s.SettingsAlong(s.pathOf(queue)), func(l Settings) bool { return l.Excludes(group) })
}

// IsPaidAnyway reports whether a node costs the same with and without new work. That is not true for the nodes of a CapacityBuffer or of
// minGPUs, because they are replaced as soon as somebody uses them.
func (l *Account) IsPaidAnyway(n *placement.Node) bool {
	return l.tariff.IsPaidAnyway(n.Node, l.Nodes(n.Group))
}

// exceeded returns the limits that a queue would exceed after an arrival. If isAlone is true, the whole node counts, as in a purchase.
func (s *Starts) exceeded(a placement.Arrival, isAlone bool) []Exceeded {
	l, g := s.Account, s.snapshot.NodeGroup(a.Node.Group)
	usedBeside := func(kind Kind, queue, group string) int64 { // The check adds one node to this.
		after := l.used(queue).staying.seenFrom(group).plus(s.increase(a, queue, isAlone), 1)
		return kind.measure(after.plus(amountOfNodes(g, 1), -1))
	}
	return slices.DeleteFunc(l.exceededOfQueues(l.pathOf(s.queueOf(a)), g, 1, usedBeside), func(e Exceeded) bool {
		if e.Kind == NotConfigured {
			return !isAlone || s.getsEmptyNode(a)
		}
		return !e.Kind.CountsExistingNodes()
	})
}

// increase returns how much more a queue pays for a node after an arrival.
func (s *Starts) increase(a placement.Arrival, queue string, isAlone bool) amount {
	l, n := s.Account, a.Node.Node
	l.used(queue)
	t := l.touch(n)
	after := []occupant{{gang: gangOf(s.snapshot, a.Pod), pays: l.wholeOf(n, l.tariff.Bill(n))}}
	if !isAlone {
		after = l.divide(n, t.podsWith(a.Pod))
	}
	return l.chargeOf(queue, n, after).plus(l.chargeOf(queue, n, t.staying), -1)
}

// keepsPermission reports whether an earlier decision has allowed an arrival. A limit that was lowered since then must not waste the nodes
// that were bought for the gang, or the work that was stopped for it.
func (s *Starts) keepsPermission(a placement.Arrival) bool {
	g := a.Gang
	var destinations []snapshot.Place
	for _, r := range s.snapshot.Relocations {
		if r.BelongsTo(g.Gang) {
			destinations = append(destinations, r.Destinations...)
		}
	}
	if s.staysWithin(a, destinations) && (isOfMinimum(a) || s.isFirstUnitOnNode(a)) {
		return true
	}
	if !s.decision.IsExempt(g, firstPod(a), SecondCheck) {
		return false
	}
	if k := slices.IndexFunc(s.snapshot.Promises, func(p snapshot.Promise) bool { return p.Gang == g.ID }); k >= 0 {
		return s.staysWithin(a, s.snapshot.Promises[k].Places)
	}
	// After a crash, the promise for a gang's start may be lost. The gang may then have any node that it could have been promised.
	isStarting := isOfMinimum(a) && !g.WasComplete
	isNeverAllowed := func(e Exceeded) bool { return e.IsExceededAlone() }
	mayUse := s.mayUse(g.Queue, a.Node.Group) && !s.IsClosed(g.Queue, a.Node)
	return isStarting && mayUse && !slices.ContainsFunc(s.exceeded(a, a.Node.IsVacant()), isNeverAllowed)
}

// staysWithin reports whether an arrival uses one of the places that were allowed, and its gang has added nothing on other nodes. Otherwise,
// some pods could use up the room within a limit elsewhere, and the rest exceed it here.
func (s *Starts) staysWithin(a placement.Arrival, places []snapshot.Place) bool {
	isAllowed := func(n *snapshot.Node) bool {
		return slices.ContainsFunc(places, func(at snapshot.Place) bool { return isOn(at, n) })
	}
	if !isAllowed(a.Node.Node) || !s.hasPlaceLeft(a, places) {
		return false
	}
	elsewhere := slices.DeleteFunc(s.placedLike(a.Pod, a.Gang), func(c snapshot.PlannedChange) bool { return isAllowed(c.Node) })
	return s.addedBy(elsewhere, a.Gang) == amount{}
}

// hasPlaceLeft reports whether a node gets no more pods of a subgroup than it has places for. Each further pod would raise the queue's share
// of the node's price.
func (s *Starts) hasPlaceLeft(a placement.Arrival, places []snapshot.Place) bool {
	left := 0
	for _, at := range places {
		if at.Subgroup == a.Pod.Group && isOn(at, a.Node.Node) {
			left++
		}
	}
	for _, c := range s.placedLike(a.Pod, a.Gang) {
		if c.Pod.Group == a.Pod.Group && c.Node == a.Node.Node {
			left--
		}
	}
	return left > 0
}

func isOn(at snapshot.Place, n *snapshot.Node) bool {
	return at.Node.Name == n.Name || (at.Node.Instance != "" && at.Node.Instance == n.InstanceID)
}

func (s *Starts) isFirstUnitOnNode(a placement.Arrival) bool {
	return !slices.ContainsFunc(s.nodes.PlacedSince(0, a.Gang.ID), func(c snapshot.PlannedChange) bool {
		return c.Node == a.Node.Node && c.Pod != a.Pod && !slices.Contains(a.Together, c.Pod)
	})
}

// firstPod returns a pod that stands for the whole item of an arrival.
func firstPod(a placement.Arrival) *snapshot.Pod {
	if len(a.Together) > 0 {
		return a.Together[0]
	}
	return a.Pod
}

func isOfMinimum(a placement.Arrival) bool { return slices.Contains(a.Gang.Missing, firstPod(a)) }
