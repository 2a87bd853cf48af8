package workers

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// The pods of a subgroup are interchangeable, so its minimum is safe from interruptions as long as that many of them are not on Spot nodes.

// RestoresSafeMinimum reports whether an elastic pod has to choose its node as a pod of the minimum would, because the minimum has come to
// depend on Spot nodes that do not suit it.
func RestoresSafeMinimum(s *snapshot.Snapshot, nodes *placement.Model, g *gang.Info, pod *snapshot.Pod) bool {
	grp := g.Group(pod.Group)
	if nodes.Shuns == nil || grp == nil || g.ResilienceOf(grp.Name, false).SuitsSpot() {
		return false
	}
	if !g.HasMinimum && grp.Min > 0 { // The minimum is still choosing its own nodes.
		return false
	}
	lacking := g.SafeMinimum(grp)
	for _, p := range g.Running {
		if p.Group == grp.Name && runsOnDemand(s, p) {
			lacking--
		}
		if lacking <= 0 {
			return false
		}
	}
	for _, c := range nodes.PlacedSince(0, g.ID) {
		if c.Pod != pod && c.Pod.Group == grp.Name && !s.IsSpot(c.Node) {
			lacking--
		}
	}
	return lacking > 0
}

// runsOnDemand reports whether a pod runs on a node that is not known to be a Spot instance.
func runsOnDemand(s *snapshot.Snapshot, p *snapshot.Pod) bool {
	n := s.Node(p.Node)
	return isRunning(p) && (n == nil || !s.IsSpot(n))
}

// keepSafeMinimum moves as many replicas on on-demand nodes as the minimum needs to the end of their rank, unless it suits Spot nodes or
// its queue ignores the risk of interruptions.
func (o *scaleDownOrder) keepSafeMinimum(s *snapshot.Snapshot, g *snapshot.Gang, grp *snapshot.Subgroup) {
	info := gang.New(g)
	if s.SpotPolicyOf(s.Path(g.Queue)) == snapshot.SpotCheapest || info.ResilienceOf(grp.Name, false).SuitsSpot() {
		return
	}
	lacking, end := max(gang.LeastReplicas(grp), grp.Workers.ReplicasFor(info.SafeMinimum(grp))), len(o.replicas)
	for k, r := range slices.Backward(o.replicas) {
		if o.ranks[k] != o.ranks[end-1] {
			end = k + 1
		}
		if lacking > 0 && r.all(func(p *snapshot.Pod) bool { return runsOnDemand(s, p) }) {
			copy(o.replicas[k:end], o.replicas[k+1:end])
			o.replicas[end-1] = r
			lacking, end = lacking-1, end-1
		}
	}
}
