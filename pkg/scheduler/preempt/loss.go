package preempt

import (
	"cmp"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A gang does not know how much longer it would have to wait for its fair share. As in the ski rental problem, it may therefore destroy
// only a fraction of what it has already lost by waiting. The losses of all its victims are added up.

// restartTime is the time that a pod needs to terminate and start again. Even the youngest pod loses that much.
const restartTime = time.Minute

// isWorth reports whether the preemptor has waited long enough to stop a victim in addition to the victims chosen so far. If it has
// not, isWorth asks for another decision at the time when that may change.
func (s *search) isWorth(v *Victim) bool {
	own := s.waitFor(v)
	if own.seconds == 0 {
		return true
	}
	total := s.spent.plus(own)
	missing := total.seconds - s.Now.Sub(s.Gang.WaitingSince()).Seconds()
	if missing <= 0 {
		return true
	}
	until := s.reclaimsFrom(v)
	s.RequeueAt(until)
	if left := missing / (1 - total.growth); total.growth < 1 && left < until.Sub(s.Now).Seconds() {
		s.RequeueAt(s.Now.Add(time.Duration(left+1) * time.Second))
	}
	if s.protected == nil {
		s.protected = &Protection{Victim: v, LosesMore: true, Until: until}
	}
	return false
}

// wait is how long a preemptor must have waited to stop some victims.
type wait struct {
	seconds float64
	growth  float64 // The victims keep working, so seconds grows by this much every second.
}

func (w wait) plus(o wait) wait { return wait{w.seconds + o.seconds, w.growth + o.growth} }

// waitFor returns how long the preemptor must have waited to outweigh the loss of a victim. Elastic workers, idle gangs and finished
// gangs lose nothing, so they require no wait.
func (s *search) waitFor(v *Victim) wait {
	q := s.Queues.Of(v.Gang.Queue)
	if s.wasPreferred(v) {
		return wait{seconds: math.Inf(1)}
	}
	if q.ReclaimWaitFactor == 0 || !v.Whole || v.cost.busy == 0 || v.IsUnused() ||
		!s.Now.Before(s.reclaimsFrom(v)) || s.isOwed(v) {
		return wait{}
	}
	resource := v.Request.Dominant()
	// A restarted gang without checkpoints is young only because it has lost its work before.
	saves := v.Gang.CheckpointInterval > 0 || SavesWhenEvicted(v.Gang, v.Pods[0])
	if v.Gang.Restarts > 0 && !saves || v.Gang.Restarts >= maxRestarts || resource.Of(s.Request) == 0 {
		return wait{seconds: math.Inf(1)}
	}
	var w wait
	for _, p := range v.Pods {
		lost, growth := s.lossOf(v.Gang, p)
		weight := float64(q.ReclaimWaitFactor) * float64(resource.Of(p.Request)) / float64(resource.Of(s.Request))
		w = w.plus(wait{weight * (restartTime + lost).Seconds(), weight * growth})
	}
	return w
}

// wasPreferred reports whether a working gang was started by the time-based fair share while the preemptor was waiting. Shares
// swing back afterwards, but the preemptor's turn only comes when capacity is free, or after the reclaimTimeout.
func (s *search) wasPreferred(v *Victim) bool {
	return s.Queues.WeighsPastUsage() && v.Whole && v.cost.busy > 0 && !v.IsUnused() &&
		!cmp.Or(v.Started, s.Now).Before(s.Gang.WaitingSince()) && s.Now.Before(s.reclaimsFrom(v)) && !s.isOwed(v)
}

// resubmissionTime is how long it may take a person to notice that work has not come back, and to submit it again.
const resubmissionTime = 12 * time.Hour

// TimeLost returns how much later a victim ends because of its eviction, apart from its wait for capacity.
func (c Cluster) TimeLost(v *Victim) (most time.Duration) {
	if v.IsUnused() {
		return 0
	}
	for _, p := range v.Pods {
		if lost, _ := c.lossOf(v.Gang, p); v.cost.busy > 0 {
			most = max(most, lost)
		}
	}
	if !c.comesBack(v) {
		return most + resubmissionTime
	}
	return most + restartTime
}

// lossOf returns how much work a pod loses if it is evicted now, and by how much that loss grows per second.
func (c Cluster) lossOf(g *gang.Info, p *snapshot.Pod) (lost time.Duration, growth float64) {
	ran := c.Now.Sub(cmp.Or(p.Started, c.Now))
	switch {
	case SavesWhenEvicted(g, p):
		return g.CheckpointTime, 0
	case g.CheckpointInterval == 0:
		return ran, 1
	case ran < g.CheckpointInterval:
		c.RequeueAt(c.Now.Add(g.CheckpointInterval - ran))
		return ran, 1
	}
	return g.CheckpointInterval, 0 // The time of the last checkpoint is unknown, so assume the worst case.
}

// SavesWhenEvicted reports whether the grace period of a pod is long enough for the checkpoint of its gang.
func SavesWhenEvicted(g *gang.Info, p *snapshot.Pod) bool {
	return g.CheckpointTime > 0 && g.CheckpointTime <= p.TerminationGracePeriod()
}

// maxRestarts limits how often a gang is stopped for the fair share of other queues before it gets to run for its full length.
const maxRestarts = 2

func (s *search) reclaimsFrom(v *Victim) time.Time { return ReclaimsFrom(s.Queues, s.Gang, v, s.Now) }

// ReclaimsFrom returns the time from which a victim's loss no longer keeps a gang from evicting it. A victim that has reached
// maxRestarts may first run to its end, or for the reclaim timeout if its runtime is unknown.
func ReclaimsFrom(queues *queue.Tree, g *gang.Info, v *Victim, now time.Time) time.Time {
	timeout := queues.Of(v.Gang.Queue).ReclaimTimeout
	from := g.WaitingSince().Add(timeout)
	if v.Gang.Restarts < maxRestarts || !v.Whole {
		return from
	}
	if end := cmp.Or(v.Started, now).Add(cmp.Or(v.Gang.Runtime, timeout)); end.After(from) {
		return end
	}
	return from
}

// isOwed reports whether the preemptor may take a victim's capacity without waiting. It may do so if it has a higher priority in the
// same queue, or if it stays within the quota at the level where their queues compete.
func (s *search) isOwed(v *Victim) bool {
	q := s.own
	if v.Gang.Queue == q.Name && v.Gang.Priority < s.Gang.Priority {
		return true
	}
	if branch, _ := queue.Branches(q, s.Queues.Of(v.Gang.Queue)); branch != nil {
		q = branch
	}
	_, quota := q.Within(s.Request.Dominant().Only(s.Request), q.Parent)
	return quota
}

// hasTimedOut reports whether the preemptor has waited for so long that not even the size of a victim protects it.
func (s *search) hasTimedOut(v *Victim) bool {
	if s.Queues.Of(v.Gang.Queue).ReclaimTimeout == 0 {
		return false
	}
	s.RequeueAt(s.reclaimsFrom(v))
	return !s.Now.Before(s.reclaimsFrom(v))
}
