package simulate

import (
	"context"
	"fmt"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// MaxForecastTime limits the computing time for the start times in statuses. Gangs that have not started by then get no estimate.
const MaxForecastTime = 3 * time.Second

// EstimateStarts simulates the cluster until the wanted gangs have started, or all waiting ones if none is given, or until ctx is done. It
// returns when each gang starts and what has to happen first, as far as that is known. If the simulation fails, it returns the estimates so
// far together with the error. For checker, see NewWorld.
func (s *ClusterSnapshot) EstimateStarts(
	ctx context.Context, config *v1alpha1.Config, checker *fit.Checker, wanted ...snapshot.GangID,
) (map[snapshot.GangID]snapshot.StartEstimate, error) {
	w, err := s.NewWorld(config, checker)
	if err != nil {
		return nil, err
	}
	f := NewForecast(w)
	if err := f.Run(ctx, wanted...); err != nil {
		return f.Estimates(), fmt.Errorf("simulate the cluster: %w", err)
	}
	return f.Estimates(), nil
}

// SetStartEstimates adds estimated start times to the next statuses.
func (w *World) SetStartEstimates(estimates map[snapshot.GangID]snapshot.StartEstimate) {
	w.manager.cache.SetStartEstimates(estimates)
}
