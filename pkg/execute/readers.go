package execute

import (
	"sync/atomic"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// readers renders the messages that are written into a namespace for the users of that namespace. Only the log has all
// names.
type readers struct {
	snapshot atomic.Pointer[snapshot.Snapshot]
	rendered map[*plan.Status]*plan.Status // by the status in the plan
}

// of returns the reader of the objects of a namespace.
func (r *readers) of(namespace string) *plan.Reader {
	return plan.ReaderOf(r.snapshot.Load(), namespace)
}

// statuses returns the statuses of a plan as they are written. One that has not changed stays the same pointer.
func (r *readers) statuses(all []*plan.Status) []*plan.Status {
	known := r.rendered
	if known == nil || len(known) > 2*len(all) { // forget those of earlier plans
		r.rendered = make(map[*plan.Status]*plan.Status, len(all))
	}
	out := make([]*plan.Status, len(all))
	var reader *plan.Reader // the statuses of a namespace follow each other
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
