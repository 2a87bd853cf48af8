package scenarios

import (
	"errors"
	"fmt"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/tenancy"
)

// planChecks are called with every plan of every scenario and variant, and with the snapshot that the plan was made
// for. An error fails the scenario at the current event. Scenarios run in parallel, so a check must not keep state.
//
// These checks are for what a plan says. What must hold after its steps were applied is in test/framework/invariants.
var planChecks = []func(*snapshot.Snapshot, *plan.Plan) error{tenancy.Check, checkUnschedulable, checkReasons, checkSentences, checkJobsSurvive}

func checkReasons(_ *snapshot.Snapshot, p *plan.Plan) error {
	for _, s := range p.Statuses {
		if s.Reason == "" {
			return fmt.Errorf("the status of %s has no reason", s.Gang)
		}
	}
	return nil
}

// checkJobsSurvive requires that a RayJob is suspended whenever it loses a worker that it needs.
func checkJobsSurvive(s *snapshot.Snapshot, p *plan.Plan) error {
	leaving, suspended := map[string]bool{}, map[snapshot.ObjectRef]bool{}
	for _, step := range p.Steps {
		switch step := step.(type) {
		case plan.Suspend:
			suspended[step.Gang] = true
		case plan.Evict:
			for _, pod := range step.Pods {
				leaving[pod.UID] = true
			}
		case plan.ResizeWorkerGroup:
			for _, pod := range step.RemovedWorkers {
				leaving[pod.UID] = pod.Bound
			}
		}
	}
	for _, g := range s.Gangs {
		isAtRisk := g.RunsRayJob() && !g.FailsIfStopped() && !g.Ray.NeedsAllPodsToStart && !suspended[g.Ref()]
		if isAtRisk && slices.ContainsFunc(g.Members, func(pod *snapshot.Pod) bool { return leaving[pod.UID] && pod.IsFragile() }) {
			return fmt.Errorf("%s loses a worker that it needs, and is not suspended", g.Ref())
		}
	}
	return nil
}

// nextPlan makes a decision, and records and checks its plan. All events decide through this method.
func (s *scenario) nextPlan() *plan.Plan {
	s.failedChecks = errors.Join(s.failedChecks, s.reportActivity())
	p := s.world.Decide()
	s.plans = append(s.plans, p)
	checks := planChecks
	if s.guarantees != nil && len(p.Steps) == 0 {
		checks = nil // A fortnight has thousands of such plans, whose statuses hardly differ.
	}
	for _, check := range checks {
		s.failedChecks = errors.Join(s.failedChecks, check(s.world.Decided(), p))
	}
	s.failedChecks = errors.Join(s.failedChecks, s.readyPods.check(s.world.Decided()))
	if s.judge != nil {
		s.judge.HasSlip = len(s.corrections) > 0
		s.failedChecks = errors.Join(s.failedChecks, s.judge.Check(p))
	}
	return p
}
