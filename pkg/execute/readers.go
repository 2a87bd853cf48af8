package execute

import (
	"sync/atomic"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// readers hides in the texts that are written into a namespace what its users may not see. The log has all names.
type readers struct {
	snapshot atomic.Pointer[snapshot.Snapshot]
	hidden   map[*plan.Status]*plan.Status // by the status in the plan
}

// of returns the reader of the objects of a namespace.
func (r *readers) of(namespace string) *plan.Reader {
	return plan.ReaderOf(r.snapshot.Load(), namespace)
}

// statuses returns the statuses of a plan as they are written. One that has not changed stays the same pointer.
func (r *readers) statuses(all []*plan.Status) []*plan.Status {
	known := r.hidden
	if known == nil || len(known) > 2*len(all) { // forget those of earlier plans
		r.hidden = make(map[*plan.Status]*plan.Status, len(all))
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
		r.hidden[s] = out[k]
	}
	return out
}

// event returns the message of an event as it is written.
func (r *readers) event(o snapshot.ObjectRef, reason, message string) string {
	reader := r.of(o.Namespace)
	// These name the nodes of the object itself, which the snapshot does not have yet, or not any more.
	reader.Nodes = o.Kind == "Node" || reason == "Scheduled" || reason == "Preempted"
	return reader.Hide(message)
}
