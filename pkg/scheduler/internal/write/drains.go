package write

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// hurryDrains keeps non-preemptible work from waiting longer than a grace period for Ray pods that were already being drained for
// another reason.
func (wr *Writer) hurryDrains(tried []*facts.Outcome) {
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

func (wr *Writer) hurryDrainsFor(r *facts.Result) {
	switch {
	case r.Reason != plan.WaitingForPreemption && !r.Terminating:
	case r.Limit != nil:
		for _, q := range r.Limit.Queue.WithDescendants() {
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
func (wr *Writer) hurry(pods []*snapshot.Pod) {
	for _, p := range pods {
		if g := wr.Gangs[p.Gang]; p.Terminating && g != nil && !g.NonPreemptible {
			if wr.Plan.UrgentDeadlines == nil {
				wr.Plan.UrgentDeadlines = map[string]time.Time{}
			}
			wr.Plan.UrgentDeadlines[p.UID] = wr.Snapshot.UrgentDeadline(p)
		}
	}
}

// unblockDrains warns the gangs whose protection keeps a node from being deleted, and withdraws it when their time is up.
func (wr *Writer) unblockDrains() {
	for _, n := range wr.Nodes.Notable {
		if n.BlockedDrain == nil {
			continue
		}
		for _, p := range n.BlockedDrain.Pods {
			g := wr.Gangs[p.Gang]
			if g == nil {
				continue
			}
			wr.Outcome(g).BlockedNode = n
			if until := wr.Snapshot.ProtectedUntil(g.Gang, n.BlockedDrain); !until.IsZero() && wr.HasPassed(until) && g.MayBeDrained() {
				wr.Plan.Remedies.Unprotected = append(wr.Plan.Remedies.Unprotected, p)
			}
		}
	}
}
