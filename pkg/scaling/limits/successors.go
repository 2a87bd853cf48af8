package limits

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A queue can be above a scaling limit without having started anything, because the limit was lowered or other queues have left its nodes.
// Its work must go on, and its priorities must apply. A pod may therefore take the place of running work at no higher cost.

// takesOwnPlace reports whether a pod is moved, or preempts work of its own queue, without raising what counts against an exceeded limit.
func (s *Starts) takesOwnPlace(a placement.Arrival) bool {
	queue, from := s.queueOf(a), s.snapshot.Node(a.Pod.Node)
	mayMove := from != nil && (from.Group == a.Node.Group || s.mayUse(queue, a.Node.Group)) && !s.isSuperseded(gangOf(s.snapshot, a.Pod))
	if !mayMove && !s.evictsOwnWork(a, func(g *snapshot.Gang) bool { return g.End == nil && !s.isSuperseded(g) }) {
		return false
	}
	grows := func(kind Kind, queue string) bool {
		return kind.measure(s.used(queue).growth.seenFrom(a.Node.Group).plus(s.increase(a, queue, false), 1)) > kind.roundingError()
	}
	if !s.mayUse(queue, a.Node.Group) && grows(MaxHourlyCost, queue) {
		return false
	}
	return !slices.ContainsFunc(s.exceeded(a, false), func(e Exceeded) bool { return grows(e.Kind, e.Queue) })
}

// isSuperseded reports whether a rollout has already given the place of a running gang to its successor.
func (s *Starts) isSuperseded(g *snapshot.Gang) bool {
	return g.IsReplica() && slices.ContainsFunc(s.decision.Relatives(&gang.Info{Gang: g}), func(other *gang.Info) bool {
		hasPlace := len(other.Running) > 0 || len(s.nodes.PlacedSince(0, other.ID)) > 0
		return hasPlace && s.predecessorOf(other).gangs[g.ID]
	})
}

// evictsOwnWork reports whether the decision evicts one of some gangs of the same queue from a node for an arrival there.
func (s *Starts) evictsOwnWork(a placement.Arrival, counts func(*snapshot.Gang) bool) bool {
	return slices.ContainsFunc(a.Node.Pods, func(p *snapshot.Pod) bool {
		g := s.snapshot.Gang(p.Gang)
		return g != nil && g.Queue == s.queueOf(a) && counts(g) && s.decision.IsEvictedFor(p, a.Pod.Gang)
	})
}

// predecessor describes the running gangs of which a rollout or a restart stops one for a new gang.
type predecessor struct {
	// perNode is the most that one of them pays for one node.
	perNode snapshot.Dollars
	groups  []string
	// nodes has the nodes on which they run.
	nodes []*touchedNode
	gangs map[snapshot.GangID]bool
	// replaced is the size of one of them. It is nil if there are none.
	replaced *snapshot.Resources
}

func (s *Starts) predecessorOf(g *gang.Info) *predecessor {
	if known := s.predecessors[g]; known != nil {
		return known
	}
	p, old := &predecessor{gangs: map[snapshot.GangID]bool{}}, []*gang.Info(nil)
	s.predecessors[g] = p
	if g.RestartOf != nil {
		old, p.replaced = []*gang.Info{g.RestartOf}, new(g.RestartOf.Allocated.Add(g.RestartOf.MissingRequest))
	} else if g.IsReplica() {
		if old = g.Supersedes(s.decision.Relatives(g)); len(old) > 0 {
			p.replaced = new(old[0].Allocated.Add(old[0].Terminating))
		}
	}
	for _, other := range old {
		for _, pod := range other.Members {
			if t := s.touch(s.snapshot.Node(pod.Node)); t != nil {
				p.add(other, t)
			}
		}
	}
	return p
}

func (p *predecessor) add(g *gang.Info, t *touchedNode) {
	on := t.before
	if p.gangs[g.ID] = true; !slices.Contains(p.nodes, t) {
		p.nodes = append(p.nodes, t)
	}
	if !slices.Contains(p.groups, on.node.Group) {
		p.groups = append(p.groups, on.node.Group)
	}
	for _, o := range on.gangs {
		if o.gang.ID == g.ID {
			p.perNode = max(p.perNode, o.pays.cost)
		}
	}
}

// succeedsOn reports whether an arrival on an existing or booting node is a replacement or part of a rollout, at no higher cost.
func (s *Starts) succeedsOn(a placement.Arrival) bool {
	if slices.ContainsFunc(s.exceeded(a, a.Node.IsVacant()), func(e Exceeded) bool { return e.Kind == NotConfigured }) {
		return false
	}
	more := s.increase(a, a.Gang.Queue, false).cost
	return s.Succeeds(a.Gang, a.Pod, s.snapshot.NodeGroup(a.Node.Group), more) && !s.splitsRollout(a)
}

// splitsRollout reports whether a new replica would keep a node of the old ones running, although it fits beside other new replicas at no
// cost. The service would then pay for both nodes for good.
func (s *Starts) splitsRollout(a placement.Arrival) bool {
	p, here := s.predecessorOf(a.Gang), s.touch(a.Node.Node)
	stays := func(o occupant) bool { return !p.gangs[o.gang.ID] && o.gang.ID != a.Gang.ID }
	if p.replaced == nil || !a.Gang.IsSinglePod() || slices.ContainsFunc(here.staying, stays) {
		return false
	}
	return slices.ContainsFunc(s.decision.Relatives(a.Gang), func(other *gang.Info) bool {
		if other == a.Gang || other.Revision() != a.Gang.Revision() || len(other.Members) == 0 || other.Members[0].Terminating {
			return false
		}
		n := cmp.Or(s.nodes.NodeOf(other.Members[0]), s.nodes.ByName[other.Members[0].Node])
		if n == nil || n == a.Node || s.touch(n.Node) == nil || n.Reservation != nil || !a.Pod.RequestOn(n.Node).FitsIn(n.FreeSoon()) {
			return false
		}
		fits, _ := s.nodes.FitsSoon(a.Pod, n, placement.Search{}) // After an error, the replica may use either node.
		more := s.increase(placement.Arrival{Pod: a.Pod, Node: n, Gang: a.Gang}, a.Gang.Queue, false)
		return fits && int64(more.cost) <= MaxHourlyCost.roundingError()
	})
}

// savedOnOneNode returns the most that the old replicas on one node pay, as far as their successors can share a node of a group. The first
// of these has to pay for that whole node.
func (s *Starts) savedOnOneNode(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup) snapshot.Dollars {
	p := s.predecessorOf(g)
	most := p.perNode
	if !g.IsSinglePod() || in.Template == nil {
		return most
	}
	for _, t := range p.nodes {
		saved, together := snapshot.Dollars(0), pod.Request
		for _, o := range t.staying {
			if p.gangs[o.gang.ID] && together.FitsIn(in.Template.Free()) {
				saved, together = saved+o.pays.cost, together.Add(pod.Request)
			}
		}
		most = max(most, saved)
	}
	return most
}

// Succeeds reports whether a pod may raise the cost of its queue beyond the limits, because as much has been or will be saved.
func (s *Starts) Succeeds(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup, more snapshot.Dollars) bool {
	more -= snapshot.Dollars(MaxHourlyCost.roundingError())
	// The GPUs of a running gang would be paid for nothing without its head or its submitter.
	isNeededByGPUs := pod.Request.MilliGPU == 0 && g.Allocated.MilliGPU > 0 && s.decision.IsExempt(g, pod, SpentBudget)
	if isNeededByGPUs && (more <= 0 || (amountOfNodes(in, 1).milliGPU == 0 && s.mayUse(g.Queue, in.Name))) {
		return true
	}
	return s.fillsVacancy(g, pod, in, more) || s.supersedes(g, pod, in, more)
}

// fillsVacancy reports whether a pod replaces a lost one. It may cost as much as all the lost pods that would fit on its node, or as
// much as the node that it has shared with other work of its queue.
func (s *Starts) fillsVacancy(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup, more snapshot.Dollars) bool {
	v := s.decision.Vacancy(g)
	if v.Pods == 0 || in.Template == nil || (v.NodeGroup != in.Name && !s.mayUse(g.Queue, in.Name)) {
		return false
	}
	open := int64(v.Pods)
	for _, other := range s.decision.Relatives(g) {
		for _, c := range s.nodes.PlacedSince(0, other.ID) {
			if c.Pod != pod && (c.Pod.Request.MilliGPU > 0) == (pod.Request.MilliGPU > 0) {
				open--
			}
		}
	}
	together := int64(1)
	for together < open && pod.Request.Times(together+1).FitsIn(in.Template.Allocatable) {
		together++
	}
	own := v.Hourly * snapshot.Dollars(together) / snapshot.Dollars(v.Pods)
	return open > 0 && (more <= own || (v.NodeGroup == in.Name && more <= s.savedWith(v, pod)))
}

// supersedes reports whether a pod belongs to a gang that is neither larger nor dearer than the one that stops for it.
func (s *Starts) supersedes(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup, more snapshot.Dollars) bool {
	p := s.predecessorOf(g)
	if p.replaced == nil || more > s.savedOnOneNode(g, pod, in) || (!s.mayUse(g.Queue, in.Name) && !slices.Contains(p.groups, in.Name)) {
		return false
	}
	size := g.Allocated.Add(pod.Request)
	for _, c := range s.nodes.PlacedSince(0, g.ID) {
		if c.Pod != pod {
			size = size.Add(c.Pod.Request)
		}
	}
	return size.MilliGPU <= p.replaced.MilliGPU && (p.replaced.MilliGPU > 0 || g.IsSinglePod() || size.FitsIn(*p.replaced))
}
