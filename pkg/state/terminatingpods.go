package state

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// markOverduePods marks the terminating pods that have become slow or stuck since the last snapshot.
func (b *builder) markOverduePods() {
	for _, p := range b.cache.pods.terminating {
		if p.published != nil && p.published.Overdue != b.overdue(p.published) {
			b.cache.markPod(p)
		}
	}
}

// overdue returns the stage of a terminating pod, and notes in the snapshot when that changes.
func (b *builder) overdue(p *snapshot.Pod) snapshot.Overdue {
	if p.Node == "" {
		return snapshot.NotOverdue
	}
	s := b.snapshot
	stage, next := p.OverdueAt(s.Now)
	if !next.IsZero() && (s.NextOverdue.IsZero() || next.Before(s.NextOverdue)) {
		s.NextOverdue = next
	}
	return stage
}
