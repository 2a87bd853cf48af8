package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
	"github.com/capmgr/capmgr/test/judge"
	"github.com/capmgr/capmgr/test/reference"
)

// statusInterval is how often the judge runs `capmgr status`.
const statusInterval = 2 * time.Hour

// longRun is the part of a scenario that goes on by itself during the event pass.
type longRun struct {
	jobs   []*workingJob
	agenda timeline.Events

	// guarantees is nil until the event judge-guarantees.
	guarantees   *judge.Guarantees
	history      overview.History
	nextStatusAt time.Time
	planted      plantedFault
}

// plantedFault falsifies what capmgr does or says, to test the judge. Both fields are optional.
type plantedFault struct {
	plan     func(*plan.Plan)
	headline string
}

func judgeGuarantees(s *scenario, _ []string) (string, error) {
	s.guarantees = &judge.Guarantees{IsIdle: func(name string) bool {
		a := s.activityOf(name)
		return !a.usesGPUs && !a.isSilent
	}}
	s.guarantees.OnSale = s.onSale
	s.world.Judge = s.guarantees
	return "", nil
}

func quietDay(s *scenario, _ []string) (string, error) {
	if s.guarantees == nil {
		return "", errors.New("the event judge-guarantees must come first")
	}
	s.guarantees.BeginQuietDay(s.world.Now)
	return "", nil
}

func removeOldestWorkers(s *scenario, _ []string) (string, error) {
	s.world.RayAutoscaler.RemovesOldest = true
	return "", nil
}

// record adds a line to the judge's timeline.
func (s *scenario) record(format string, args ...any) {
	if s.guarantees != nil {
		s.guarantees.Timeline.Add(s.world.Now, format, args...)
	}
}

func (s *scenario) recordEvent(line, output string) {
	if !strings.HasPrefix(line, "pass ") {
		s.record("> %s%s", line, when(output != "", ": "+strings.TrimSpace(output)))
	}
}

// catchUp does what is due, and makes sure that the clock stops when something is due again.
func (s *scenario) catchUp(clock *simulate.Clock) error {
	agendaErr := s.agenda.Run(s.world.Now)
	next, err := s.advanceJobs()
	if next = timeline.Earliest(next, s.agenda.Next()); s.guarantees != nil {
		next = timeline.Earliest(next, s.world.Now.Truncate(statusInterval).Add(statusInterval))
	}
	if known := clock.Events.Next(); !next.IsZero() && (known.IsZero() || next.Before(known)) {
		clock.At(next, func() error { return nil })
	}
	return errors.Join(agendaErr, err)
}

// applyJudged applies a plan, and shows the judge of the guarantees what capmgr tells its users.
func (s *scenario) applyJudged(p *plan.Plan) error {
	if s.guarantees == nil {
		return s.world.Apply(p)
	}
	if s.planted.plan != nil {
		s.planted.plan(p)
	}
	var statuses []judge.Status
	for _, st := range p.Statuses {
		statuses = append(statuses, judge.Status{Gang: types.UID(st.Gang.UID), Reason: string(st.Reason)})
	}
	s.guarantees.Report(statuses)
	apply := s.world.Apply
	if len(p.Steps) == 0 { // Most plans are empty, and checking the invariants for each of them is slow.
		s.world.ShowJudge()
		apply = s.world.World.Apply
	}
	err := apply(p)
	if len(p.Steps) == 0 && !p.Now.Before(s.nextStatusAt) {
		s.nextStatusAt = p.Now.Truncate(statusInterval).Add(statusInterval)
		s.guarantees.CheckHeadline(s.headlineOf(p))
	}
	if slices.ContainsFunc(s.guarantees.Violations, func(v judge.Violation) bool { return v.Rule == s.onlyRule }) {
		return reference.ErrFound
	}
	return err
}

func (s *scenario) headlineOf(p *plan.Plan) judge.Headline {
	in := overview.Input{Now: p.Now, Snapshot: s.world.Decided(), Plan: p, History: &s.history}
	s.history.Add(in)
	if s.planted.headline != "" {
		return judge.Headline{Text: s.planted.headline}
	}
	o := overview.Of(in)
	h := judge.Headline{Text: o.Headline.String()}
	for _, problem := range o.Problems {
		h.Problems += fmt.Sprintln(problem.Cause, problem.Effect)
	}
	return h
}

// brokenGuarantees describes each violation with the timeline that leads to it.
func (s *scenario) brokenGuarantees() (reports []string) {
	if s.guarantees != nil {
		for _, v := range s.guarantees.Violations {
			reports = append(reports, s.describe(v))
		}
	}
	return reports
}

func (s *scenario) describe(v judge.Violation) string {
	return fmt.Sprintf("%s: %s\n\n%s", v.Rule, v.Evidence, s.guarantees.Timeline.Until(v.At, 40))
}
