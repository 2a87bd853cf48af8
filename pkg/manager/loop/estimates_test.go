package loop

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// newEstimator returns an Estimator for a backlog of one-hour jobs that share one node.
func newEstimator(t *testing.T, jobs int) *Estimator {
	t.Helper()
	checker, err := fit.NewStatic(nil)
	if err != nil {
		t.Fatal(err)
	}
	s := incidents.Backlog(t, jobs)
	return &Estimator{
		Config: s.Config, Fit: checker, Log: logr.Discard(),
		Now:      func() time.Time { return s.Time },
		Snapshot: func(time.Time) *simulate.ClusterSnapshot { return s },
	}
}

func TestEstimate(t *testing.T) {
	e := newEstimator(t, 3)
	estimates, err := e.estimate(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for k, want := range []string{
		"09:04 its nodes are usable", "10:04 job/ml/job-000 ends, by its expected runtime",
		"11:04 job/ml/job-001 ends, by its expected runtime",
	} {
		found := false
		for id, s := range estimates {
			if strings.Contains(string(id), fmt.Sprintf("job-%03d", k)) {
				found = true
				if got := s.At.Format("15:04 ") + s.After.String(); got != want {
					t.Errorf("job %d: got %s, want %s", k, got, want)
				}
			}
		}
		if !found {
			t.Errorf("job %d has no estimate", k)
		}
	}
}

// TestEstimatorShare checks that each step of the simulation is followed by a pause nine times as long as the step, and
// that the simulation ends after a few seconds of work.
func TestEstimatorShare(t *testing.T) {
	e := newEstimator(t, 40)
	synctest.Test(t, func(t *testing.T) {
		const step = 250 * time.Millisecond
		began, calls := time.Now(), 0
		e.Now = func() time.Time { // it is called before and after each step
			calls++
			return time.Now().Add(time.Duration(calls) * step)
		}
		estimates, err := e.estimate(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		worked := time.Duration(calls/2) * step
		if worked != simulate.MaxForecastTime {
			t.Errorf("the simulation has worked for %s, want %s", worked, simulate.MaxForecastTime)
		}
		if paused := time.Since(began); paused != 9*worked {
			t.Errorf("it paused for %s while it worked for %s", paused, worked)
		}
		if len(estimates) == 0 || len(estimates) == 40 {
			t.Errorf("got %d estimates, want those until then", len(estimates))
		}
	})
}

// TestStableEstimates checks that a status is rewritten only if its start time changes noticeably.
func TestStableEstimates(t *testing.T) {
	now := time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)
	in := func(d time.Duration, after string) map[snapshot.GangID]snapshot.StartEstimate {
		return map[snapshot.GangID]snapshot.StartEstimate{"a": {At: now.Add(d), After: message.Plain(after)}}
	}
	for name, c := range map[string]struct {
		last, next map[snapshot.GangID]snapshot.StartEstimate
		want       time.Duration
	}{
		"the first one":      {nil, in(90*time.Second, "x"), 2 * time.Minute},
		"a little later":     {in(time.Hour, "x"), in(70*time.Minute, "x"), time.Hour},
		"much later":         {in(time.Hour, "x"), in(90*time.Minute-time.Second, "x"), 90 * time.Minute},
		"for another reason": {in(time.Hour, "x"), in(70*time.Minute-time.Second, "y"), 70 * time.Minute},
	} {
		if got := stabilizeEstimates(c.last, c.next, now)["a"].At.Sub(now); got != c.want {
			t.Errorf("%s: got a start in %s, want %s", name, got, c.want)
		}
	}
	got := stabilizeEstimates(in(time.Hour, "x"),
		map[snapshot.GangID]snapshot.StartEstimate{"a": {UnknownEnd: "job/ml/b"}}, now)["a"]
	if !got.At.IsZero() || got.UnknownEnd != "job/ml/b" {
		t.Errorf("got %+v for a start that is no longer known", got)
	}
}
