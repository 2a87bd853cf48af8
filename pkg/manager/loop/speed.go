package loop

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// evaluationSpeed converts a time limit into a number of evaluations (snapshot.Snapshot.WorkBudget). The scheduler
// itself reads no clock, so that the same snapshot always gives the same plan.
type evaluationSpeed struct {
	// perSecond is zero until the speed has been measured.
	perSecond float64
	// doublings is how many times adapt has doubled the time limit.
	doublings int
}

const (
	// initialSpeed, in evaluations per second, is low because the first cycle is the largest one.
	initialSpeed = 1e6
	// minEvaluations is the smallest cycle that gives a meaningful measurement. A smaller cycle spends most of its time on other work.
	minEvaluations = 10_000
	// smoothing controls the moving average: a new measurement has a weight of 1/smoothing.
	smoothing = 4
	// maxDoublings bounds how long a new pod waits for the end of a cycle.
	maxDoublings = 4
)

// evaluations returns how many evaluations fit into a time limit. Without a time limit it returns 0, which means unlimited.
func (s *evaluationSpeed) evaluations(limit time.Duration) int64 {
	if limit <= 0 {
		return 0
	}
	speed := s.perSecond
	if speed == 0 {
		speed = initialSpeed
	}
	return max(1, int64(speed*limit.Seconds())) << s.doublings
}

// adapt doubles the time limit after a cycle that ran out of time without planning any step. Otherwise the next cycle would
// stop at the same gang, and nothing would ever be bought or evicted for the gangs behind it. The limit is halved again when
// cycles use only a small part of it.
func (s *evaluationSpeed) adapt(p *plan.Plan, budget int64) {
	switch {
	case p.Truncated && len(p.Steps) == 0:
		s.doublings = min(s.doublings+1, maxDoublings)
	case p.Evaluated < budget/4:
		s.doublings = max(s.doublings-1, 0)
	}
}

// observe adds a measurement to the moving average.
func (s *evaluationSpeed) observe(evaluations int64, duration time.Duration) {
	if evaluations < minEvaluations || duration <= 0 {
		return
	}
	measured := float64(evaluations) / duration.Seconds()
	if s.perSecond == 0 {
		s.perSecond = measured
		return
	}
	s.perSecond += (measured - s.perSecond) / smoothing
}
