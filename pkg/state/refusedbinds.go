package state

import (
	"time"
)

// refusedBindRetention is how long the cache remembers that a bind to a node was refused.
const refusedBindRetention = 10 * time.Minute

// RecordRefusedBind records that the API server refused to bind a pod to a node, for example because of an admission policy.
func (h *history) RecordRefusedBind(node string, at time.Time) {
	h.change(func() {
		h.timers.Set(refusedBindTimer(node), at.Add(refusedBindRetention))
		h.markNode(node)
	})
}
