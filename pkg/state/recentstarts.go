package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// recentStarts holds the demand that spare capacity follows. It counts pods that have started, and not those that were
// created, because work that may never run must not cost a node.
type recentStarts struct {
	byPod map[string]snapshot.Start // This is nil while no CapacityBuffer follows the demand.
}

// addTo records the starts in the changed gangs, and adds the recent ones to a snapshot if they are needed.
func (h *recentStarts) addTo(snap *snapshot.Snapshot, changed []*snapshot.Gang, needed bool) {
	if !needed {
		h.byPod = nil
		return
	}
	if h.byPod == nil {
		h.byPod, changed = map[string]snapshot.Start{}, snap.Gangs
	}
	for _, g := range changed {
		for _, p := range g.Members {
			if p.Request.MilliGPU > 0 && !p.Started.IsZero() {
				h.byPod[p.UID] = snapshot.Start{At: p.Started, MilliGPU: p.Request.MilliGPU}
			}
		}
	}
	since := snap.Now.Add(-snapshot.DemandWindow)
	maps.DeleteFunc(h.byPod, func(_ string, s snapshot.Start) bool { return s.At.Before(since) })
	snap.RecentStarts = slices.SortedFunc(maps.Values(h.byPod), func(x, y snapshot.Start) int {
		return cmp.Or(x.At.Compare(y.At), cmp.Compare(x.MilliGPU, y.MilliGPU))
	})
}
