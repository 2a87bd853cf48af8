package scheduler_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestBindBackoff: after a rejected bind, neither the minimum of a gang nor further replicas are bound until the
// back-off ends.
func TestBindBackoff(t *testing.T) {
	for _, running := range [][]int{nil, {0}} {
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		c.addNodes(2, 1)
		g := c.addGang("train", "q", 50, 1, 2, running...)
		g.StartBackoffUntil = noon.Add(time.Minute)
		if steps := c.shortSteps(); len(steps) > 0 {
			t.Errorf("with %d running pods, got %v, want no bind", len(running), steps)
		}
		g.StartBackoffUntil = noon
		if steps := c.shortSteps(); len(steps) == 0 {
			t.Errorf("with %d running pods, nothing is bound after the back-off", len(running))
		}
	}
}

// A gang whose last bind failed would lose its bound pods if other work took the place of the missing one during the back-off.
func TestPartlyBoundGangKeepsItsPlaceDuringBackoff(t *testing.T) {
	for _, running := range [][]int{nil, {0}} {
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		c.addNodes(2, 1)
		c.addGang("train", "q", 50, 2, 2, running...).StartBackoffUntil = noon.Add(time.Minute)
		c.addGang("other", "q", 50, 1, 1)
		if got := c.status("train").Reason; got != plan.BackingOff && got != plan.BindRejected {
			t.Errorf("with %d bound pods, train is %s, want it to back off", len(running), got)
		}
		if got, want := c.status("other").Reason == plan.Running, running == nil; got != want {
			t.Errorf("with %d bound pods of train, other starts: %t, want %t", len(running), got, want)
		}
	}
}

// TestStartFailure: the status has the words of the component that refused the start.
func TestStartFailure(t *testing.T) {
	for action, want := range map[snapshot.StartAction]plan.Reason{
		snapshot.BindPod:     plan.BindRejected,
		snapshot.ResumeOwner: plan.BackingOff,
	} {
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		c.addNodes(1, 1)
		g := c.addGang("train", "q", 50, 1, 1)
		g.StartBackoffUntil = noon.Add(time.Minute)
		g.StartFailure = snapshot.StartFailure{Action: action, Message: "denied"}
		if got := c.status("train"); got.Reason != want || !strings.Contains(got.Message.String(), "denied") {
			t.Errorf("got %q, want %s with the refusal", got.Sentence(), want)
		}
	}
}

// KubeRay creates the second cluster of a RayService with the annotations of the service, which include its status.
func TestNewClusterOfServiceHasTimeToCreatePods(t *testing.T) {
	for age, provisional := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		c := newTestCluster(t)
		c.addQueue("q", "", unlimited, unlimited)
		g := c.addGang("serve", "q", 50, 1, 1)
		g.Members, g.Created, g.RootOwner.Kind = nil, noon.Add(-age), "RayService"
		g.LastStatus = plan.Status{Reason: plan.Running}.Text()
		if got := c.status("serve"); got.Reason != plan.GangIncomplete || got.Provisional != provisional {
			t.Errorf("after %s, got %s and provisional %t, want GangIncomplete and %t", age, got.Reason, got.Provisional, provisional)
		}
	}
}
