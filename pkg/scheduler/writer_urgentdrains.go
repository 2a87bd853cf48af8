package scheduler

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// hurryDrains keeps non-preemptible work from waiting longer than a grace period for Ray pods that were already being drained for
// another reason.
func (wr *writer) hurryDrains(tried []*facts.Outcome) {
	for _, o := range tried {
		if !o.NonPreemptible {
			continue
		}
		wr.hurryDrainsFor(&o.Result)
		for _, r := range o.Waits {
			wr.hurryDrainsFor(r)
		}
	}
}

func (wr *writer) hurryDrainsFor(r *facts.Result) {
	switch {
	case r.Reason != plan.WaitingForPreemption && !r.Terminating:
	case r.Limit != nil:
		for _, q := range withDescendants(r.Limit.Queue) {
			for g := range q.Gangs {
				wr.hurry(g.Members)
			}
		}
	default:
		for _, c := range r.Placed {
			wr.hurry(c.Node.Pods)
		}
	}
}

// hurry sets the urgent deadlines of the pods that are leaving. Non-preemptible work is never hurried.
func (wr *writer) hurry(pods []*snapshot.Pod) {
	for _, p := range pods {
		if g := wr.gangs[p.Gang]; p.Terminating && g != nil && !g.NonPreemptible {
			if wr.plan.UrgentDeadlines == nil {
				wr.plan.UrgentDeadlines = map[string]time.Time{}
			}
			wr.plan.UrgentDeadlines[p.UID] = wr.snapshot.UrgentDeadline(p)
		}
	}
}
