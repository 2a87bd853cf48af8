package snapshot

import (
	"time"
)

// Overdue says whether a pod takes too long to terminate.
type Overdue int

// These are the stages of a pod that is being deleted.
const (
	NotOverdue Overdue = iota
	Slow               // The pod is far into a long grace period, so others no longer wait for its capacity.
	Stuck              // The pod is past its grace period and may never go, so it also stops counting against its queue's limit.
)

const (
	// slowAfter is the longest that others wait for the capacity of a deleted pod.
	slowAfter = 15 * time.Minute
	// stuckAfter is how long the kubelet may take to clean up after it has killed the containers of a pod.
	stuckAfter = time.Minute
)

// GoesSoon reports whether it is worth waiting for the capacity of a pod.
func (p *Pod) GoesSoon() bool { return p.Terminating && p.Overdue == NotOverdue }

// StuckAt returns when a pod that the API server has begun to delete becomes Stuck.
func (p *Pod) StuckAt() time.Time { return p.TerminatesBy.Add(stuckAfter) }

// OverdueAt returns the stage that the pod is in at the given time, and when the next stage begins. next is zero if no stage follows.
func (p *Pod) OverdueAt(now time.Time) (stage Overdue, next time.Time) {
	slow, stuck := p.TerminatesBy.Add(slowAfter-p.GracePeriod), p.StuckAt()
	switch {
	case p.TerminatesBy.IsZero():
		return NotOverdue, time.Time{}
	case !now.Before(stuck):
		return Stuck, time.Time{}
	case !now.Before(slow):
		return Slow, stuck
	case slow.Before(stuck):
		return NotOverdue, slow
	}
	return NotOverdue, stuck
}
