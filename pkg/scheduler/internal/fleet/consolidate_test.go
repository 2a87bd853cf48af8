package fleet_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestConsolidation: the pods of an expensive node are evicted if they fit other nodes, so that it can be terminated.
func TestConsolidation(t *testing.T) {
	const train, build, dollar = 50, 100, 1_000_000
	evicted := []string{"evict 1 pod of gang/default/wide (queue q) because of node-00, to move them: wide-1"}
	cases := map[string]struct {
		change func(*decidetest.Cluster)
		want   []string
	}{
		"pod above the minimum":         {func(*decidetest.Cluster) {}, evicted},
		"another GPU model":             {func(c *decidetest.Cluster) { c.NodeGroups[0].GPUModel = "L4" }, evicted},
		"node below the minimum price":  {func(c *decidetest.Cluster) { c.Scheduling.MinConsolidationPrice = 5 * dollar }, nil},
		"consolidation disabled":        {func(c *decidetest.Cluster) { c.Scheduling.MinConsolidationPrice = 0 }, nil},
		"gang at its minimum":           {func(c *decidetest.Cluster) { c.Gangs[0].Groups[0].Min = 2 }, nil},
		"no free capacity elsewhere":    {func(c *decidetest.Cluster) { c.AddGang("more", "q", train, 1, 1, 1) }, nil},
		"free capacity in another zone": {func(c *decidetest.Cluster) { c.Nodes[1].Zone = "b" }, nil},
		"pod that blocks node removal": {func(c *decidetest.Cluster) {
			c.Gangs[0].Members[1].BlocksNodeRemoval = "it is not replicated"
		}, nil},
		"node that blocks its removal": {func(c *decidetest.Cluster) { c.Nodes[0].RemovalBlocked = "an annotation" }, nil},
		"pod that started recently": {func(c *decidetest.Cluster) {
			c.Gangs[0].Members[1].Started = decidetest.Noon.Add(-9 * time.Minute)
		}, nil},
		"node group at its minimum": {func(c *decidetest.Cluster) { c.NodeGroups[1].Min = 1 }, nil},
		"pending gang":              {func(c *decidetest.Cluster) { c.AddGang("large", "q", train, 5, 5) }, nil},
		"pending gang above the limit of its queue": {func(c *decidetest.Cluster) {
			c.AddQueue("r", "", 0, 0)
			c.AddGang("large", "r", train, 1, 1)
		}, evicted},
		"booting nodes": {func(c *decidetest.Cluster) { c.LaunchOnlyNodeFor(c.AddGang("late", "q", train, 5, 5)) }, nil},
		"non-preemptible gang": {func(c *decidetest.Cluster) {
			c.Gangs[0].Groups[0].Min, c.Gangs[0].Priority, c.Gangs[0].NonPreemptible = 1, build, true
		}, nil},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddIdleNodes(c.AddNodeGroup("expensive", "a", 4, 4*dollar), 1, time.Hour)
			c.AddIdleNodes(c.AddNodeGroup("cheap", "a", 2, dollar), 1, time.Hour)
			c.Scheduling.MinConsolidationPrice = 2 * dollar
			g := c.AddGang("wide", "q", train, 1, 2, 1, 0)
			for k := range g.Members {
				c.Nodes[k].IdleSince, g.Members[k].Ready = time.Time{}, true
			}
			test.change(c)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestConsolidationOfSinglePods: a single pod is evicted for consolidation, the head of a RayCluster is not.
func TestConsolidationOfSinglePods(t *testing.T) {
	const train, dollar = 50, 1_000_000
	for name, head := range map[string]bool{"pod": false, "head": true} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddIdleNodes(c.AddNodeGroup("expensive", "a", 4, 4*dollar), 2, time.Hour)
			c.Scheduling.MinConsolidationPrice = dollar
			for k, name := range []string{"one", "two"} {
				g := c.AddGang(name, "q", train, 1, 1, k)
				c.Nodes[k].IdleSince, g.Members[0].Ready = time.Time{}, true
				if head {
					g.Ray.Cluster = snapshot.ObjectRef{UID: name}
				}
			}
			want := []string{"evict all pods of gang/default/one (queue q) because of node-00, to move them: one-0"}
			if head {
				want = nil
			}
			if diff := cmp.Diff(want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}
