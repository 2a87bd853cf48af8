package explain

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file says how long gangs wait for terminating pods.

// untilGivenUp says when a gang stops waiting for the first of the deleted pods on its nodes. It is empty if there
// are no such pods.
func (x *Explainer) untilGivenUp(placed []snapshot.PlannedChange) string {
	var first time.Time
	for _, c := range placed {
		for _, p := range c.Node.Pods {
			if !p.GoesSoon() {
				continue
			}
			if _, at := p.OverdueAt(x.Snapshot.Now); !at.IsZero() && (first.IsZero() || at.Before(first)) {
				first = at
			}
		}
	}
	if first.IsZero() {
		return ""
	}
	return ", or looks for other capacity at " + x.clock(first)
}

// untilTerminated says when the deleted pods of a queue stop counting against its limit. It is empty if that is unknown.
func (x *Explainer) untilTerminated(q *queue.Queue) string {
	if x.terminating == nil {
		x.terminating = []*gang.Info{}
		for _, g := range x.Ordered {
			if !g.Terminating.IsZero() || !g.Lingering.IsZero() {
				x.terminating = append(x.terminating, g)
			}
		}
	}
	var last time.Time
	for _, g := range x.terminating {
		own := x.Queues.ByName[g.Queue]
		if p := lastToTerminate(g); p != nil && own != nil && own.IsBelow(q) && p.StuckAt().After(last) {
			last = p.StuckAt()
		}
	}
	if last.IsZero() {
		return ""
	}
	return ". They count against the limit until " + x.clock(last) + " at the latest"
}

// lastToTerminate returns the deleted pod of a gang whose grace period ends last. It ignores pods that are stuck, and may
// return nil.
func lastToTerminate(g *gang.Info) (last *snapshot.Pod) {
	for _, p := range g.Members {
		if p.Node == "" || p.TerminatesBy.IsZero() || p.Overdue == snapshot.Stuck {
			continue
		}
		if last == nil || p.TerminatesBy.After(last.TerminatesBy) {
			last = p
		}
	}
	return last
}
