package admin

import (
	"context"
	"io"
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli"
	"github.com/capmgr/capmgr/pkg/manager"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/snapshotfile"
)

func TestExplainForecastsOnlyForWaitingWorkloads(t *testing.T) {
	s, err := snapshotfile.Load("../../../docs/simulate/cluster.json", manager.Scheme())
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"finetune": 1, "report": 0} {
		forecasts := 0
		count := func(_ context.Context, _ *simulate.ClusterSnapshot, _ *v1alpha1.Config, wanted ...snapshot.GangID) map[snapshot.GangID]snapshot.StartEstimate {
			forecasts += len(wanted)
			return nil
		}
		err := explainSnapshot(t.Context(), cli.Printer{Out: io.Discard}, s, "default", cli.Target{Kind: "job", Name: name}, count)
		if err != nil || forecasts != want {
			t.Errorf("%s: got %d forecasts and the error %v, want %d forecasts", name, forecasts, err, want)
		}
	}
}
