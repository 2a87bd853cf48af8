package execute

import (
	"sync/atomic"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// readers renders each message for the users of the namespace to which it is written, hiding the names that they may not see.
// Only the log shows all names.
type readers struct {
	snapshot atomic.Pointer[snapshot.Snapshot]
	rendered map[*plan.Status]*plan.Status // rendered maps a status in the plan to its rendered form.
}

// of returns the reader that stands for the users of a namespace.
func (r *readers) of(namespace string) *plan.Reader {
	return plan.ReaderOf(r.snapshot.Load(), namespace)
}

// statuses renders the statuses of a plan for their namespaces. An unchanged status yields the same pointer as before, which
// lets gangStatusWriter skip it cheaply.
func (r *readers) statuses(all []*plan.Status) []*plan.Status {
	known := r.rendered
	if known == nil || len(known) > 2*len(all) { // Start a new map, to drop the statuses of earlier plans.
		r.rendered = make(map[*plan.Status]*plan.Status, len(all))
	}
	out := make([]*plan.Status, len(all))
	var reader *plan.Reader // Statuses are grouped by namespace, so a reader can usually be reused.
	for k, s := range all {
		out[k] = known[s]
		if out[k] == nil {
			if reader == nil || !reader.Namespaces(s.Gang.Namespace) {
				reader = r.of(s.Gang.Namespace)
			}
			out[k] = reader.Status(s)
		}
		r.rendered[s] = out[k]
	}
	return out
}
