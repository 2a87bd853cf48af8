package limits

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// A rollout or a restart stops running pods for new ones, which therefore have a credit before the old ones are gone.

// predecessorsOf returns the running gangs of which a rollout or a restart stops one for a gang.
func (s *Starts) predecessorsOf(g *gang.Info) []*gang.Info {
	old, isKnown := s.predecessors[g]
	switch {
	case isKnown:
	case g.RestartOf != nil:
		old = []*gang.Info{g.RestartOf}
	case g.IsReplica():
		old = g.Supersedes(s.decision.Relatives(g))
	}
	s.predecessors[g] = old
	return old
}

// DenyCredit makes the moved pods of a gang count like new ones against the scaling limits. It must be called before they are placed.
func (s *Starts) DenyCredit(moved *gang.Info) {
	if s != nil {
		s.predecessors[moved] = nil
	}
}

// precedes reports whether a gang is among the predecessors of another one.
func (s *Starts) precedes(g *snapshot.Gang, successor *gang.Info) bool {
	return slices.ContainsFunc(s.predecessorsOf(successor), func(old *gang.Info) bool { return old.ID == g.ID })
}

// isSuperseded reports whether a rollout has already given the place of a running gang to its successor.
func (s *Starts) isSuperseded(g *snapshot.Gang) bool {
	return g.IsReplica() && slices.ContainsFunc(s.decision.Relatives(&gang.Info{Gang: g}), func(other *gang.Info) bool {
		hasPlace := len(other.Running) > 0 || len(s.nodes.PlacedSince(0, other.ID)) > 0
		return hasPlace && s.precedes(g, other)
	})
}

// hasSuccessor reports whether a rollout is going to stop a running gang, and may therefore spend what the gang pays on another node.
func (s *Starts) hasSuccessor(g *snapshot.Gang) bool {
	return g.IsReplica() && slices.ContainsFunc(s.decision.Relatives(&gang.Info{Gang: g}), func(other *gang.Info) bool { return s.precedes(g, other) })
}

// withStopped adds the pods that will be stopped for a gang to the ones that its workload has lost.
func (s *Starts) withStopped(g *gang.Info, loss snapshot.Loss) []snapshot.LostPod {
	stopped, isKnown := s.stopped[g]
	if !isKnown {
		for _, old := range s.predecessorsOf(g) {
			for _, p := range old.Members {
				if stays := slices.Contains(g.Running, p); p.Node != "" && !stays { // A move may leave a part of the gang where it is.
					stopped.Pods = append(stopped.Pods, s.tariff.Lose(p))
				}
			}
		}
		if g.RestartOf == nil { // The pods of the new version that already run have used their credit.
			_, stopped = stopped.Split(g.Running)
		}
		s.stopped[g] = stopped
	}
	return slices.Concat(loss.Pods, stopped.Only(func(p snapshot.LostPod) bool { return !loss.Has(p.UID) }).Pods)
}

// splitsRollout reports whether a new replica would keep a node of the old ones running, although it fits beside other new replicas at no
// cost. The service would then pay for both nodes for good. A replica that moves is not new, and the place beside its relatives may be the
// very one that it has to leave.
func (s *Starts) splitsRollout(a placement.Arrival) bool {
	if a.Gang.RestartOf != nil {
		return false
	}
	stays := func(o occupant) bool { return !s.precedes(o.gang, a.Gang) && o.gang.ID != a.Gang.ID }
	if len(s.predecessorsOf(a.Gang)) == 0 || !a.Gang.IsSinglePod() || slices.ContainsFunc(s.touch(a.Node.Node).staying, stays) {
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
