package limits

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// A queue can be above a scaling limit without having started anything, because the limit was lowered, other queues have left its nodes,
// or a broken node is still billed. Its work must go on, and its priorities must apply. A pod that succeeds others therefore has a credit.

// credit is what the predecessors of a pod counted against the limits of their queue.
type credit struct {
	amount
	// groups has the node groups in which they ran. A successor may stay there even if the queue's list no longer includes them.
	groups []string
}

// isCovered reports whether one of some credits pays for what a start adds to each of the limits that it exceeds.
func (s *Starts) isCovered(queue, group string, more amount, exceeded []Exceeded, credits []credit) bool {
	return slices.ContainsFunc(credits, func(c credit) bool {
		covers := func(kind Kind) bool { return kind.measure(more) <= kind.measure(c.amount)+kind.roundingError() }
		// Nodes cannot be divided, so a successor may always have one if it is like its predecessor's and costs no more.
		isAsBefore := slices.Contains(c.groups, group) && covers(MaxHourlyCost)
		isUncovered := func(e Exceeded) bool {
			switch {
			case e.Kind.Unit() == Nodes:
				return !covers(e.Kind) && !isAsBefore
			case e.AllowsNothing():
				return !covers(MaxHourlyCost)
			}
			return !covers(e.Kind)
		}
		return (isAsBefore || s.mayUse(queue, group)) && !slices.ContainsFunc(exceeded, isUncovered)
	})
}

// startsOnCredit reports whether a credit pays for an arrival on an existing or booting node. Each queue whose limit it exceeds has its own
// reckoning, because a parent saves nothing if one of its children only leaves a node to another.
func (s *Starts) startsOnCredit(a placement.Arrival) bool {
	var inherited []credit
	if a.Gang != nil && !s.splitsRollout(a) {
		inherited = s.creditsOf(a.Gang, s.decision.Loss(a.Gang), a.Pod, s.snapshot.NodeGroup(a.Node.Group))
	}
	isUncovered := func(payer string, exceeded ...Exceeded) bool {
		credits := append(s.evictionCredit(a, payer), inherited...)
		return len(credits) == 0 || !s.isCovered(s.queueOf(a), a.Node.Group, s.increase(a, payer, false), exceeded, credits)
	}
	if isUncovered(s.queueOf(a)) { // It has no credit, or none for this node group.
		return false
	}
	exceeded := s.exceeded(a, a.Node.IsVacant())
	return !slices.ContainsFunc(exceeded, func(e Exceeded) bool {
		return isUncovered(e.Queue, slices.DeleteFunc(slices.Clone(exceeded), func(other Exceeded) bool { return other.Queue != e.Queue })...)
	})
}

// BuysOnCredit reports whether a credit pays for a new node for a pod, as far as the limits are not firm.
func (s *Starts) BuysOnCredit(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup) bool {
	credits := s.creditsOf(g, s.withoutEmptyNodes(s.decision.Loss(g)), pod, in)
	if len(credits) == 0 {
		return false
	}
	exceeded := slices.DeleteFunc(s.exceededOfQueues(s.pathOf(g.Queue), in, 1, s.usedForPurchase), func(e Exceeded) bool { return s.isFirm(e, g) })
	return s.isCovered(g.Queue, in.Name, amountOfNodes(in, 1), exceeded, credits)
}

// withoutEmptyNodes returns the part of a loss whose credit may buy a node. A healthy node that the loss leaves empty has to be used again
// or terminated first, or the queue would pay for both. The pods of a deleted owner are lost before they begin to terminate.
func (s *Starts) withoutEmptyNodes(loss snapshot.Loss) snapshot.Loss {
	isLost := func(p *snapshot.Pod) bool { return loss.Has(p.UID) }
	return loss.Only(func(p snapshot.LostPod) bool {
		n := s.snapshot.Node(p.Node)
		if n == nil || p.WithNode || !n.Usable {
			return true
		}
		staying := stayingPods(n)
		return len(staying) > 0 && !slices.ContainsFunc(staying, isLost)
	})
}

// TakeOnCredit is like Take for one node that a credit of a gang pays for. Only a firm limit refuses it.
func (s *Starts) TakeOnCredit(g *gang.Info, queues []string, in *snapshot.NodeGroup) *Exceeded {
	for _, e := range s.allExceeded(queues, in, 1) {
		if s.isFirm(e, g) {
			s.RetryAt = times.Earliest(s.RetryAt, s.withEnd(&e).Until)
			return &e
		}
	}
	s.Charge(queues, in, 1)
	return nil
}

// isFirm reports whether a limit applies even to the successors in a gang. The replacement of a lost pod is not new work, so no limit of its
// queue does. Any other credit only makes up for what a queue already uses, and does not buy a node that the queue could never have.
func (s *Starts) isFirm(e Exceeded, g *gang.Info) bool {
	return e.Queue == "" || e.Kind.Unit() == NodesPerHour || (e.IsExceededAlone() && len(s.decision.Loss(g).Pods) == 0)
}

// creditsOf returns the credits that a waiting pod has for a node of a group.
func (s *Starts) creditsOf(g *gang.Info, loss snapshot.Loss, pod *snapshot.Pod, in *snapshot.NodeGroup) []credit {
	credits := s.headCredit(g, pod, in)
	own := s.successorCredit(g, s.withStopped(g, loss), pod, in)
	if len(own.groups) == 0 {
		return credits
	}
	if here := loss.Only(func(p snapshot.LostPod) bool { return p.NodeGroup == in.Name }); len(here.Pods) > 0 {
		credits = append(credits, credit{s.lostTogether(here, in.Name), own.groups})
	}
	return append(credits, own)
}

// evictionCredit returns what this decision has saved a queue that pays for a pod, if the pod is moved or preempts work of its own queue.
// A pod that could preempt such work may also start beside it at no cost, because stopping that work would save nothing.
func (s *Starts) evictionCredit(a placement.Arrival, payer string) (credits []credit) {
	saved := func() amount { return amount{}.plus(s.used(payer).growth.seenFrom(a.Node.Group), -1) }
	if from := s.snapshot.Node(a.Pod.Node); from != nil && !s.isSuperseded(gangOf(s.snapshot, a.Pod)) {
		credits = append(credits, credit{saved(), []string{from.Group}})
	}
	isPreempted := func(g *snapshot.Gang, p *snapshot.Pod) bool {
		isOnlyMoved := a.Gang != nil && s.nodes.NodeOf(p) != nil
		return s.goesOn(g) && !isOnlyMoved
	}
	switch {
	case s.evictsOwnWork(a, isPreempted):
		credits = append(credits, credit{saved(), []string{a.Node.Group}})
	case s.outranksOwnWork(a):
		credits = append(credits, credit{smaller(saved(), amount{}), []string{a.Node.Group}})
	}
	return credits
}

// goesOn reports whether a gang would keep its nodes running if nobody stopped it.
func (s *Starts) goesOn(g *snapshot.Gang) bool {
	return g.End == nil && !g.Deleted && !s.isSuperseded(g)
}

// evictsOwnWork reports whether the decision evicts one of some pods of the same queue from a node for an arrival there.
func (s *Starts) evictsOwnWork(a placement.Arrival, counts func(*snapshot.Gang, *snapshot.Pod) bool) bool {
	return slices.ContainsFunc(a.Node.Pods, func(p *snapshot.Pod) bool {
		g := s.snapshot.Gang(p.Gang)
		return g != nil && g.Queue == s.queueOf(a) && counts(g, p) && s.decision.IsEvictedFor(p, a.Pod.Gang)
	})
}

func anyWork(*snapshot.Gang, *snapshot.Pod) bool { return true }

// outranksOwnWork reports whether the node of an arrival is kept running by work of the same queue that the arriving gang could preempt.
func (s *Starts) outranksOwnWork(a placement.Arrival) bool {
	if a.Gang == nil || a.Gang.NeverPreempts {
		return false
	}
	return slices.ContainsFunc(a.Node.Pods, func(p *snapshot.Pod) bool {
		g := s.snapshot.Gang(p.Gang)
		isOutranked := g != nil && g.Queue == a.Gang.Queue && !g.NonPreemptible && a.Gang.OutranksInQueue(g)
		return isOutranked && !p.Terminating && s.goesOn(g) && !s.hasSuccessor(g)
	})
}

// headCredit lets the head or the submitter of a running gang have a node without GPUs, or any place that costs nothing. The gang's GPUs
// would otherwise be paid for in vain.
func (s *Starts) headCredit(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup) []credit {
	if pod.Request.MilliGPU > 0 || g.Allocated.MilliGPU == 0 || !s.decision.IsExempt(g, pod, SpentBudget) {
		return nil
	}
	credits := []credit{{groups: []string{in.Name}}}
	if node := amountOfNodes(in, 1); node.milliGPU == 0 {
		credits = append(credits, credit{amount: node})
	}
	return credits
}

// successorCredit returns the credit that a pod has from some predecessors, which their successors use up in order. The first successor on
// a new node has to pay for all of it, so it gets the credit of the others that will fit there. All successors together never get more than
// the predecessors have paid.
func (s *Starts) successorCredit(g *gang.Info, predecessors []snapshot.LostPod, pod *snapshot.Pod, in *snapshot.NodeGroup) (c credit) {
	if predecessors = alike(predecessors, pod); len(predecessors) == 0 {
		return credit{}
	}
	successors := s.decision.Relatives(g)
	if g.RestartOf != nil { // It is a copy, which the decision does not list.
		successors = []*gang.Info{g}
	}
	placed := s.placedLike(pod, successors...)
	// Pods are counted by their size, because a new version may have the same GPUs in fewer or more pods.
	d := pod.Request.Dominant()
	size := func(r snapshot.Resources) int64 { return cmp.Or(d.Of(r), d.Of(pod.Request), 1) }
	var used, lost int64
	for _, other := range placed {
		if other.Pod.Group == pod.Group {
			used += size(other.Pod.Request)
		}
	}
	var total amount
	for _, p := range predecessors {
		isOpen := lost+size(p.Request) > used
		together := 1 + max(0, lost-used)/size(pod.Request)
		if isOpen && (together == 1 || pod.Request.Times(together).FitsIn(roomOnNewNode(in))) {
			c = credit{c.plus(s.paidBy(p), 1), append(c.groups, p.NodeGroup)}
		}
		total, lost = total.plus(s.paidBy(p), 1), lost+size(p.Request)
	}
	return credit{smaller(c.amount, total.beyond(s.addedBy(placed, g))), c.groups}
}

// alike returns the predecessors that a pod could succeed. Those of its own subgroup come first.
func alike(predecessors []snapshot.LostPod, pod *snapshot.Pod) []snapshot.LostPod {
	var own, others []snapshot.LostPod
	for _, p := range predecessors {
		if p.Subgroup == pod.Group {
			own = append(own, p)
		} else if p.IsLike(pod) {
			others = append(others, p)
		}
	}
	return append(own, others...)
}

// placedLike returns where the decision has placed the other pods of some gangs that, like a given pod, have GPUs or have none.
func (s *Starts) placedLike(pod *snapshot.Pod, gangs ...*gang.Info) (placed []snapshot.PlannedChange) {
	for _, g := range gangs {
		placed = append(placed, s.nodes.PlacedSince(0, g.ID)...)
	}
	return slices.DeleteFunc(placed, func(c snapshot.PlannedChange) bool {
		return c.Pod == pod || (c.Pod.Request.MilliGPU > 0) != (pod.Request.MilliGPU > 0)
	})
}

// addedBy returns what some placements add to the usage of a gang's queue. A node that is being bought for the queue counts in full.
func (s *Starts) addedBy(placed []snapshot.PlannedChange, g *gang.Info) (sum amount) {
	s.used(g.Queue)
	isPlaced, seen := map[*snapshot.Pod]bool{}, map[*snapshot.Node]bool{}
	for _, c := range placed {
		isPlaced[c.Pod] = true
	}
	for _, c := range placed {
		t := s.touch(c.Node)
		if t == nil || seen[c.Node] {
			continue
		}
		seen[c.Node] = true
		if _, buyers := s.buyerOf(c.Node); slices.Contains(buyers, g.Queue) {
			sum = sum.plus(s.wholeOf(c.Node, s.tariff.Bill(c.Node)), 1)
			continue
		}
		others := s.divide(c.Node, slices.DeleteFunc(slices.Clone(t.pods), func(p *snapshot.Pod) bool { return isPlaced[p] }))
		sum = sum.plus(s.chargeOf(g.Queue, c.Node, t.staying).beyond(s.chargeOf(g.Queue, c.Node, others)), 1)
	}
	return sum
}

// lostTogether returns what a whole queue stops paying for the nodes of a loss, and has not spent again. Two services that have shared a
// node can thus buy another one, and so can the first pod that a drain evicts.
func (s *Starts) lostTogether(loss snapshot.Loss, group string) (saved amount) {
	queue := loss.Admission.Queue
	for _, other := range s.snapshot.Losses {
		isSameEvent := other.Admission.Queue == queue && other.LostAt.Sub(loss.LostAt).Abs() < snapshot.PodCreationTimeout
		for _, p := range other.Pods {
			if isSameEvent && !p.IsTaken && p.NodeGroup == group {
				saved = saved.plus(s.paidBy(p), 1)
			}
		}
	}
	saved = saved.plus(s.used(queue).growth.beyond(amount{}), -1)
	if n := s.snapshot.Node(loss.Pods[0].Node); n != nil && n.Cordoned && n.Group == group {
		saved = saved.plus(s.chargeOf(queue, n, s.touch(n).staying), 1)
	}
	for _, n := range s.unusedNodes() {
		if _, buyers := s.buyerOf(n); slices.Contains(buyers, queue) {
			saved = saved.plus(s.wholeOf(n, s.tariff.Bill(n)), -1)
		}
	}
	return saved
}

// unusedNodes returns the nodes that are on their way, and the usable ones that are empty.
func (s *Starts) unusedNodes() (nodes []*snapshot.Node) {
	for _, n := range s.nodes.Upcoming {
		nodes = append(nodes, n.Node)
	}
	for _, n := range s.nodes.Notable {
		if n.Usable && !n.RunsWork() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

func roomOnNewNode(g *snapshot.NodeGroup) snapshot.Resources {
	if g.Template == nil {
		return snapshot.Resources{}
	}
	return g.Template.Free()
}
