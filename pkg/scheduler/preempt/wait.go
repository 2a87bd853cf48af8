package preempt

import (
	"cmp"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// A gang does not know how much longer it would have to wait for its fair share. As in the ski rental problem, it may therefore destroy
// only a fraction of what it has already lost by waiting. The losses of all its victims are added up.

// youngJob is the age below which a job counts with the loss that it had when the preemptor began to wait. The loss of most jobs grows
// faster than the wait makes up for, so a job that came just a moment earlier would otherwise keep its capacity until the reclaimTimeout.
const youngJob = 5 * time.Minute

// maxYouth is how long a job that was found young stays so. Something else may hold up the preemptor for days, while the job works on.
const maxYouth = time.Hour

// isWorth reports whether the preemptor has waited long enough to stop a victim in addition to the victims chosen so far. If it has
// not, isWorth asks for another decision at the time when that may change.
func (s *search) isWorth(v *Victim) bool {
	if s.Queues.Of(v.Gang.Queue).ReclaimWaitFactor == 0 && !s.Queues.WeighsPastUsage() {
		return true
	}
	own, waited := s.waitFor(v), s.Now.Sub(s.Gang.WaitingSince()).Seconds()
	if own.seconds <= waited {
		own = own.plus(s.waitForDisplaced(v))
	}
	total := s.spent.plus(own)
	missing := total.seconds - waited
	if own.seconds == 0 || missing <= 0 {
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
	if !v.losesWork() || !s.hasToWaitFor(v) {
		return wait{}
	}
	factor, resource := s.Queues.Of(v.Gang.Queue).ReclaimWaitFactor, v.Request.Dominant()
	switch {
	case s.wasPreferred(v):
		return wait{seconds: math.Inf(1)}
	case factor == 0:
		return wait{}
	case hasLostEnough(v) || resource.Of(s.Request) == 0:
		return wait{seconds: math.Inf(1)}
	}
	weight := float64(factor) * float64(resource.Of(v.AtStake)) / float64(resource.Of(s.Request))
	waitAt := func(t time.Time) float64 { return weight * v.timeLostAt(t).Seconds() }
	// A job that started later still is young too, unless the preemptor had by then waited long enough to stop it.
	began := s.Gang.WaitingSince()
	age := began.Sub(v.loss.since)
	wasYoung := age < youngJob && -age.Seconds() < waitAt(began)
	if wasYoung && s.Now.Sub(v.loss.since) < maxYouth {
		return wait{seconds: waitAt(began)}
	}
	w := wait{seconds: waitAt(s.Now)}
	if !v.loss.since.IsZero() && v.loss.progressAt(s.Now) < v.loss.most {
		w.growth = weight
		s.RequeueAt(v.loss.since.Add(v.Gang.CheckpointInterval))
	}
	return w
}

// waitForDisplaced returns the wait for the work of lower priority that a victim would evict in its own queue.
func (s *search) waitForDisplaced(v *Victim) (w wait) {
	if s.moves() || s.isAboutStake || !s.index.outranksAny(v.Gang) || !s.hasToWaitFor(v) {
		return wait{}
	}
	for _, other := range s.Displaced(v) {
		w = w.plus(s.waitFor(other))
	}
	return w
}

// hasToWaitFor reports whether the loss of a victim still protects it from the preemptor.
func (s *search) hasToWaitFor(v *Victim) bool {
	return (!s.isOwed(v) || s.restartsWithinQuota(v)) && s.Now.Before(s.reclaimsFrom(v))
}

// restartsWithinQuota reports whether preemptible work would move a victim of another team that borrows nothing, and make it start over.
// A quota gives no right to such a stop, so the preemptor waits as it does for a fair share.
func (s *search) restartsWithinQuota(v *Victim) bool {
	if !s.moves() || s.Gang.NonPreemptible || v.Gang.Queue == s.Gang.Queue || !startsOver(v) {
		return false
	}
	team := s.Queues.Of(v.Gang.Queue)
	return !s.exceeds(team, v.Request.Dominant().Only(v.Request), team.Quota) && (v.isFragile || !s.isJudgedLater(v))
}

// hasLostEnough reports whether a job is protected by its earlier restarts. Without checkpoints, it is young only because it has lost its
// work before.
func hasLostEnough(v *Victim) bool {
	g := v.Gang
	switch {
	case g.Serves():
		return false
	case g.CheckpointInterval > 0 || SavesWhenEvicted(g, v.Pods[0]):
		return g.Restarts >= maxRestarts
	}
	return g.Restarts > 0
}

// wasPreferred reports whether a gang was started by the time-based fair share while the preemptor was waiting. Shares swing back
// afterwards, but the preemptor's turn only comes when capacity is free, or after the reclaimTimeout.
func (s *search) wasPreferred(v *Victim) bool {
	return s.Queues.WeighsPastUsage() && !cmp.Or(v.Started, s.Now).Before(s.Gang.WaitingSince())
}

// maxRestarts limits how often a gang is stopped for the fair share of other queues before it gets to run for its full length.
const maxRestarts = 2

// longestWaitForMove keeps small jobs from shutting out an owner that needs a whole node.
const longestWaitForMove = 24 * time.Hour

func (s *search) reclaimsFrom(v *Victim) time.Time {
	from := ReclaimsFrom(s.Queues, s.Gang, v, s.Now)
	if s.restartsWithinQuota(v) {
		return times.Earliest(from, s.Gang.WaitingSince().Add(longestWaitForMove))
	}
	return from
}

// ReclaimsFrom returns the time from which a victim's loss no longer keeps a gang from evicting it. A victim that has reached
// maxRestarts may first run to its end, or for the reclaim timeout if its runtime is unknown.
func ReclaimsFrom(queues *queue.Tree, g *gang.Info, v *Victim, now time.Time) time.Time {
	timeout := queues.Of(v.Gang.Queue).ReclaimTimeout
	from := g.WaitingSince().Add(timeout)
	if v.Gang.Restarts < maxRestarts || !v.Whole {
		return from
	}
	if end := cmp.Or(v.Started, now).Add(cmp.Or(v.Gang.ExpectedRuntime, timeout)); end.After(from) {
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
