package explain

import (
	"strings"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

func TestSaysWhenTheManifestDecides(t *testing.T) {
	silent := &snapshot.RayStatus{Error: "connection refused"}
	for name, tt := range map[string]struct {
		ray  snapshot.RayWorkload
		want bool
	}{
		"never answered":   {snapshot.RayWorkload{Status: silent}, true},
		"not queried":      {snapshot.RayWorkload{}, true},
		"too many actors":  {snapshot.RayWorkload{Status: &snapshot.RayStatus{Fresh: true}}, true},
		"not asked yet":    {snapshot.RayWorkload{Status: &snapshot.RayStatus{}}, false},
		"answered earlier": {snapshot.RayWorkload{Status: silent, Program: snapshot.RayProgram{IsReported: true}}, false},
		"annotated":        {snapshot.RayWorkload{Status: silent, Program: snapshot.RayProgram{ToleratesLoss: true}}, false},
	} {
		g := gang.New(&snapshot.Gang{
			Ray:     tt.ray,
			Groups:  []snapshot.Subgroup{{Name: "gpu", Workers: &snapshot.WorkerGroup{Hosts: 1}}},
			Members: []*snapshot.Pod{{Group: "gpu", Node: "node"}},
		})
		status := plan.Status{Reason: plan.Running}
		(&Explainer{}).addRisks(&facts.Outcome{Info: g}, g, &status)
		if got := status.Message.String(); strings.Contains(got, "survives the loss") != tt.want {
			t.Errorf("%s: the message is %q", name, got)
		}
	}
}
