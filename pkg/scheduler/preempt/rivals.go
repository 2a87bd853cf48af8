package preempt

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// Two pods are rivals if a required anti-affinity keeps them apart. If it covers a rack or a zone, a rival closes all nodes there, including
// the ones that could be bought. Looking at the pods of one node at a time does not find such victims.

// domain is the set of nodes that have one value of a label.
type domain struct{ label, value string }

// yieldClearedDomains yields one option for each domain with rivals of a pod, which evicts all of them. The pod may then still need a new
// node or further victims. It returns false as soon as yield does.
func (s *search) yieldClearedDomains(p needyPod, yield func(placement.Option) bool) bool {
	labelsOf := s.Nodes.Rivalry(p.Pod)
	if labelsOf == nil || s.moves() || s.clearedFor == p.Pod {
		return true
	}
	domains, nodesIn := s.domainsWithRivals(p, labelsOf)
	for _, d := range domains[:min(len(domains), maxSets)] {
		current := s.round
		evictRivals := func() (bool, error) {
			before := s.clearedFor
			s.clearedFor, s.round = p.Pod, current
			s.Journal.Record(func() { s.clearedFor, s.round = before, current })
			return s.evictAll(p, nodesIn[d], func(o *snapshot.Pod) bool { return slices.Contains(labelsOf(o), d.label) }), nil
		}
		if !yield(placement.Option{Apply: evictRivals, MayCostMore: true, IsPartial: true}) {
			return false
		}
	}
	return true
}

// domainsWithRivals returns the domains that victims close to a pod, starting with the fewest rivals. nodesIn has the node of each rival.
func (s *search) domainsWithRivals(p needyPod, labelsOf func(*snapshot.Pod) []string) (domains []domain, nodesIn map[domain][]string) {
	nodesIn = map[domain][]string{}
	for _, name := range s.index.byNode.names {
		n := s.Nodes.ByName[name]
		s.Nodes.Evaluated++
		if n == nil || n.Object == nil {
			continue
		}
		for _, other := range n.Pods {
			for _, label := range labelsOf(other) {
				value, isSet := n.Object.Labels[label]
				spansNodes, isLeaving := isSet && label != corev1.LabelHostname, other.Terminating || s.index.IsEvicted(other)
				if !spansNodes || isLeaving || other.Gang == p.Gang {
					continue
				}
				d := domain{label, value}
				if nodesIn[d] == nil {
					domains = append(domains, d)
				}
				nodesIn[d] = append(nodesIn[d], name)
			}
		}
	}
	slices.SortStableFunc(domains, func(a, b domain) int { return len(nodesIn[a]) - len(nodesIn[b]) })
	return domains, nodesIn
}

// evictAll evicts the rivals of a pod from some nodes, and reports whether that was allowed. If not, the caller must roll back.
func (s *search) evictAll(p needyPod, nodes []string, isRival func(*snapshot.Pod) bool) bool {
	for _, node := range nodes {
		isEnough := s.rids(node, isRival)
		if isEnough(nil) {
			continue
		}
		set := s.smallestSet(node, s.allowedInConflict(p, s.Nodes.ByName[node]), isEnough)
		if set.victims == nil {
			return false
		}
		for _, v := range set.victims {
			s.evict(v)
		}
	}
	return true
}

// isRival reports whether an anti-affinity may keep a pod and a victim apart.
func (s *search) isRival(p *snapshot.Pod, v *Victim) bool {
	labelsOf := s.Nodes.Rivalry(p)
	return labelsOf != nil && slices.ContainsFunc(v.Pods, func(o *snapshot.Pod) bool { return labelsOf(o) != nil })
}
