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
	f.queue.Limit.MilliGPU = 2000
	f.x.Queues.Charge(f.Info, snapshot.Resources{MilliGPU: 5000})
	f.Waits = map[string]*facts.Result{"w": &facts.Result{Reason: plan.WaitingForNodes, Holds: true, Purchase: &scaling.Purchase{}}}
	_, keptWarm := f.x.Condition(facts.KeptWarm, &scaling.Progress{Requested: 2, Usable: 2}, nil)
	for _, test := range []struct {
		got  message.Text
		want string
	}{
		{ForPreemptor(f.other, ""), "for job/vision/serve (queue team-b)"},
		{ForPreemptor(f.other, snapshot.FitsElsewhere), "for job/vision/serve (queue team-b), because its pods fit elsewhere"},
		{
			ForReplacements([]facts.Result{{Item: &queue.Item{Gang: f.other}}}),
			"for job/vision/serve (queue team-b), because it runs below its minimum, and there is no capacity for the rest",
		},
		{BelowMinimum(f.Info), "because it has been below its minimum for 1m and cannot be completed"},
		{f.x.Replicas(f.Outcome, "other", true), "capacity is available"},
		{f.x.Replicas(f.Outcome, "w", true), "capacity is on its way"},
		{f.x.Replicas(f.Outcome, "w", false), "WaitingForNodes: it does not fit the free capacity"},
		{resizeText(f.Gang, "w", plan.Granted, message.Text{}), "granted by queue team-a"},
		{keptWarm, "2 of 2 nodes are usable, and kept warm"},
	} {
		checkWording(t, test.got, test.want)
	}
}

func TestReasonsOfTerminations(t *testing.T) {
	f := newFixture()
	f.node.UnusableReason, f.node.DriverError = "advertises no GPUs", "no devices were found"
	makeGPUUnhealthy(f)
	f.x.Snapshot.NodeGroups = []*snapshot.NodeGroup{{
		Name: "g5", ScaleDownAfterIdle: 5 * time.Minute, ProvisionTimeout: 15 * time.Minute,
		Instances: []snapshot.Instance{{ID: "i-1", OrphanOf: "vision/serve-1"}},
	}}
	for cause, want := range map[plan.Cause]string{
		plan.NodeIdle:            "idle for 5m",
		plan.NodeOrphaned:        "launched for vision/serve-1, which no longer exists, and not registered after 5m",
		plan.NodeNotRegistered:   "its node was deleted, or did not register within 15m of the launch",
		plan.NodeUnusable:        "not usable: advertises no GPUs",
		plan.NodeCordoned:        "cordoned and empty, and work waits for its replacement",
		plan.NodeGivesWay:        "empty, and it counts against a scaling limit for which work waits",
		plan.GPUsUnhealthy:       "GPU-0 is unhealthy (XID 79)",
		plan.DriverFailed:        "NVIDIA's driver does not work: no devices were found",
		plan.InstanceInterrupted: "its instance will be interrupted",
	} {
		steps := []plan.Step{plan.TerminateNode{Group: "g5", Instance: "i-1", Node: f.node.Name, Cause: cause}}
		SetReasons(f.x.Snapshot, steps)
		checkWording(t, steps[0].(plan.TerminateNode).Reason, want)
	}
}

func TestReasonOfSuspendingIdleCluster(t *testing.T) {
	f := newFixture()
	f.Ray.IdleTimeout = 4 * time.Minute
	steps := []plan.Step{plan.Suspend{Gang: f.Ref(), Mode: snapshot.SuspendedIdle}}
	SetReasons(f.x.Snapshot, steps)
	checkWording(t, steps[0].(plan.Suspend).Reason, "it has been idle for 8m")
}
