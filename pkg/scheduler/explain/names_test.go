package explain

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

func TestUnusableNodesHaveAnExample(t *testing.T) {
	o := &placement.Obstacle{Kind: placement.Unusable, Nodes: 2, Nearest: "gpu-1", Text: "it is cordoned"}
	checkWording(t, obstacleText(o, "free"), "2 nodes cannot be used now (for example, node gpu-1: it is cordoned)")
}

func TestSuspendedWorkloadIsToldTheField(t *testing.T) {
	checkWording(t, suspendedTexts(newFixture().Info).advice, "To resume it, set spec.suspend to false")
}

func TestForecastDoesNotRewordAnUnknownEnd(t *testing.T) {
	f := newFixture()
	f.x.Gangs = map[snapshot.GangID]*gang.Info{f.ID: f.other}
	full := placement.Obstacle{Kind: placement.Full, Nearest: f.node.Name}
	f.Result = facts.Result{Reason: plan.NoNodeFits, Nodes: &placement.Diagnosis{Obstacles: []placement.Obstacle{full}}}
	for _, estimate := range []snapshot.StartEstimate{{}, {UnknownEnd: "job/vision/serve"}} {
		f.x.Snapshot.StartEstimates = map[snapshot.GangID]snapshot.StartEstimate{f.ID: estimate}
		var s plan.Status
		f.x.addPlace(f.Outcome, f.Info, 1, &s)
		checkWording(t, s.NextAction, "the end of job/vision/serve on node gpu-1 is not known")
	}
}
