package loop

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

func TestEvaluationSpeed(t *testing.T) {
	var s evaluationSpeed
	if got := s.evaluations(0); got != 0 {
		t.Errorf("without a time limit: got %d, want no limit", got)
	}
	if got := s.evaluations(time.Second); got != initialSpeed {
		t.Errorf("before the first cycle: got %d", got)
	}
	s.observe(minEvaluations-1, time.Hour)
	if got := s.evaluations(time.Second); got != initialSpeed {
		t.Errorf("after a small cycle: got %d", got)
	}
	s.observe(2_000_000, 500*time.Millisecond)
	if got := s.evaluations(time.Second); got != 4_000_000 {
		t.Errorf("after one measurement of 4 million per second: got %d", got)
	}
	for range 50 {
		s.observe(1_000_000, time.Second)
	}
	if got := s.evaluations(500 * time.Millisecond); got < 490_000 || got > 510_000 {
		t.Errorf("after many measurements of 1 million per second: got %d for half a second", got)
	}
}

func TestTimeLimitAdapts(t *testing.T) {
	var s evaluationSpeed
	stuck := &plan.Plan{Truncated: true, Evaluated: 100 * initialSpeed}
	progress := &plan.Plan{Truncated: true, Evaluated: 100 * initialSpeed, Steps: []plan.Step{plan.Bind{}}}
	enough, small := &plan.Plan{Evaluated: 10 * initialSpeed}, &plan.Plan{}
	for k, cycle := range []struct {
		plan    *plan.Plan
		seconds int64
	}{
		{small, 1}, {progress, 1}, {stuck, 2}, {stuck, 4}, {stuck, 8},
		{stuck, 16}, {stuck, 16}, {enough, 16}, {small, 8},
	} {
		s.adapt(cycle.plan, s.evaluations(time.Second))
		if got := s.evaluations(time.Second); got != cycle.seconds*initialSpeed {
			t.Errorf("after cycle %d: got %d evaluations, want those of %d s", k, got, cycle.seconds)
		}
	}
}
