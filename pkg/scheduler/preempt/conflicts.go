package preempt

import (
	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxConflictChecks limits how often the predicates run to find victims for one pod. Each run may look at all pods.
const maxConflictChecks = 500

// evictConflicting places a pod that lacks something other than CPU, memory and GPUs: another resource, a host port, or
// a node without certain pods. Only the predicates can tell which victims help.
func (s *search) evictConflicting(p *snapshot.Pod) (ok bool, err error) {
	if s.Relocate {
		return false, nil
	}
	var best victimSet
	checks := 0
	for _, node := range s.Victims.byNode.names {
		n := s.Nodes.ByName[node]
		if n == nil || !dependsOnOthers(p) && !p.RequestOn(n.Node).FitsIn(n.FreeSoon()) || !s.Nodes.Suits(p, n.Node) {
			continue
		}
		// Queues have no fair share of these, so other queues lose only what they borrow.
		allowed := func(v *Victim) bool {
			return v.Gang.Queue == s.Gang.Queue && s.hasRight(v, p.Request) || s.mayEvict(v, p.Request)
		}
		set := s.smallestSet(node, allowed, func(victims []*Victim) (fits bool) {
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
	if best.victims == nil || err != nil {
		return false, err
	}
	s.conflicts = true
	return s.try(p, best.victims)
}

// dependsOnOthers reports whether other pods can keep a pod from a node on which it has enough CPU, memory and GPUs.
func dependsOnOthers(p *snapshot.Pod) bool { return p.NeedsPerNodeCheck || len(p.Claims) > 0 }

func (s *search) fitsWithout(p *snapshot.Pod, n *cluster.Node, victims []*Victim) (bool, error) {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	for _, v := range victims {
		for _, victim := range v.Pods {
			s.Nodes.Evict(victim, 1)
		}
	}
	return s.Nodes.FitsSoon(p, n, s.Search)
}
