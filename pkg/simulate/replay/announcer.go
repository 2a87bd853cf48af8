package replay

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// announcer collects the start times that are announced to the jobs of a trace. They come either from a status or from a
// forecast like the ones that the manager makes in the background. Forecasts change no decision, so they run concurrently with
// the replay.
type announcer struct {
	// told has the first start time that a status has announced to each job.
	told map[*run]told

	// states passes snapshots to the goroutine that makes the forecasts. It is nil if no forecasts are made.
	states chan forecastState
	// last is the time of the last of these snapshots.
	last time.Time

	// That goroutine owns forecasts and err until it closes done.
	done      chan struct{}
	forecasts map[snapshot.GangID]told
	err       error
}

// forecastState is the start of a forecast.
type forecastState struct {
	cluster     *simulate.ClusterSnapshot
	waitingJobs int
}

// told is an announcement: at the time at, a job was told that it would begin at start.
type told struct{ at, start time.Time }

const (
	// forecastInterval is the time between two forecasts.
	forecastInterval = time.Minute
	// maxForecastSteps limits the length of one forecast. Jobs that have not started by then get no estimate.
	maxForecastSteps = 1000
	// The manager limits the CPU time of its forecasts, so it makes fewer of them while the backlog is long. A replay has to be
	// repeatable, so it counts steps instead of time. It starts with a budget of initialSteps, and gains earnedSteps whenever a
	// forecast is due.
	initialSteps, earnedSteps = 10 * maxForecastSteps, 20
	// jobsPerStep is the number of waiting jobs that make a step count once more, because it takes longer.
	jobsPerStep = 20
)

func newAnnouncer(r *Replay) *announcer {
	a := &announcer{told: map[*run]told{}}
	// A forecast finds nothing unless the end of some job is known.
	if !r.WithoutForecasts && slices.ContainsFunc(r.Jobs, func(j Job) bool { return j.Expected > 0 }) {
		a.states, a.done, a.forecasts = make(chan forecastState, 2), make(chan struct{}), map[snapshot.GangID]told{}
		go a.run()
	}
	return a
}

// tell records the start time from the status of a waiting job, unless the job already has one.
func (a *announcer) tell(r *run, at, start time.Time) {
	if _, before := a.told[r]; !before {
		a.told[r] = told{at, start}
	}
}

// estimate starts a forecast if jobs are waiting, a job was submitted since the last forecast, and forecastInterval has passed.
func (a *announcer) estimate(w *simulate.World, submitted time.Time, waitingJobs int) {
	if a.states != nil && waitingJobs > 0 && submitted.After(a.last) && w.Now.Sub(a.last) >= forecastInterval {
		a.last = w.Now
		a.states <- forecastState{w.ClusterSnapshot(), waitingJobs}
	}
}

// run makes the forecasts.
func (a *announcer) run() {
	defer close(a.done)
	var checker *fit.Checker
	checker, a.err = fit.NewStatic(nil)
	allowed := initialSteps
	for s := range a.states {
		if allowed += earnedSteps; a.err == nil && allowed > 0 {
			var steps int
			steps, a.err = a.forecast(s.cluster, checker)
			allowed -= steps * (1 + s.waitingJobs/jobsPerStep)
		}
	}
}

// forecast makes one forecast, and returns how many steps it took.
func (a *announcer) forecast(s *simulate.ClusterSnapshot, checker *fit.Checker) (steps int, _ error) {
	w, err := s.NewWorld(s.Config, checker)
	if err != nil {
		return 0, err
	}
	w.JobsNeverWait = true
	f := simulate.NewForecast(w)
	f.OnlyKnownEnds = true
	for more := true; more && steps < maxForecastSteps; steps++ {
		if more, err = f.Step(); err != nil {
			return steps, fmt.Errorf("forecast of %s: %w", s.Time.Format(time.RFC3339), err)
		}
	}
	for id, e := range f.Estimates() {
		if _, before := a.forecasts[id]; !before && e.At.After(s.Time) {
			a.forecasts[id] = told{s.Time, e.At}
		}
	}
	return steps, nil
}

// finish waits for the forecasts, and compares each job's first announcement with its actual start. The time in a job's first
// status only considers when nodes will be usable, so a forecast that follows within forecastInterval replaces it.
func (a *announcer) finish(runs []*run) (Announcements, error) {
	if a.states != nil {
		close(a.states)
		<-a.done
	}
	var all []Announcement
	unknown := 0
	for _, r := range runs {
		t, known := a.told[r]
		if f, estimated := a.forecasts[r.gang]; estimated && (!known || f.at.Sub(t.at) <= forecastInterval) {
			t, known = f, true
		}
		switch {
		case !r.first.After(r.submitted): // The job did not wait, or never started.
		case known:
			all = append(all, Announcement{r.Name, Seconds(t.start.Sub(t.at)), Seconds(r.first.Sub(t.at))})
		default:
			unknown++
		}
	}
	slices.SortStableFunc(all, func(x, y Announcement) int { return cmp.Compare(x.Actual, y.Actual) })
	return newAnnouncements(all, unknown), a.err
}
