package state

import "github.com/capmgr/capmgr/pkg/model/snapshot"

// promises is what the last decision has recorded. The list is replaced and never modified.
type promises []snapshot.Promise

// RecordPromises records where the latest decision has placed the pods that wait. Promises change with every boot and every eviction, so
// they are not saved. The next leader derives them from the CapacityRequests.
func (h *history) RecordPromises(made []snapshot.Promise) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.promises = made
}
