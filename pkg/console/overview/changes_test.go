package overview_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestChangeSaysWhoStops(t *testing.T) {
	train := snapshot.ObjectRef{Kind: "RayJob", Namespace: "vision", Name: "train"}
	tune := snapshot.ObjectRef{Kind: "RayCluster", Namespace: "vision", Name: "tune"}
	change := overview.Change{Evicted: []snapshot.ObjectRef{train, tune}, Stopped: []snapshot.ObjectRef{train}}
	change.Lost = overview.LostWork{Longest: 2 * time.Hour, Cost: 22_690_000}
	for want, viewer := range map[string]overview.Viewer{
		"It stops train. That destroys up to 2 h of work, which has cost $22.69. It evicts pods of tune": everything(),
		"It stops a workload of another namespace. That destroys all work since the last checkpoint. " +
			"It evicts pods of a workload of another namespace": userOf("speech"),
	} {
		if got := overview.ChangesFor(incidents.Healthy(), viewer, []overview.Change{change})[0]; got.Others.String() != want || got.Stopped != nil {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}
