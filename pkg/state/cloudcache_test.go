package state_test

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestInvalidNodeGroup(t *testing.T) {
	c := newCache()
	c.SetGroups([]cloud.NodeGroup{{Name: "g5-a", Err: cloud.ErrRejected}})
	c.Advance(noon)
	if g := c.Snapshot().NodeGroup("g5-a"); g.ObservationError == "" || g.Template != nil {
		t.Errorf("got observation error %q and template %v, want an error and no template",
			g.ObservationError, g.Template)
	}
}

func TestOrphanedInstances(t *testing.T) {
	cases := map[string]struct {
		tag    string
		change func(*state.Cache)
		want   string
	}{
		"request deleted": {"ml/x", func(*state.Cache) {}, "ml/x"},
		"request open":    {"ml/x", func(c *state.Cache) { c.AssumeRequest(request("x", "g5-a", 1, noon)) }, ""},
		"request released": {"ml/x", func(c *state.Cache) {
			c.AssumeRequest(request("x", "g5-a", 1, ago(time.Minute),
				withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonPartialFill, noon),
				withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonNodesReturned, noon)))
		}, "ml/x"},
		"instance without tag": {"", func(*state.Cache) {}, ""},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-1", tc.tag))})
			tc.change(c)
			c.Advance(noon)
			if got := c.Snapshot().NodeGroup("g5-a").Instances[0].OrphanOf; got != tc.want {
				t.Errorf("got orphan of %q, want %q", got, tc.want)
			}
		})
	}
}

// The instances of a closed purchase are counted even before the cloud lists them. However, an instance that was listed
// and has disappeared must count as terminated, or a gang would wait for it.
func TestUnlistedInstances(t *testing.T) {
	c := newCache()
	c.AssumeRequest(request("x", "g5-a", 1, ago(30*time.Second), withInstances("g5-a", "i-1"),
		withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(30*time.Second)),
		withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, ago(20*time.Second))))
	expect := func(when string, want int) {
		t.Helper()
		c.Advance(noon)
		if got := len(c.Snapshot().NodeGroup("g5-a").Instances); got != want {
			t.Errorf("%s: got %d instances, want %d", when, got, want)
		}
	}
	expect("launched half a minute ago", 1)
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-1", ""))})
	expect("listed", 1)
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a")})
	expect("terminated", 0)
}

func TestUnlistedInstancesAfterLoss(t *testing.T) {
	c := newCache()
	c.AssumeRequest(request("x", "g5-a", 2, ago(30*time.Second), withInstances("g5-a", "i-1", "i-2"),
		withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(30*time.Second)),
		withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonNodeLost, ago(20*time.Second)),
		withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonNodeLost, ago(20*time.Second))))
	c.Advance(noon)
	if got := len(c.Snapshot().NodeGroup("g5-a").Instances); got != 2 {
		t.Errorf("got %d instances, want 2", got)
	}
}

// The instances of a partial launch cost money until they are terminated, even while their replacements are being
// bought.
func TestInstancesOfPartialLaunch(t *testing.T) {
	c := newCache()
	r := request("x", "g5-a", 2, ago(30*time.Second), withInstances("g5-a", "i-1"),
		withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonPartialFill, ago(time.Second)))
	c.AssumeRequest(r)
	for _, listed := range []bool{false, true} {
		if listed {
			c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a", instance("i-1", ""))})
		}
		c.Advance(noon)
		got := c.Snapshot().NodeGroup("g5-a").Instances
		if len(got) != 1 || got[0].State != snapshot.InstanceReleasing || !got[0].IsGoing() {
			t.Errorf("listed %t: got instances %+v, want one that is Releasing", listed, got)
		}
	}
	withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonNodesReturned, noon)(r)
	c.SetGroups([]cloud.NodeGroup{group("g5-a", "us-east-1a")})
	c.Advance(noon)
	if got := c.Snapshot().NodeGroup("g5-a").Instances; len(got) != 0 {
		t.Errorf("terminated: got instances %+v, want none", got)
	}
}

func TestDiscountAppliesOnlyToListPrices(t *testing.T) {
	for configured, want := range map[*v1alpha1.Dollars]snapshot.Dollars{nil: 1_500_000, new(3 * v1alpha1.Dollar): 3_000_000} {
		config := newConfig()
		config.Pricing.DiscountFactor, config.NodeGroups[0].HourlyPrice = new(0.75), configured
		listed := group(config.NodeGroups[0].Name, "us-east-1a")
		listed.PricePerHour = 2
		c := state.New(config)
		c.SetGroups([]cloud.NodeGroup{listed})
		c.Advance(noon)
		if got := c.Snapshot().NodeGroup(listed.Name).Price; got != want {
			t.Errorf("got the price %s, want %s", got, want)
		}
	}
}
