package scenarios

import (
	"errors"
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/tenancy"
)

// planChecks are called with every plan of every scenario and variant, and with the snapshot that the plan was made
// for. An error fails the scenario at the current event. Scenarios run in parallel, so a check must not keep state.
//
// These checks are for what a plan says. What must hold after its steps were applied is in test/framework/invariants.
var planChecks = []func(*snapshot.Snapshot, *plan.Plan) error{tenancy.Check, checkUnschedulable, checkReasons}

func checkReasons(_ *snapshot.Snapshot, p *plan.Plan) error {
	for _, s := range p.Statuses {
		if s.Reason == "" {
			return fmt.Errorf("the status of %s has no reason", s.Gang)
		}
	}
	return nil
}

// nextPlan makes a decision, and records and checks its plan. All events decide through this method.
func (s *scenario) nextPlan() *plan.Plan {
	s.failedChecks = errors.Join(s.failedChecks, s.reportActivity())
	p := s.world.Decide()
	s.plans = append(s.plans, p)
	for _, check := range planChecks {
		s.failedChecks = errors.Join(s.failedChecks, check(s.world.Decided(), p))
	}
	if s.judge != nil {
		s.judge.HasSlip = len(s.corrections) > 0
		s.failedChecks = errors.Join(s.failedChecks, s.judge.Check(p))
	}
	return p
}
