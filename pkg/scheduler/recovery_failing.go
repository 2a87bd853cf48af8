package scheduler

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// stopFailing stops the gangs that have never worked and have failed for too long. It comes before the turns, so that other gangs can count
// on the capacity.
func (rc *recovery) stopFailing() {
	for _, id := range slices.Sorted(maps.Keys(rc.failing)) {
		g := rc.failing[id]
		rc.requeueAt(g.Failure.ChangesAt)
		if !g.Failure.IsDue || len(g.Running) == 0 || rc.victims.OfGang[id] > 0 {
			continue
		}
		checkpoint, before := rc.journal.Checkpoint(), rc.victims.Evicted
		victim := rc.preemption.EvictGang(g)
		if victim == nil || rc.finder.evictsTooMany(before) {
			rc.journal.Rollback(checkpoint)
			continue
		}
		rc.evictions = append(rc.evictions, facts.Eviction{Victim: victim, Reason: explain.CannotStart(g)})
	}
}
