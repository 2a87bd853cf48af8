package scenarios

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// pass lets time pass as in a running cluster. It prints all steps, but only the outcome of the last plan. A second argument names one
// of the disturbances.
func pass(s *scenario, args []string) (string, error) {
	d, err := parseDuration(args[0])
	if err != nil {
		return "", err
	}
	// The default is read only once, because the manager changes what it expects when it sees nodes boot.
	for _, g := range s.world.Snapshot().NodeGroups {
		if _, known := s.bootTimes[g.Name]; !known {
			s.bootTimes[g.Name] = g.ExpectedBootTime
		}
	}
	var output strings.Builder
	var last *plan.Plan
	var clock simulate.Clock
	clock = simulate.Clock{
		World:    s.world.World,
		BootTime: func(g *simulate.Group, _ *simulate.Instance) time.Duration { return s.bootTimes[g.Name] },
		Cycle: func() (*plan.Plan, error) {
			s.removeGates()
			s.submitReadyJobs()
			if err := s.catchUp(&clock); err != nil {
				return nil, err
			}
			if s.hasAgent && (last == nil || len(last.Steps) > 0) {
				// The manager also decides every few seconds, and so notices when GPUs have begun to count as unused.
				clock.At(s.world.Now.Add(11*time.Minute), func() error { return nil })
			}
			last = s.nextPlan()
			output.WriteString(formatSteps(last))
			err := errors.Join(s.failedChecks, s.applyJudged(s.withoutRefusedBinds(last)))
			s.failedChecks = nil
			if len(last.Steps) > 0 {
				s.world.Reconcile()
			} else {
				s.plans = s.plans[:len(s.plans)-1] // A long run has thousands of these plans.
			}
			return last, err
		},
	}
	end := s.world.Now.Add(d)
	if len(args) > 1 {
		disturb := disturbances[args[1]]
		if disturb == nil {
			return "", fmt.Errorf("unknown disturbance %q: want restart, crash, outage or upgrade", args[1])
		}
		disturb(&clock, d)
	}
	if err := clock.RunUntil(end); err != nil {
		return output.String(), err
	}
	s.plans = append(s.plans, last)
	return output.String() + s.formatOutcome(last), nil
}

func bootTime(s *scenario, args []string) (_ string, err error) {
	if s.world.Groups[args[0]] == nil {
		return "", fmt.Errorf("no node group %s", args[0])
	}
	s.bootTimes[args[0]], err = parseDuration(args[1])
	return "", err
}

func podInterval(s *scenario, args []string) (_ string, err error) {
	s.world.PodInterval, err = parseDuration(args[0])
	return "", err
}

func parseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err == nil && d < 0 {
		err = fmt.Errorf("the duration %s is negative", text)
	}
	return d, err
}
