package explain

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

func makeGPUUnhealthy(f *fixture) {
	f.node.UnhealthyGPUs = []snapshot.UnhealthyGPU{{UUID: "GPU-0", Problem: "XID 79"}}
	f.x.UnhealthyNodes = []*snapshot.Node{f.node}
}

func TestRunningStatus(t *testing.T) {
	for _, test := range []struct {
		change func(*fixture)
		want   string
	}{
		{func(*fixture) {}, "Running: its pod is scheduled."},
		{(*fixture).addRunningPod, "Running: its 2 pods are scheduled."},
		{func(f *fixture) { f.Running = nil }, "Running: it needs no pods."},
		{
			func(f *fixture) {
				f.addWaitingPod()
				f.addWaitingPod()
				f.Next = &facts.Result{Reason: plan.WaitingForNodes, Progress: &scaling.Progress{Requested: 1}}
			},
			"Running: 1 of 3 pods run, and the minimum is 1. The next pod waits (WaitingForNodes): " +
				"its node is not usable yet. The next pod starts when the node is usable.",
		},
		{
			func(f *fixture) {
				f.addWaitingPod()
				f.PlannedPods = 1
			},
			"Running: 1 of 2 pods run, and the minimum is 1. Capacity for the others is reserved until KubeRay creates them.",
		},
		{
			func(f *fixture) { f.AwaitedVolumes = "claim data-1 has no volume" },
			"Running: its pod is scheduled. Some pods are not bound yet: claim data-1 has no volume.",
		},
		{
			func(f *fixture) { f.Ray.IdleTermination.After = 10 * time.Minute },
			"Running: its pod is scheduled. Ray's autoscaler suspends it after 10m without a driver.",
		},
		{
			func(f *fixture) { f.Ray.IdleTermination = snapshot.IdleTermination{After: time.Hour, Deletes: true} },
			"Running: its pod is scheduled. Ray's autoscaler deletes it after 1h without a driver.",
		},
		{
			func(f *fixture) {
				f.Ray.FieldConflictUntil, f.Ray.FieldConflictManager, f.Ray.FieldConflictField = noon, "argocd-controller", "replicas"
			},
			"Running: its pod is scheduled. Another client, argocd-controller, overwrites the field replicas of its worker groups. " +
				"capmgr does not resize them until 12:00 UTC. " +
				`Let only one of the two own the field, as "GitOps" in the capmgr documentation describes.`,
		},
		{
			func(f *fixture) { f.Ray.Status = &snapshot.RayStatus{Obstacle: "no token"} },
			"Running: its pod is scheduled. capmgr can neither see its demand nor drain its workers: no token.",
		},
		{
			func(f *fixture) { f.Running[0].Sharing.Count = 1 },
			"Running: its pod is scheduled. [It uses parts of GPUs, and nothing keeps it from using more of their memory.]",
		},
		{makeGPUUnhealthy, "Running: its pod is scheduled. Its node gpu-1 has an unhealthy GPU: GPU-0 (XID 79)."},
		{
			func(f *fixture) {
				f.addRunningPod()
				makeGPUUnhealthy(f)
			},
			"Running: its 2 pods are scheduled. One of its nodes, gpu-1, has an unhealthy GPU: GPU-0 (XID 79).",
		},
	} {
		f := newFixture()
		test.change(f)
		checkWording(t, f.status(), test.want)
	}
}
