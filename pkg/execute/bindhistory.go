package execute

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// bindHistory remembers the consecutive failed binds of each gang. It is safe for concurrent use.
type bindHistory struct {
	cache *state.Cache

	mu    sync.Mutex
	gangs map[snapshot.GangID]*failedBinds
	// refusedAt has the time of the last refusal in each namespace. Some operators replace the whole gang after a rollback, so its ID is
	// not enough.
	refusedAt map[string]time.Time
}

// refusalMemory is how long a refused binding makes the other gangs of its namespace suspect.
const refusalMemory = time.Hour

type failedBinds struct {
	count      int
	wasRefused bool
}

// record adds a failed bind, and returns how many binds of the gang have failed in a row. It also forgets deleted
// gangs.
func (h *bindHistory) record(g *gangBind, now time.Time) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.gangs, func(id snapshot.GangID, _ *failedBinds) bool { return h.cache.Gang(id) == nil })
	id := g.Gang.GangID()
	f := h.gangs[id]
	if f == nil {
		f = &failedBinds{}
		h.gangs[id] = f
	}
	maps.DeleteFunc(h.refusedAt, func(_ string, at time.Time) bool { return now.Sub(at) >= refusalMemory })
	if len(g.failed) > 0 && slices.ContainsFunc(g.errs, mayBeOfAdmission) {
		f.wasRefused, h.refusedAt[g.Gang.Namespace] = true, now
	}
	f.count++
	return f.count
}

func (h *bindHistory) forget(gang snapshot.GangID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.gangs, gang)
}

// failures returns how many binds of a gang have failed in a row.
func (h *bindHistory) failures(gang snapshot.GangID) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f := h.gangs[gang]; f != nil {
		return f.count
	}
	return 0
}

// expectsRefusal reports whether admission has refused a binding of the gang, or recently another one in its namespace.
func (h *bindHistory) expectsRefusal(ref snapshot.ObjectRef, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f := h.gangs[ref.GangID()]; f != nil && f.wasRefused {
		return true
	}
	return now.Sub(h.refusedAt[ref.Namespace]) < refusalMemory
}
