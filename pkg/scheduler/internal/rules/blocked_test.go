package rules_test

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestBindBackoff: after a rejected bind, neither the minimum of a gang nor further replicas are bound until the
// back-off ends.
func TestBindBackoff(t *testing.T) {
	for _, running := range [][]int{nil, {0}} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(2, 1)
		g := c.AddGang("train", "q", 50, 1, 2, running...)
		g.StartBackoffUntil = decidetest.Noon.Add(time.Minute)
		if steps := c.ShortSteps(); len(steps) > 0 {
			t.Errorf("with %d running pods, got %v, want no bind", len(running), steps)
		}
		g.StartBackoffUntil = decidetest.Noon
		if steps := c.ShortSteps(); len(steps) == 0 {
			t.Errorf("with %d running pods, nothing is bound after the back-off", len(running))
		}
	}
}

// A gang whose last bind failed would lose its bound pods if other work took the place of the missing one during the back-off.
func TestPartlyBoundGangKeepsItsPlaceDuringBackoff(t *testing.T) {
	for _, running := range [][]int{nil, {0}} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(2, 1)
		c.AddGang("train", "q", 50, 2, 2, running...).StartBackoffUntil = decidetest.Noon.Add(time.Minute)
		c.AddGang("other", "q", 50, 1, 1)
		if got := c.Status("train").Reason; got != plan.BackingOff && got != plan.BindRejected {
			t.Errorf("with %d bound pods, train is %s, want it to back off", len(running), got)
		}
		if got, want := c.Status("other").Reason == plan.Running, running == nil; got != want {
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
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(1, 1)
		g := c.AddGang("train", "q", 50, 1, 1)
		g.StartBackoffUntil = decidetest.Noon.Add(time.Minute)
		g.StartFailure = snapshot.StartFailure{Action: action, Message: "denied"}
		if got := c.Status("train"); got.Reason != want || !strings.Contains(got.Message.String(), "denied") {
			t.Errorf("got %q, want %s with the refusal", got.Sentence(), want)
		}
	}
}

// KubeRay creates the second cluster of a RayService with the annotations of the service, which include its status.
func TestNewClusterOfServiceHasTimeToCreatePods(t *testing.T) {
	for age, provisional := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		g := c.AddGang("serve", "q", 50, 1, 1)
		g.Members, g.Created, g.RootOwner.Kind = nil, decidetest.Noon.Add(-age), "RayService"
		g.LastStatus = plan.Status{Reason: plan.Running}.Text()
		if got := c.Status("serve"); got.Reason != plan.GangIncomplete || got.Provisional != provisional {
			t.Errorf("after %s, got %s and provisional %t, want GangIncomplete and %t", age, got.Reason, got.Provisional, provisional)
		}
	}
}
