package limits

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A rollout or a restart stops running pods for new ones, which therefore have a credit before the old ones are gone.

// isSuperseded reports whether a rollout has already given the place of a running gang to its successor.
func (s *Starts) isSuperseded(g *snapshot.Gang) bool {
	return g.IsReplica() && slices.ContainsFunc(s.decision.Relatives(&gang.Info{Gang: g}), func(other *gang.Info) bool {
		hasPlace := len(other.Running) > 0 || len(s.nodes.PlacedSince(0, other.ID)) > 0
		return hasPlace && s.predecessorOf(other).gangs[g.ID]
	})
}

// predecessor describes the running gangs of which a rollout or a restart stops one for a new gang.
type predecessor struct {
	// perNode is the most that one of them pays for one node. total is what the gang that restarts pays for all of its nodes.
	perNode, total amount
	groups         []string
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
			stays := slices.Contains(g.Running, pod) // A move may leave a part of the gang where it is.
			if t := s.touch(s.snapshot.Node(pod.Node)); t != nil && !stays {
				p.add(other, t)
			}
		}
	}
	return p
}

func (p *predecessor) add(g *gang.Info, t *touchedNode) {
	on := t.before
	p.gangs[g.ID] = true
	isNew := !slices.Contains(p.nodes, t)
	if isNew {
		p.nodes = append(p.nodes, t)
	}
	if !slices.Contains(p.groups, on.node.Group) {
		p.groups = append(p.groups, on.node.Group)
	}
	for _, o := range on.gangs {
		if o.gang.ID == g.ID {
			p.perNode = larger(p.perNode, o.pays)
			if isNew {
				p.total = p.total.plus(o.pays, 1)
			}
		}
	}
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

// rolloutCredit returns the credit of a pod whose gang is no larger than the one that stops for it. The first replica on a new node has to
// pay for all of it, so it gets the credit of as many old replicas from one node as will fit there.
func (s *Starts) rolloutCredit(g *gang.Info, pod *snapshot.Pod, in *snapshot.NodeGroup) []credit {
	p := s.predecessorOf(g)
	if p.replaced == nil {
		return nil
	}
	size := g.Allocated.Add(pod.Request).Add(gang.Sum(s.placedBeside(pod, g)))
	onlyGPUsCount := p.replaced.MilliGPU > 0 || g.IsSinglePod()
	if size.MilliGPU > p.replaced.MilliGPU || (!onlyGPUsCount && !size.FitsIn(*p.replaced)) {
		return nil
	}
	most := p.perNode
	for _, t := range p.nodes {
		saved, together := amount{}, pod.Request
		for _, o := range t.staying {
			if g.IsSinglePod() && p.gangs[o.gang.ID] && together.FitsIn(roomOnNewNode(in)) {
				saved, together = saved.plus(o.pays, 1), together.Add(pod.Request)
			}
		}
		most = larger(most, saved)
	}
	if g.RestartOf != nil { // One expensive old node must not pay for many new ones.
		most = smaller(most, p.total.beyond(s.newNodesBeside(pod, g)))
	}
	return []credit{{most, p.groups}}
}

// newNodesBeside returns the amount for the new nodes on which the decision has placed other pods of a gang.
func (s *Starts) newNodesBeside(pod *snapshot.Pod, g *gang.Info) (sum amount) {
	seen := map[*snapshot.Node]bool{}
	for _, c := range s.nodes.PlacedSince(0, g.ID) {
		isNew := s.snapshot.Node(c.Node.Name) == nil
		if in := s.snapshot.NodeGroup(c.Node.Group); in != nil && isNew && c.Pod != pod && !seen[c.Node] {
			seen[c.Node], sum = true, sum.plus(amountOfNodes(in, 1), 1)
		}
	}
	return sum
}
