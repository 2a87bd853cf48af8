package state_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

func TestRecentPurchases(t *testing.T) {
	cases := map[string]struct {
		change func(*state.Cache)
		want   []snapshot.RecentPurchase
	}{
		"launch in progress": {
			func(c *state.Cache) { c.AssumeRequest(request("x", "g5-a", 3, ago(time.Minute))) },
			[]snapshot.RecentPurchase{
				{At: noon, Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"launch in progress for hours": {
			func(c *state.Cache) { c.AssumeRequest(request("x", "g5-a", 3, ago(2*time.Hour))) },
			[]snapshot.RecentPurchase{
				{At: ago(time.Hour - time.Second), Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"slow launch": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 3, ago(61*time.Minute),
					withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(50*time.Minute))))
			},
			[]snapshot.RecentPurchase{
				{At: ago(50*time.Minute - time.Second), Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"more than an hour ago": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 3, ago(61*time.Minute),
					withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(61*time.Minute))))
			},
			nil,
		},
		"insufficient capacity": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 3, ago(time.Minute),
					withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonInsufficientCapacity, noon)))
			},
			nil,
		},
		"partial launch": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 3, ago(time.Minute), withInstances("g5-a", "i-1", "i-2"),
					withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonPartialFill, ago(30*time.Second))))
			},
			[]snapshot.RecentPurchase{
				{At: ago(29 * time.Second), Nodes: 2, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"node did not fit (incident never-fits)": {
			func(c *state.Cache) {
				c.AssumeRequest(request("x", "g5-a", 3, ago(31*time.Minute), withInstances("g5-a", "i-1", "i-2", "i-3"),
					withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, ago(30*time.Minute)),
					withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonNodeDidNotFit, ago(20*time.Minute))))
			},
			[]snapshot.RecentPurchase{
				{At: ago(30*time.Minute - time.Second), Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"ready nodes were lost, and the next leader's launch failed": {
			func(c *state.Cache) {
				r := request("x", "g5-a", 3, ago(10*time.Minute),
					withCondition(v1alpha1.ConditionFailed, v1alpha1.ReasonInsufficientCapacity, ago(30*time.Second)))
				r.Status.ReadyNodes = 3
				c.AssumeRequest(r)
			},
			[]snapshot.RecentPurchase{
				{At: ago(29 * time.Second), Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"request deleted": {
			func(c *state.Cache) {
				r := request("x", "g5-a", 3, ago(time.Minute))
				c.AssumeRequest(r)
				c.CapacityRequests().OnDelete(r)
			},
			[]snapshot.RecentPurchase{
				{At: noon, Nodes: 3, Queue: "team-a", Gang: "raycluster/ml/train"},
			},
		},
		"request deleted before a restart": {
			func(c *state.Cache) {
				c.SetGroups([]cloud.NodeGroup{
					group("g5-a", "us-east-1a", instance("i-1", "ml/deleted"), instance("i-2", "")),
				})
			},
			[]snapshot.RecentPurchase{{At: ago(time.Minute), Nodes: 1}},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			tc.change(c)
			c.Advance(noon)
			if diff := cmp.Diff(tc.want, c.Snapshot().RecentPurchases); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// The cloud may list an instance before the status of its request names it. The instance must be counted only once, and
// for the right gang.
func TestRequestedInstances(t *testing.T) {
	cases := map[string]struct {
		request *v1alpha1.CapacityRequest
		cloud   cloud.NodeGroup
		want    []string
	}{
		"not launched": {request("r", "g5-a", 2, noon),
			group("g5-a", "us-east-1a", instance("i-9", "ml/other"), instance("i-8", "")), nil},
		"listed": {request("r", "g5-a", 2, noon),
			group("g5-a", "us-east-1a", instance("i-2", "ml/r"), instance("i-1", "ml/r")), []string{"i-1", "i-2"}},
		"in the status": {request("r", "g5-a", 2, noon, withInstances("g5-a", "i-1")),
			group("g5-a", "us-east-1a"), []string{"i-1"}},
		"listed and in the status": {request("r", "g5-a", 2, noon, withInstances("g5-a", "i-1")),
			group("g5-a", "us-east-1a", instance("i-1", "ml/r"), instance("i-2", "ml/r")), []string{"i-1", "i-2"}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			c.CapacityRequests().OnAdd(tc.request, true)
			c.SetGroups([]cloud.NodeGroup{tc.cloud})
			c.Advance(noon)
			s := c.Snapshot()
			if len(s.CapacityRequests) != 1 {
				t.Fatalf("got %d requests, want 1", len(s.CapacityRequests))
			}
			if diff := cmp.Diff(tc.want, s.CapacityRequests[0].Nodes[0].Instances); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestClosedRequestsAreLeftOut(t *testing.T) {
	c := newCache()
	for _, r := range []*v1alpha1.CapacityRequest{
		request("failed", "g5-a", 1, noon, withCondition(v1alpha1.ConditionFailed, "x", noon)),
		request("released", "g5-a", 1, noon, withCondition(v1alpha1.ConditionReady, "x", noon),
			withCondition(v1alpha1.ConditionReleased, "x", noon)),
		request("ready", "g5-a", 1, noon, withCondition(v1alpha1.ConditionReady, "x", noon)),
	} {
		c.CapacityRequests().OnAdd(r, true)
	}
	var got []string
	c.Advance(noon)
	for _, b := range c.Snapshot().CapacityRequests {
		got = append(got, b.Request)
	}
	if diff := cmp.Diff([]string{"ready"}, got); diff != "" {
		t.Errorf("open requests (-want +got):\n%s", diff)
	}
}

func TestExpiredRequests(t *testing.T) {
	attempt := func(n int32) func(*v1alpha1.CapacityRequest) {
		return func(r *v1alpha1.CapacityRequest) { r.Spec.Attempt = n }
	}
	released := func(age time.Duration) func(*v1alpha1.CapacityRequest) {
		return withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, ago(age))
	}
	cases := map[string]struct {
		change []func(*v1alpha1.CapacityRequest)
		want   bool
	}{
		"released long ago":         {[]func(*v1alpha1.CapacityRequest){attempt(1), released(3 * time.Hour)}, true},
		"latest attempt":            {[]func(*v1alpha1.CapacityRequest){attempt(3), released(3 * time.Hour)}, false},
		"within maxNewNodesPerHour": {[]func(*v1alpha1.CapacityRequest){attempt(1), released(time.Hour)}, false},
		"open":                      {[]func(*v1alpha1.CapacityRequest){attempt(1)}, false},
		"instances not terminated": {
			[]func(*v1alpha1.CapacityRequest){
				attempt(1), withLaunchFailure("g5-a", v1alpha1.ReasonPartialFill, ago(24*time.Hour)),
			}, false,
		},
		"failed hours ago": {
			[]func(*v1alpha1.CapacityRequest){
				attempt(1), withLaunchFailure("g5-a", v1alpha1.ReasonInsufficientCapacity, ago(3*time.Hour)),
				released(3 * time.Hour),
			}, false,
		},
		"failed a day ago": {
			[]func(*v1alpha1.CapacityRequest){
				attempt(1), withLaunchFailure("g5-a", v1alpha1.ReasonInsufficientCapacity, ago(24*time.Hour)),
				released(24 * time.Hour),
			}, true,
		},
		"request of another gang": {
			[]func(*v1alpha1.CapacityRequest){
				attempt(1), released(3 * time.Hour), func(r *v1alpha1.CapacityRequest) { r.Spec.Gang.UID = "other" },
			}, false,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			c.AssumeRequest(request("latest", "g5-a", 1, noon, attempt(2)))
			c.AssumeRequest(request("x", "g5-a", 1, ago(30*time.Hour), tc.change...))
			if got := c.ExpiredRequests(noon); len(got) == 1 != tc.want {
				t.Errorf("got %d expired requests, want expired %t", len(got), tc.want)
			}
		})
	}
}

// A RayService scales up every hour for a month. Only the requests that still matter must be kept.
func TestRequestsOfLongRunningGang(t *testing.T) {
	c := newCache()
	most := 0
	requests := map[string]bool{}
	for hour := range 30 * 24 {
		now := noon.Add(time.Duration(hour) * time.Hour)
		r := request(fmt.Sprint("r", hour), "g5-a", 1, now,
			withCondition(v1alpha1.ConditionProvisioned, v1alpha1.ReasonLaunched, now),
			withCondition(v1alpha1.ConditionReleased, v1alpha1.ReasonGangPlaced, now))
		r.Spec.Attempt = int32(hour + 1) //nolint:gosec // small
		c.AssumeRequest(r)
		requests[r.Name] = true
		for _, expired := range c.ExpiredRequests(now) {
			c.CapacityRequests().OnDelete(expired)
			delete(requests, expired.Name)
		}
		most = max(most, len(requests))
	}
	if most > 5 {
		t.Errorf("up to %d requests exist, want at most 5", most)
	}
}
