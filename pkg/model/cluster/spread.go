package cluster

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// staysSpread reports whether the placements after the given number of changes still satisfy their topology spread constraints when
// all of their nodes exist.
//
// The filters learn of a new node when it gets its first pod. Pods that were placed earlier did not count its domain, and may be too
// many for one domain now. When the nodes have booted, the pods would then not fit, and the same nodes would be bought again.
func (p *placer) staysSpread(changes int) bool {
	if p.search.UpTo < Booting || len(p.pods) < 2 || !slices.ContainsFunc(p.pods, isSpread) {
		return true
	}
	placed := p.PlacedSince(changes, p.pods[0].Gang)
	if !slices.ContainsFunc(placed, func(c snapshot.PlannedChange) bool { return p.Find(c.Node).Availability >= Booting }) {
		return true
	}
	defer p.journal.Rollback(p.journal.Checkpoint())
	for _, c := range slices.Backward(placed) {
		p.unplace(c.Pod, p.Find(c.Node), false)
	}
	for _, c := range placed {
		p.Evaluated++
		reason, err := p.filter(c.Pod, c.Node, true)
		if p.fail(err) || reason != "" || p.fail(p.put(c.Pod, p.Find(c.Node), &p.search)) {
			p.isContested = true
			return false
		}
	}
	return true
}

func isSpread(p *snapshot.Pod) bool {
	return p.NeedsPerNodeCheck && p.Object != nil && len(p.Object.Spec.TopologySpreadConstraints) > 0
}
