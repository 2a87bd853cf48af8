package execute

import (
	"maps"
	"sync"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// bindHistory remembers the consecutive failed binds of each gang. It is safe for concurrent use.
type bindHistory struct {
	cache *state.Cache

	mu    sync.Mutex
	gangs map[snapshot.GangID]*failedBinds
}

type failedBinds struct {
	count int
	// rejected has the UIDs of the pods whose binding the API server has rejected.
	rejected map[string]bool
}

// record adds a failed bind, and returns how many binds of the gang have failed in a row. It also forgets deleted
// gangs.
func (h *bindHistory) record(g *gangBind) int {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.gangs, func(id snapshot.GangID, _ *failedBinds) bool { return h.cache.Gang(id) == nil })
	id := g.Gang.GangID()
	f := h.gangs[id]
	if f == nil {
		f = &failedBinds{rejected: map[string]bool{}}
		h.gangs[id] = f
	}
	for k, a := range g.failed {
		if isRejected(g.errs[k]) {
			f.rejected[a.UID] = true
		}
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

// wasRejected reports whether the API server rejected this pod in one of the gang's failed binds.
func (h *bindHistory) wasRejected(gang snapshot.GangID, podUID string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.gangs[gang]
	return f != nil && f.rejected[podUID]
}
