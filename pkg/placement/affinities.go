package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// The filters check a required pod affinity only against the pods that have been placed, so the first pod chooses its
// domain blindly. This file turns affinities into constraints, for which a placement chooses a domain with enough room.

// assumptionsFor returns the ways to do that, in the order in which to try them. For each node label, either all pods
// share one domain, or the pods with equal terms do.
func assumptionsFor(pods []*snapshot.Pod) (assumptions [][]demand) {
	var labels []string
	for _, p := range pods {
		labels = append(labels, p.AffinityLabels()...)
	}
	slices.Sort(labels)
	for _, label := range slices.Compact(labels) {
		assumptions = append(assumptions, []demand{{oneDomainOf(label), pods}})
		if cliques, others := cliquesOf(pods, label); len(cliques) > 1 {
			assumptions = append(assumptions, append(cliques, demand{pods: others}))
		}
	}
	return assumptions
}

func oneDomainOf(label string) *snapshot.TopologyConstraint {
	return &snapshot.TopologyConstraint{Levels: []string{label}, Required: 1}
}

// cliquesOf groups pods by their required affinity in a node label. The others have none.
func cliquesOf(pods []*snapshot.Pod, label string) (cliques []demand, others []*snapshot.Pod) {
	byTerm := map[string]int{}
	for _, p := range pods {
		at := slices.Index(p.AffinityLabels(), label)
		if at < 0 {
			others = append(others, p)
			continue
		}
		term := p.Object.Spec.Affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution[at].String()
		k, known := byTerm[term]
		if !known {
			k, byTerm[term] = len(cliques), len(cliques)
			cliques = append(cliques, demand{constraint: oneDomainOf(label)})
		}
		cliques[k].pods = append(cliques[k].pods, p)
	}
	return cliques, others
}

// placeAssumed places the pods of one of the assumed demands.
func (p *placer) placeAssumed(d demand) bool {
	place := func() bool { return len(d.pods) == 0 || p.placeBelow(nil, d.pods) }
	if d.constraint == nil {
		return place()
	}
	return p.inSomeRegion(d, place)
}

func (p *placer) isAssumed(c *snapshot.TopologyConstraint) bool {
	return slices.ContainsFunc(p.assumed, func(d demand) bool { return d.constraint == c })
}
