package preempt

import (
	"iter"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// maxConflictChecks limits how often the predicates run to find victims for one pod. Each run may look at all pods.
const maxConflictChecks = 500

// conflictingVictims yields victims for a pod that lacks something other than CPU, memory and GPUs: another resource, a
// host port, or a node without certain pods. Only the filters can tell which victims help.
func (s *search) conflictingVictims(p needyPod) iter.Seq2[[]*Victim, error] {
	return func(yield func([]*Victim, error) bool) {
		if s.moves() {
			return
		}
		if victims, err := s.cheapestConflicting(p); victims != nil || err != nil {
			s.conflicts = true
			yield(victims, err)
		}
	}
}

func (s *search) cheapestConflicting(p needyPod) (_ []*Victim, err error) {
	var best victimSet
	checks := 0
	for _, node := range s.byNode().names {
		n := s.Nodes.ByName[node]
		if n == nil || s.Nodes.Excludes(p.Pod, n, p.in) || !s.Nodes.Suits(p.Pod, n.Node) {
			continue
		}
		if !p.RequestOn(n.Node).FitsIn(n.FreeSoon()) && !s.conflictRemains(p, n) {
			continue
		}
		set := s.smallestSet(node, s.allowedInConflict(p, n), func(victims []*Victim) (fits bool) {
			if err == nil && s.suffices(p, n, victims...) {
				checks++
				fits, err = s.fitsWithout(p, n, victims)
			}
			return fits
		})
		if set.victims != nil && (best.victims == nil || compareSets(set, best) < 0) {
			best = set
		}
		if checks >= maxConflictChecks {
			break
		}
	}
	return best.victims, err
}

// conflictRemains reports whether victims can free the resources that a pod lacks on a node, and the filters refuse the pod even then. A
// conflict gives no right to these resources.
func (s *search) conflictRemains(p needyPod, n *placement.Node) bool {
	if !s.Nodes.DependsOnOthers(p.Pod) {
		return false
	}
	victims := s.setOn(p, n.Name).victims
	if victims == nil {
		return false
	}
	fits, _ := s.fitsWithout(p, n, victims) // The caller runs into the same error.
	return !fits
}

// allowedInConflict returns a function that reports whether a victim has to give way to a pod that it conflicts with. Queues have no fair
// share of ports and the like, so other queues lose only what they borrow.
func (s *search) allowedInConflict(p needyPod, n *placement.Node) func(*Victim) bool {
	return func(v *Victim) bool {
		switch {
		case v.IsUnused() || v.Gang.Queue == s.Gang.Queue || v.frees(p.Request):
			return s.hasRight(v, contest{p.Request, n.Allocatable.MilliGPU > 0})
		case p.Request.MilliGPU > 0: // The victim has no GPUs, but it may keep guaranteed ones from being used.
			return s.hasRight(v, contest{snapshot.GPU.Only(p.Request), n.Allocatable.MilliGPU > 0})
		}
		return false
	}
}

func (s *search) fitsWithout(p needyPod, n *placement.Node, victims []*Victim) (bool, error) {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	for _, v := range victims {
		for _, victim := range v.Pods {
			s.Nodes.Evict(victim, 1)
		}
	}
	return s.Nodes.FitsSoon(p.Pod, n, *p.in)
}
