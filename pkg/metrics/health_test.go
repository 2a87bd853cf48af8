package metrics

import (
	"slices"
	"strconv"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var failing = snapshot.GangHealth{Health: snapshot.Failing, Failure: &snapshot.Failure{}}

func TestSeriesOfFailingWorkloadsAreLimited(t *testing.T) {
	s := &snapshot.Snapshot{}
	for k := range 100 {
		s.Gangs = append(s.Gangs,
			&snapshot.Gang{Namespace: "flood", Name: strconv.Itoa(k), GangHealth: failing},
			&snapshot.Gang{Namespace: "ml", Name: strconv.Itoa(k), PodOwner: snapshot.ObjectRef{Name: "chat"}, GangHealth: failing})
	}
	p := &plan.Plan{Statuses: slices.Repeat([]*plan.Status{{Reason: plan.Running}}, len(s.Gangs))}
	if got, want := len(healthGauges(s, p)), maxFailingWorkloads+2; got != want {
		t.Errorf("got %d series, want %d: the limit for one namespace, one for all replicas, and the sum", got, want)
	}
}
