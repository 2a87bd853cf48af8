package write_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// withAutoscaler hands the replicas of a RayCluster to Ray's autoscaler, whose program has a use for some number of them.
func withAutoscaler(g *snapshot.Gang, demand int) *snapshot.Gang {
	w := g.Groups[0].Workers
	g.Ray.ReplicasOwner, w.MaxReplicas, w.RayDemand = snapshot.ReplicasOwnerRay, w.Replicas, &demand
	return g
}

// upgradeTo adds the cluster that serves the requests of a RayService on the first node, and makes g its successor.
func upgradeTo(c *decidetest.Cluster, g *snapshot.Gang) {
	old := c.AddRayCluster("old", "q", 125, 1, 1, 1, 0)
	old.RootOwner, old.Ray.ServesTraffic = snapshot.ObjectRef{Kind: "RayService", UID: "s"}, true
	g.RootOwner, g.Ray.Surge = old.RootOwner, true
}

// Each case has a RayCluster named rc.
func TestStatusOfRayClusters(t *testing.T) {
	const xlarge = 1_006_000
	for name, test := range map[string]struct {
		setup        func(*decidetest.Cluster)
		want, absent []string
	}{
		"opportunistic workers that find no capacity": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				g := c.AddRayCluster("rc", "q", 50, 1, 1, 1, 0)
				g.Ray.Opportunistic, g.Groups[0].Workers.RayDemand = true, new(3)
			},
			want: []string{"3 replicas", "1 GPU", "raise replicas"},
		},
		"opportunistic workers for which no use is known": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				c.AddRayCluster("rc", "q", 50, 1, 1, 1, 0).Ray.Opportunistic = true
			},
			absent: []string{"replicas"},
		},
		"a limit on nodes of which none exist": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				c.AddNodeGroup("g5", "a", 1, xlarge).Max = 2
				c.SetPurchaseLimits("q", nil)
				withAutoscaler(c.AddRayCluster("rc", "q", 50, 1, 1, 1, 0), 4)
			},
			want: []string{"4 replicas", "g5 may have at most 2 nodes"}, absent: []string{"has 2"},
		},
		"a limit of the queue that is not used up yet": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(4, 1)
				c.Queue("q").Limit.MilliGPU = 3000
				withAutoscaler(c.AddRayCluster("rc", "q", 50, 1, 1, 1, 0), 4)
			},
			want: []string{"limited to 3 GPUs"}, absent: []string{"3 of 3"},
		},
		"a worker of Ray's autoscaler that is drained for another gang": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				g := withAutoscaler(c.AddRayCluster("rc", "q", 50, 1, 2, 2, 0, 1), 2)
				g.Members[1].Terminating, g.Members[1].EvictionRequested = true, true
				g.LostPods = snapshot.RecentPreemption{Other: "gang/default/urgent", Pods: 1, At: decidetest.Noon}
				c.AddGang("urgent", "q", 75, 1, 1).VictimsEvictedAt = decidetest.Noon.Add(-time.Second)
			},
			want: []string{"default/urgent"},
		},
		"an upgrade at the limit of the queue": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(3, 1)
				c.Queue("q").Limit.MilliGPU = 2000
				upgradeTo(c, c.AddRayCluster("rc", "q", 50, 2, 2, 2))
			},
			want: []string{"waits for itself", "default/old", "gpu.limit", "3 GPUs"}, absent: []string{"other work"},
		},
		"an upgrade with Ray's autoscaler at the limit of the queue": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(3, 1)
				c.Queue("q").Limit.MilliGPU = 2000
				g := withAutoscaler(c.AddRayCluster("rc", "q", 50, 1, 1, 1, 1), 2)
				g.Ray.Status = &snapshot.RayStatus{Fresh: true, HasPendingDemand: true}
				upgradeTo(c, g)
			},
			want: []string{"waits for itself", "default/old", "gpu.limit", "3 GPUs"},
		},
		"an upgrade that fits when other work ends": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(3, 1)
				c.Queue("q").Limit.MilliGPU = 2000
				c.AddGang("other", "q", 50, 1, 1, 1)
				upgradeTo(c, c.AddRayCluster("rc", "q", 50, 1, 1, 1))
			},
			want: []string{"other work"}, absent: []string{"waits for itself"},
		},
		"an upgrade without a free node": {
			setup: func(c *decidetest.Cluster) {
				c.AddNodes(2, 1)
				upgradeTo(c, c.AddRayCluster("rc", "q", 50, 2, 2, 2))
			},
			want: []string{"until the upgrade is complete"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			test.setup(c)
			status := c.Status("rc")
			got := status.Paragraph().String() + " " + status.Background.String()
			t.Log(got)
			for _, fragment := range slices.Concat(test.want, test.absent) {
				if want := slices.Contains(test.want, fragment); strings.Contains(got, fragment) != want {
					t.Errorf("the status contains %q: got %t, want %t", fragment, !want, want)
				}
			}
		})
	}
}

// Ray's autoscaler creates no pod beyond maxReplicas, so maxReplicas has to allow the workers that would preempt others.
func TestRayAutoscalerMayPreempt(t *testing.T) {
	for name, test := range map[string]struct {
		priority     int32
		limit        int64
		demand, want int
	}{
		"when all nodes are used":    {125, decidetest.Unlimited, 2, 2},
		"at the limit of the queue":  {125, 3, 3, 3},
		"not without demand":         {125, decidetest.Unlimited, 1, 1},
		"not work of equal priority": {50, decidetest.Unlimited, 2, 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, test.limit)
			c.AddNodes(3, 1)
			withAutoscaler(c.AddRayCluster("rc", "q", test.priority, 1, 1, 1, 0), test.demand)
			c.AddGang("training", "q", 50, 1, 2, 1, 2)
			got := 1
			for _, step := range c.Decide().Steps {
				s, ok := step.(plan.SetMaxReplicas)
				if !ok {
					t.Fatalf("before the pods exist: %s", step)
				}
				got = s.To
			}
			if got != test.want {
				t.Errorf("got maxReplicas %d, want %d", got, test.want)
			}
		})
	}
}
