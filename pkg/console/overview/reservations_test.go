package overview_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

func TestUnusedReservation(t *testing.T) {
	in := incidents.Healthy()
	g := in.Snapshot.NodeGroups[0]
	g.Price, g.Template.Allocatable.MilliGPU = 5_000_000, 4000
	g.Reservations = []snapshot.CapacityReservation{
		{ID: "cr-now", Available: 3}, {ID: "cr-tomorrow", Available: 8, Start: in.Snapshot.Now.Add(24 * time.Hour)}}
	o := overview.Of(in)
	if len(o.Problems) != 1 || !strings.Contains(o.Headline.String(), "12 reserved GPUs of "+g.Name+" are unused") ||
		!strings.Contains(o.Problems[0].Effect.String(), "$15") {
		t.Errorf("got %q, %+v", o.Headline, o.Problems)
	}
}
