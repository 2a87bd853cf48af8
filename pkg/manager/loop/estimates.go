package loop

import (
	"context"
	"time"

	"github.com/go-logr/logr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Estimator estimates when waiting gangs will start. It simulates the cluster in the background with the real scheduler, and
// passes the result to the next decision. It must run on the leader only.
type Estimator struct {
	Config *v1alpha1.Config
	Cache  *state.Cache
	// Fit uses the manager's informers, but must not be the checker that the scheduling loop uses.
	Fit      *fit.Checker
	Snapshot func(now time.Time) *simulate.ClusterSnapshot
	Log      logr.Logger
	Now      func() time.Time
}

const (
	// estimatorShare is the largest fraction of one CPU core that the simulation may use.
	estimatorShare = 0.1
	// estimateInterval is the pause between two simulations.
	estimateInterval = 30 * time.Second
)

// Start runs simulations until ctx is done.
func (e *Estimator) Start(ctx context.Context) error {
	for clock.Sleep(ctx, estimateInterval) {
		if !e.Cache.HasWaitingGangs() {
			e.Cache.SetStartEstimates(nil)
			continue
		}
		estimates, err := e.estimate(ctx)
		if ctx.Err() != nil {
			continue // The next Sleep returns false and ends the loop.
		}
		if err != nil {
			e.Log.V(1).Info("The simulation for start times has ended early", "err", err.Error())
		}
		e.Cache.SetStartEstimates(stabilizeEstimates(e.Cache.StartEstimates(), estimates, e.Now()))
	}
	return nil
}

// estimate runs one simulation, and pauses after each step to stay within estimatorShare. A failed simulation must not stop the
// manager, so after an error or a panic, estimate still returns the estimates that it has so far.
func (e *Estimator) estimate(ctx context.Context) (estimates map[snapshot.GangID]snapshot.StartEstimate, err error) {
	err = guard.Run("estimate start times", func() error {
		began := e.Now()
		w, err := e.Snapshot(began).NewWorld(e.Config, e.Fit)
		if err != nil {
			return err
		}
		forecast := simulate.NewForecast(w)
		defer func() { estimates = forecast.Estimates() }()
		for used := time.Duration(0); ; began = e.Now() {
			more, err := forecast.Step()
			if err != nil {
				return err
			}
			step := e.Now().Sub(began)
			used += step
			if !clock.Sleep(ctx, time.Duration(float64(step)*(1/estimatorShare-1))) || !more || used >= simulate.MaxForecastTime {
				return ctx.Err()
			}
		}
	})
	return estimates, err
}

// stabilizeEstimates rounds new estimates up to whole minutes. If an estimate differs only slightly from the previous one, the previous one
// is kept, because every change of a status costs a write to the API server.
func stabilizeEstimates(
	last, estimates map[snapshot.GangID]snapshot.StartEstimate, now time.Time,
) map[snapshot.GangID]snapshot.StartEstimate {
	out := make(map[snapshot.GangID]snapshot.StartEstimate, len(estimates))
	for id, e := range estimates {
		if !e.At.IsZero() {
			e.At = e.At.Truncate(time.Minute).Add(time.Minute)
		}
		before, known := last[id]
		if known && before.After.Equal(e.After) && !before.At.IsZero() &&
			before.At.Sub(e.At).Abs() <= max(time.Minute, e.At.Sub(now)/5) {
			e = before
		}
		out[id] = e
	}
	return out
}
