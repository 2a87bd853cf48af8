package choose_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestPreemption covers preemption within a queue, reclaim between queues, and a lowered limit.
func TestPreemption(t *testing.T) {
	const train, inference = 50, 125
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
	}{
		"preemption in a queue at its limit": {
			func(c *decidetest.Cluster) {
				c.AddQueue("default", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddQueue("test", "default", 1, 1)
				c.AddNodes(2, 1)
				c.AddGang("train", "test", train, 1, 1, 0)
				c.AddGang("build", "test", 100, 1, 1)
			},
			[]string{"evict all pods of gang/default/train (queue test) for gang/default/build: train-0"},
		},
		"whole training gang evicted for inference": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(2, 1)
				c.AddGang("train", "team-a", train, 2, 2, 0, 1)
				c.AddGang("serve", "team-a", inference, 1, 1)
			},
			[]string{
				"evict all pods of gang/default/train (queue team-a) for gang/default/serve: train-0, train-1",
			},
		},
		"pod above the minimum evicted before a whole gang": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddGang("small", "team-a", train, 1, 1, 0)
				c.AddGang("wide", "team-a", train, 1, 3, 1, 2, 3)
				c.AddGang("serve", "team-a", inference, 1, 1)
			},
			[]string{"evict 1 pod of gang/default/wide (queue team-a) for gang/default/serve: wide-2"},
		},
		"equal priority in one queue": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				c.AddGang("first", "team-a", train, 1, 1, 0)
				c.AddGang("second", "team-a", train, 1, 1)
			},
			nil,
		},
		"reclaim from a queue above its quota": {
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 2, decidetest.Unlimited)
				c.AddQueue("b", "", 2, decidetest.Unlimited)
				c.AddNodes(4, 1)
				for k := range 4 {
					c.AddGang(fmt.Sprintf("b%d", k), "b", train, 1, 1, k)
				}
				c.AddGang("a0", "a", train, 1, 1)
			},
			[]string{"evict all pods of gang/default/b3 (queue b) for gang/default/a0: b3-0"},
		},
		"no reclaim from a queue within its quota": {
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 2, decidetest.Unlimited)
				c.AddQueue("b", "", 2, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddGang("a0", "a", train, 1, 1, 0)
				c.AddGang("a1", "a", train, 1, 1, 1)
				c.AddGang("b0", "b", train, 1, 1, 2)
				c.AddGang("b1", "b", train, 1, 1, 3)
				c.AddGang("a2", "a", train, 1, 1)
			},
			nil,
		},
		"smallest gang reclaimed for one GPU": {
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 2, decidetest.Unlimited)
				c.AddQueue("b", "", 6, decidetest.Unlimited)
				c.AddNodes(8, 1)
				c.AddGang("big", "b", train, 6, 6, 0, 1, 2, 3, 4, 5)
				c.AddGang("one", "b", train, 1, 1, 6)
				c.AddGang("a0", "a", train, 1, 1, 7)
				c.AddGang("a1", "a", train, 1, 1)
			},
			[]string{"evict all pods of gang/default/one (queue b) for gang/default/a1: one-0"},
		},
		"victim protected by reclaimMinRuntime": {
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 1, decidetest.Unlimited)
				hour := time.Hour
				c.AddQueue("b", "", 0, decidetest.Unlimited).ReclaimMinRuntime = &hour
				c.AddNodes(1, 1)
				c.AddGang("b0", "b", train, 1, 1, 0)
				c.AddGang("a0", "a", train, 1, 1)
			},
			nil,
		},
		"victims evicted for the same gang a minute ago": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				c.AddGang("train", "team-a", train, 1, 1, 0)
				c.AddGang("serve", "team-a", inference, 1, 1).VictimsEvictedAt = decidetest.Noon.Add(-time.Minute)
			},
			nil,
		},
		"older gang of equal priority": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddGang("large", "q", train, 4, 4).Created = decidetest.Noon.Add(-72 * time.Hour)
				for k := range 4 {
					c.AddGang(fmt.Sprintf("single%d", k), "q", train, 1, 1, k).Created = decidetest.Noon.Add(-time.Minute)
				}
			},
			nil,
		},
		"pod relocated to free a whole node": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(2, 2)
				c.AddGang("x", "q", train, 1, 1, 0)
				c.AddGang("y", "q", train, 1, 1, 1)
				pair := c.AddGang("pair", "q", train, 1, 1)
				pair.Members[0].Request.MilliGPU = 2000
			},
			[]string{
				"evict all pods of gang/default/y (queue q) for gang/default/pair, to move them: y-0",
			},
		},
		"pod within its quota not relocated for a queue beyond its own": {
			func(c *decidetest.Cluster) {
				c.AddQueue("owner", "", 2, decidetest.Unlimited)
				c.AddQueue("borrower", "", 0, decidetest.Unlimited)
				c.AddNodes(2, 2)
				c.AddGang("x", "owner", train, 1, 1, 0)
				c.AddGang("y", "owner", train, 1, 1, 1)
				pair := c.AddGang("pair", "borrower", train, 1, 1)
				pair.Members[0].Request.MilliGPU = 2000
			},
			nil,
		},
		"gang for which others are evicted not relocated itself": {
			func(c *decidetest.Cluster) {
				two := snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30, MilliGPU: 2000}
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(3, 2)
				decidetest.SetRequest(c.AddGang("victim", "q", train, 1, 1, 2), 0, "c", two)
				decidetest.SetRequest(c.AddGang("partial", "q", 75, 2, 2, 0), 1, "c", two)
				c.AddGang("serve", "q", inference, 1, 1, 1)
				decidetest.SetRequest(c.AddGang("pair", "q", 75, 1, 1), 0, "c", two)
			},
			[]string{"evict all pods of gang/default/victim (queue q) for gang/default/partial: victim-0"},
		},
		"no free capacity to relocate a pod to": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 2)
				c.AddGang("x", "q", train, 1, 1, 0)
				pair := c.AddGang("pair", "q", train, 1, 1)
				pair.Members[0].Request.MilliGPU = 2000
			},
			nil,
		},
		"queue above a lowered limit": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, 2)
				c.AddNodes(5, 1)
				c.AddGang("wide", "q", train, 1, 3, 0, 1, 2)
				c.AddGang("one", "q", train, 1, 1, 3)
				c.AddGang("serve", "q", inference, 1, 1, 4)
			},
			nil,
		},
		"idle Ray workers evicted before busy ones": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, 4)
				c.AddNodes(4, 1)
				c.AddGang("serve", "q", inference, 2, 2)
				g := c.AddGang("wide", "q", train, 1, 4, 0, 1, 2, 3)
				g.Ray.Status = &snapshot.RayStatus{Fresh: true}
				for k, p := range g.Members {
					p.RayNode = &snapshot.RayNode{}
					if k < 2 {
						p.RayNode.IdleSince = decidetest.Noon.Add(-time.Minute)
					}
				}
			},
			[]string{
				"evict 2 pods of gang/default/wide (queue q) for gang/default/serve: wide-1, wide-0",
			},
		},
		"disruption budget for part of a gang": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(4, 1)
				for _, p := range c.AddGang("older", "q", train, 2, 2, 0, 1).Members {
					p.DisruptionBudget, p.DisruptionsAllowed = "c", 2
				}
				for _, p := range c.AddGang("younger", "q", train, 2, 2, 2, 3).Members {
					p.DisruptionBudget, p.DisruptionsAllowed = "b", 1
				}
				c.AddGang("serve", "q", inference, 2, 2)
			},
			[]string{
				"evict all pods of gang/default/older (queue q) for gang/default/serve: older-0, older-1",
			},
		},
		"preemptionPolicy Never": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				c.AddGang("train", "team-a", train, 1, 1, 0)
				c.AddGang("serve", "team-a", inference, 1, 1).NeverPreempts = true
			},
			nil,
		},
		"non-preemptible gang above the quota": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", 0, decidetest.Unlimited)
				c.AddNodes(1, 1)
				c.AddGang("train", "team-a", train, 1, 1, 0)
				c.AddGang("serve", "team-a", inference, 1, 1)
			},
			nil,
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.Steps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestPreemptionStatus follows the reason of a gang from above the quota to the termination of its victims.
func TestPreemptionStatus(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", 0, decidetest.Unlimited)
	c.AddNodes(1, 1)
	c.AddGang("train", "team-a", 50, 1, 1, 0)
	c.AddGang("serve", "team-a", 125, 1, 1)
	if got := c.Status("serve").Reason; got != plan.NonPreemptibleOverQuota {
		t.Errorf("got %s, want %s", got, plan.NonPreemptibleOverQuota)
	}
	c.Queue("team-a").Quota.MilliGPU = 1000
	if got := c.Status("serve").Reason; got != plan.WaitingForPreemption {
		t.Errorf("while pods are evicted: got %s, want %s", got, plan.WaitingForPreemption)
	}
	for _, p := range c.Nodes[0].Pods {
		p.Terminating = true
	}
	if got := c.Status("serve").Reason; got != plan.WaitingForPreemption {
		t.Errorf("while pods terminate: got %s, want %s", got, plan.WaitingForPreemption)
	}
	if got := c.Steps(); len(got) != 0 {
		t.Errorf("got steps %v while pods terminate, want none", got)
	}
}

// TestCompletedGang: a gang that gets its missing pod is not preempted by a higher priority in the same cycle.
func TestCompletedGang(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(2, 1)
	c.AddGang("high", "q", 75, 1, 1)
	c.AddGang("partial", "q", 50, 2, 2, 0)
	want := []string{"bind gang/default/partial: partial-1 to node-01"}
	if diff := cmp.Diff(want, c.Steps()); diff != "" {
		t.Errorf("unexpected steps (-want +got):\n%s", diff)
	}
}

// TestNoPurchaseOnQuotaOfVictims: a gang of three is evicted for a single pod. The quota of the other two counts as
// free only when the victims terminate, so that no nodes are purchased for work that depends on an eviction.
func TestNoPurchaseOnQuotaOfVictims(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", 3, 3)
	c.AddNodes(3, 1)
	c.AddNodeGroup("g5", "a", 1, 1_006_000)
	c.SetPurchaseLimits("q", nil)
	c.AddGang("train", "q", 50, 3, 3, 0, 1, 2)
	c.AddGang("serve", "q", 125, 1, 1)
	other := c.AddGang("other", "q", 50, 1, 1)
	other.Members[0].Class = "other" // does not fit the existing nodes
	want := []string{
		"evict all pods of gang/default/train (queue q) for gang/default/serve: train-0, train-1, train-2",
	}
	if diff := cmp.Diff(want, c.StepsWith(decidetest.RefuseClass{Pod: "other", Node: "n"})); diff != "" {
		t.Errorf("unexpected steps (-want +got):\n%s", diff)
	}
	for _, n := range c.Nodes {
		for _, p := range n.Pods {
			p.Terminating = true
		}
	}
	want = []string{"create capacity request other-637a9f4e for gang/default/other: 1 x g5 ($1.006/h)"}
	if diff := cmp.Diff(want, c.StepsWith(decidetest.RefuseClass{Pod: "other", Node: "n"})[:1]); diff != "" {
		t.Errorf("unexpected steps while the victims terminate (-want +got):\n%s", diff)
	}
}

// TestNoPurchaseWhileVictimsTerminate: a gang of two is evicted for a single pod. Another pending pod waits for the
// second GPU instead of a new node.
func TestNoPurchaseWhileVictimsTerminate(t *testing.T) {
	c := decidetest.New(t)
	for _, q := range []string{"a", "b", "c"} {
		c.AddQueue(q, "", decidetest.Unlimited, decidetest.Unlimited)
	}
	c.AddQueue("v", "", 0, decidetest.Unlimited).Weight = snapshot.Resources{} // everything in the queue can be reclaimed
	c.AddNodes(2, 1)
	c.AddGang("victim", "v", 50, 2, 2, 0, 1)
	c.AddGang("early", "a", 50, 1, 1).NeverPreempts = true
	c.AddGang("serve", "b", 50, 1, 1)
	c.AddGang("late", "c", 50, 1, 1).NeverPreempts = true
	want := []string{
		"evict all pods of gang/default/victim (queue v) for gang/default/serve: victim-0, victim-1",
	}
	if diff := cmp.Diff(want, c.Steps()); diff != "" {
		t.Errorf("unexpected steps (-want +got):\n%s", diff)
	}
	if got := c.Status("late").Reason; got != plan.WaitingForPreemption {
		t.Errorf("got %s, want %s", got, plan.WaitingForPreemption)
	}
}
