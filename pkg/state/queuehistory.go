package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queueHistory holds what is remembered about queues, by name. Snapshots share the maps, so they are replaced and never modified.
type queueHistory struct {
	formerDefault string // formerDefault is the default queue of the previous leader.

	missingSince map[string]time.Time
	lastStarts   map[string]time.Time
	seen         []*snapshot.Queue // seen holds the queues as of the last update of missingSince.
}

// addTo adds two things to a snapshot: when the queues of running gangs went missing, and when each queue last had a pod started.
func (h *queueHistory) addTo(snap *snapshot.Snapshot, changed []*snapshot.Gang) {
	isOrphan := func(g *snapshot.Gang) bool { return lacksQueue(snap, g) }
	haveSamePlace := func(a, b *snapshot.Queue) bool { return a == b || a.Name == b.Name && a.Parent == b.Parent }
	if len(h.missingSince) > 0 || !slices.EqualFunc(h.seen, snap.Queues, haveSamePlace) || slices.ContainsFunc(changed, isOrphan) {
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

// missingQueues finds the missing queues that running gangs or warm nodes depend on, and returns when each went missing. It returns nil if
// no queue is missing.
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
	for _, name := range snap.MissingWarmQueues() {
		add(name)
	}
	return since
}

// lacksQueue reports whether a running gang names a queue that does not exist.
func lacksQueue(snap *snapshot.Snapshot, g *snapshot.Gang) bool {
	return g.Queue != "" && snap.Queue(g.Queue) == nil && runs(g)
}
