package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

func TestOnlyOneCauseAndTheWarningsAreInSight(t *testing.T) {
	f := newFixture()
	f.addWaitingPod()
	f.Next = &facts.Result{Reason: plan.WaitingForNodes, Holds: true, Progress: &scaling.Progress{Requested: 2}}
	f.LostPods = snapshot.RecentPreemption{Other: f.other.Ref().String(), Pods: 1, At: noon}
	f.Ray.Status = &snapshot.RayStatus{Fresh: true, PendingDemand: "2 GPUs", Obstacle: "its head does not answer"}
	checkWording(t, f.status(), "Running: 1 of 2 pods run, and the minimum is 1. The next pod waits (WaitingForNodes): 0 of 2 nodes are usable. "+
		"capmgr can neither see its demand nor drain its workers: its head does not answer. The next pod starts when the nodes are usable. "+
		"[Ray work is waiting for resources: 2 GPUs. One of its pods was preempted for job/vision/serve at 12:00 UTC.]")
}

func TestDeadlineIsMentionedOnlyIfTheWaitThreatensIt(t *testing.T) {
	nodesIn := func(d time.Duration) facts.Result {
		return facts.Result{Reason: plan.WaitingForNodes, Holds: true, ETA: noon.Add(d)}
	}
	autoscaler := func(timeout time.Duration) facts.Result {
		r := nodesIn(0)
		r.ETA, r.Autoscaler = time.Time{}, &facts.Autoscaler{Wait: scaling.Wait{Deadline: noon.Add(timeout)}}
		return r
	}
	for name, test := range map[string]struct {
		result          facts.Result
		waited, runtime time.Duration
		isMentioned     bool
	}{
		"nodes boot":                 {result: nodesIn(4 * time.Minute)},
		"the autoscaler adds a node": {result: autoscaler(15 * time.Minute)},
		"a slow autoscaler":          {result: autoscaler(time.Hour), isMentioned: true},
		"nodes come late":            {result: nodesIn(time.Hour), isMentioned: true},
		"it has waited for long":     {result: nodesIn(4 * time.Minute), waited: time.Hour, isMentioned: true},
		"a short runtime":            {result: nodesIn(time.Hour), runtime: 30 * time.Minute},
		"a long runtime":             {result: nodesIn(4 * time.Minute), runtime: 118 * time.Minute, isMentioned: true},
		"no end is known":            {result: facts.Result{Reason: plan.NoNodeFits}, isMentioned: true},
	} {
		f := newFixture()
		since := noon.Add(-test.waited)
		f.Result, f.ExpectedRuntime = test.result, test.runtime
		f.Ray.Deadline = snapshot.Deadline{Field: "activeDeadlineSeconds", Since: since, At: since.Add(2 * time.Hour)}
		s := plan.Status{Reason: f.Result.Reason, ETA: f.Result.ETA}
		f.x.addRisks(f.Outcome, f.Info, &s)
		if strings.Contains(s.Message.String(), "activeDeadlineSeconds") != test.isMentioned {
			t.Errorf("%s: the message is %q", name, s.Message)
		}
	}
}
