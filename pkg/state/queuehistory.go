package state

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// queueHistory has what is remembered of queues, by name. Snapshots share the maps, which are replaced and not changed.
type queueHistory struct {
	formerDefault string // defaultQueue of the previous leader

	missingSince map[string]time.Time
	lastStarts   map[string]time.Time
	seen         []*snapshot.Queue // when missingSince was last updated
}

// addQueueHistory adds since when queues of running gangs are missing, and when each queue was last served.
func (b *builder) addQueueHistory(changed []*snapshot.Gang) {
	h, s := &b.cache.queueHistory, b.snapshot
	if len(h.missingSince) > 0 || !slices.Equal(h.seen, s.Queues) || slices.ContainsFunc(changed, b.lacksQueue) {
		h.missingSince, h.seen = b.missingQueues(), s.Queues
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
			if starts[name].IsZero() && s.Queue(name) != nil {
				starts[name] = at
			}
		}
		h.lastStarts = starts
	}
	s.MissingQueues, s.LastStarts = h.missingSince, h.lastStarts
}

func (b *builder) lacksQueue(g *snapshot.Gang) bool {
	return g.Queue != "" && b.cache.queues.byName[g.Queue] == nil && runs(g)
}

// missingQueues returns since when queues are missing that running gangs name or were admitted to; nil if none is.
func (b *builder) missingQueues() (since map[string]time.Time) {
	add := func(queue string) {
		if since == nil {
			since = map[string]time.Time{}
		}
		since[queue] = cmp.Or(b.cache.queueHistory.missingSince[queue], b.snapshot.Now)
	}
	for _, g := range b.snapshot.Gangs {
		if b.lacksQueue(g) {
			add(g.Queue)
		}
	}
	for _, a := range b.snapshot.Admissions {
		if a.Queue != "" && b.snapshot.Queue(a.Queue) == nil {
			add(a.Queue)
		}
	}
	return since
}
