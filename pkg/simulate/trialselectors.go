package simulate

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// warnOfSelectors names the node selectors for which the simulated autoscaler is about to invent a node, although no node shows that the
// real one has such nodes. A manifest from another cluster often selects a pool that does not exist here.
func (t *observed) warnOfSelectors(s *snapshot.Snapshot, p *plan.Plan) {
	needsNode := map[string]bool{}
	for _, pod := range p.Unschedulable {
		needsNode[pod.UID] = pod.ExistingNode == ""
	}
	unmatched := map[string]bool{}
	for _, w := range p.AutoscalerWaits {
		g := s.Gang(w.Gang)
		if g == nil || !t.gangs[g.ID] {
			continue
		}
		for _, pod := range g.Members {
			if selector := labels.Set(pod.Object.Spec.NodeSelector); needsNode[pod.UID] && len(selector) > 0 && !hasNodeWith(s, selector) {
				unmatched[selector.String()] = true
			}
		}
	}
	for _, selector := range slices.Sorted(maps.Keys(unmatched)) {
		warning := fmt.Sprintf("no node matches the node selector %.200q. Its pods never start unless %s can add such a node", selector, s.Autoscaler.Name)
		if !slices.Contains(t.out.Warnings, warning) {
			t.out.Warnings = append(t.out.Warnings, warning)
		}
	}
}

func hasNodeWith(s *snapshot.Snapshot, wanted labels.Set) bool {
	selector := labels.SelectorFromValidatedSet(wanted)
	return slices.ContainsFunc(s.Nodes, func(n *snapshot.Node) bool { return n.Object != nil && selector.Matches(labels.Set(n.Object.Labels)) })
}
