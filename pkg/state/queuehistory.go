package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queueHistory has what is remembered of queues, by name. Snapshots share the maps, which are replaced and not changed.
type queueHistory struct {
	formerDefault string // The default queue of the previous leader.

	missingSince map[string]time.Time
	lastStarts   map[string]time.Time
	seen         []*snapshot.Queue // The queues at the last update of missingSince.
}

// addTo adds since when queues of running gangs are missing, and when each queue was last served.
func (h *queueHistory) addTo(snap *snapshot.Snapshot, changed []*snapshot.Gang) {
	isOrphan := func(g *snapshot.Gang) bool { return lacksQueue(snap, g) }
	if len(h.missingSince) > 0 || !slices.Equal(h.seen, snap.Queues) || slices.ContainsFunc(changed, isOrphan) {
		h.missingSince, h.seen = h.missingQueues(snap), snap.Queues
	}
	starts := map[string]time.Time{}
	for _, g := range changed {
		for _, p := range g.Members {
			if p.Started.After(h.lastStarts[g.Queue]) && p.Started.After(starts[g.Queue]) {
				starts[g.Queue] = p.Started
			}
		}
	}
	if len(starts) > 0 {
		for name, at := range h.lastStarts {
			if starts[name].IsZero() && snap.Queue(name) != nil {
				starts[name] = at
			}
		}
		h.lastStarts = starts
	}
	snap.MissingQueues, snap.LastStarts = h.missingSince, h.lastStarts
}

// missingQueues returns since when queues are missing that running gangs name or were admitted to, or nil if none is.
func (h *queueHistory) missingQueues(snap *snapshot.Snapshot) (since map[string]time.Time) {
	add := func(queue string) {
		if since == nil {
			since = map[string]time.Time{}
		}
		since[queue] = cmp.Or(h.missingSince[queue], snap.Now)
	}
	for _, g := range snap.Gangs {
		if lacksQueue(snap, g) {
			add(g.Queue)
		}
	}
	for _, a := range snap.Admissions {
		if a.Queue != "" && snap.Queue(a.Queue) == nil {
			add(a.Queue)
		}
	}
	return since
}

// lacksQueue reports whether a running gang names a queue that does not exist.
func lacksQueue(snap *snapshot.Snapshot, g *snapshot.Gang) bool {
	return g.Queue != "" && snap.Queue(g.Queue) == nil && runs(g)
}
