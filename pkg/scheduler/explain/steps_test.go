package explain

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

func TestReasonsOfSteps(t *testing.T) {
	f := newFixture()
	f.BelowMinimumGrace = time.Minute
	f.queue.Allocated.MilliGPU, f.queue.Limit.MilliGPU = 5000, 2000
	f.x.Snapshot.NodeGroups = []*snapshot.NodeGroup{{Name: "g5", ScaleDownAfterIdle: 5 * time.Minute}}
	f.Waits = map[string]*facts.Result{"w": &facts.Result{Reason: plan.WaitingForNodes, Purchase: &scaling.Purchase{}}}
	_, keptWarm := f.x.Condition(facts.KeptWarm, &scaling.Progress{Requested: 2, Usable: 2}, nil)
	for _, test := range []struct {
		got  message.Text
		want string
	}{
		{ForPreemptor(f.other, false), "for job/vision/serve (queue team-b)"},
		{ForPreemptor(f.other, true), "for job/vision/serve (queue team-b); its pods fit elsewhere"},
		{
			ForReplacements([]facts.Result{{Item: &queue.Item{Gang: f.other}}}),
			"for job/vision/serve (queue team-b); it runs below its minimum, and there is no capacity for the rest",
		},
		{BelowMinimum(f.Info), "because it has been below its minimum for 1m0s and cannot be completed"},
		{OverLimit(f.queue, snapshot.GPU), "because queue team-a uses 5 GPUs and is limited to 2 GPUs"},
		{ToConsolidate(f.Info, f.node, 4_000_000), "to terminate node gpu-1, which costs $4.00/h; its pods fit elsewhere"},
		{f.x.Replicas(f.Outcome, "w", true), "capacity is available"},
		{f.x.Replicas(f.Outcome, "w", false), "WaitingForNodes: no free capacity"},
		{resizeText(f.Gang, "w", plan.Granted, message.Text{}), "granted by queue team-a"},
		{terminationText(f.x.Snapshot, &plan.TerminateNode{Group: "g5", Cause: plan.NodeIdle}), "idle for 5m0s"},
		{keptWarm, "2 of 2 nodes are usable, and kept warm"},
	} {
		checkWording(t, test.got, test.want)
	}
}
