package state_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestLaunchBackoff(t *testing.T) {
	const (
		insufficient = v1alpha1.ReasonInsufficientCapacity
		quota        = v1alpha1.ReasonQuotaExceeded
		rejected     = v1alpha1.ReasonProviderRefused
	)
	type backoffs = map[string]time.Duration // The key is the node group, and the durations count from noon.
	cases := map[string]struct {
		change func(*state.Cache)
		want   backoffs
	}{
		"insufficient capacity": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(time.Minute),
					withLaunchFailure("g5-a", insufficient, noon)))
			},
			backoffs{"g5-a": 3 * time.Minute, "g5-a2": 3 * time.Minute},
		},
		"back-off over": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(4*time.Minute),
					withLaunchFailure("g5-a", insufficient, ago(3*time.Minute))))
			},
			backoffs{},
		},
		"second failure": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(5*time.Minute),
					withLaunchFailure("g5-a", insufficient, ago(5*time.Minute))))
				c.AssumeRequest(request("y", "g5-a2", 2, ago(time.Minute),
					withLaunchFailure("g5-a2", insufficient, noon)))
			},
			backoffs{"g5-a": 3 * time.Minute, "g5-a2": 3 * time.Minute},
		},
		"concurrent failures": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(time.Minute),
					withLaunchFailure("g5-a", insufficient, ago(time.Second))))
				c.AssumeRequest(request("y", "g5-a", 2, ago(time.Minute),
					withLaunchFailure("g5-a", insufficient, noon)))
			},
			backoffs{"g5-a": 3 * time.Minute, "g5-a2": 3 * time.Minute},
		},
		"later launch succeeds": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(2*time.Minute),
					withLaunchFailure("g5-a", insufficient, ago(2*time.Minute))))
				c.AssumeRequest(request("y", "g5-a2", 1, ago(time.Minute),
					withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(time.Second))))
			},
			backoffs{},
		},
		"quota exceeded": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(time.Minute), withLaunchFailure("g5-a", quota, noon)))
			},
			backoffs{"g5-a": 3 * time.Minute, "g5-a2": 3 * time.Minute, "g5-b": 3 * time.Minute},
		},
		"quota of another size": {
			func(c *state.Cache) {
				r := request("x", "g5-a", 2, ago(time.Minute), withLaunchFailure("g5-a", quota, noon))
				r.Status.Nodes[0].LaunchFailure.InstanceType = "g5.48xlarge"
				c.AssumeRequest(r)
			},
			backoffs{},
		},
		"maximum size of the Auto Scaling group": {
			func(c *state.Cache) {
				r := request("x", "g5-a", 2, ago(time.Minute), withLaunchFailure("g5-a", insufficient, noon))
				r.Status.Nodes[0].LaunchFailure.InstanceType = "" // no market
				c.AssumeRequest(r)
			},
			backoffs{"g5-a": 3 * time.Minute},
		},
		"invalid launch template": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(time.Minute), withLaunchFailure("g5-a", rejected, noon)))
			},
			backoffs{"g5-a": 15 * time.Minute},
		},
		"node lost": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 2, ago(time.Minute), withInstances("g5-a", "i-1", "i-2"),
					withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(30*time.Second)),
					withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonNodeLost, noon)))
			},
			backoffs{},
		},
		"request deleted": {
			func(c *state.Cache) {
				r := request("x", "g5-a", 2, ago(time.Minute), withLaunchFailure("g5-a", insufficient, noon))
				c.AssumeRequest(r)
				c.CapacityRequests().OnDelete(r)
			},
			backoffs{"g5-a": 3 * time.Minute, "g5-a2": 3 * time.Minute},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			tc.change(c)
			got := backoffs{}
			c.Advance(noon)
			for _, g := range c.Snapshot().NodeGroups {
				if b := scaling.BackoffOf(g, noon); b.Active() {
					got[g.Name] = b.Until.Sub(noon)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestLaunchBackoffDoesNotGrow(t *testing.T) {
	c := newCache()
	at := ago(2 * time.Hour)
	var b scaling.Backoff
	var backoff time.Duration
	for k := range 8 {
		c.AssumeRequest(request(string(rune('a'+k)), "g5-a", 1, at,
			withLaunchFailure("g5-a", v1alpha1.ReasonInsufficientCapacity, at)))
		c.Advance(at)
		b = scaling.BackoffOf(c.Snapshot().NodeGroup("g5-a"), at)
		backoff, at = b.Until.Sub(at), b.Until.Add(time.Second)
	}
	if backoff != 3*time.Minute {
		t.Errorf("after 8 failures in a row: got a back-off of %s, want 3m", backoff)
	}
	if b.Cause != snapshot.InsufficientCapacity || b.Count != 8 {
		t.Errorf("got %d failures with the cause %s, want 8 with %s", b.Count, b.Cause, snapshot.InsufficientCapacity)
	}
}
