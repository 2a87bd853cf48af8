package scheduler_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestConsolidation: the pods of an expensive node are evicted if they fit other nodes, so that it can be terminated.
func TestConsolidation(t *testing.T) {
	const train, build, dollar = 50, 100, 1_000_000
	evicted := []string{"evict 1 pod of gang/default/wide (queue q) because of node-00, to move them: wide-1"}
	cases := map[string]struct {
		change func(*testCluster)
		want   []string
	}{
		"pod above the minimum":         {func(*testCluster) {}, evicted},
		"another GPU model":             {func(c *testCluster) { c.NodeGroups[0].GPUModel = "L4" }, evicted},
		"node below the minimum price":  {func(c *testCluster) { c.Scheduling.MinConsolidationPrice = 5 * dollar }, nil},
		"consolidation disabled":        {func(c *testCluster) { c.Scheduling.MinConsolidationPrice = 0 }, nil},
		"gang at its minimum":           {func(c *testCluster) { c.Gangs[0].Groups[0].Min = 2 }, nil},
		"no free capacity elsewhere":    {func(c *testCluster) { c.addGang("more", "q", train, 1, 1, 1) }, nil},
		"free capacity in another zone": {func(c *testCluster) { c.Nodes[1].Zone = "b" }, nil},
		"pod that blocks node removal": {func(c *testCluster) {
			c.Gangs[0].Members[1].BlocksNodeRemoval = "it is not replicated"
		}, nil},
		"node that blocks its removal": {func(c *testCluster) { c.Nodes[0].RemovalBlocked = "an annotation" }, nil},
		"pod that started recently": {func(c *testCluster) {
			c.Gangs[0].Members[1].Started = noon.Add(-9 * time.Minute)
		}, nil},
		"node group at its minimum": {func(c *testCluster) { c.NodeGroups[1].Min = 1 }, nil},
		"pending gang":              {func(c *testCluster) { c.addGang("large", "q", train, 5, 5) }, nil},
		"pending gang above the limit of its queue": {func(c *testCluster) {
			c.addQueue("r", "", 0, 0)
			c.addGang("large", "r", train, 1, 1)
		}, evicted},
		"booting nodes": {func(c *testCluster) { c.launchOnlyNodeFor(c.addGang("late", "q", train, 5, 5)) }, nil},
		"non-preemptible gang": {func(c *testCluster) {
			c.Gangs[0].Groups[0].Min, c.Gangs[0].Priority, c.Gangs[0].NonPreemptible = 1, build, true
		}, nil},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.addQueue("q", "", unlimited, unlimited)
			c.addIdleNodes(c.addNodeGroup("expensive", "a", 4, 4*dollar), 1, time.Hour)
			c.addIdleNodes(c.addNodeGroup("cheap", "a", 2, dollar), 1, time.Hour)
			c.Scheduling.MinConsolidationPrice = 2 * dollar
			g := c.addGang("wide", "q", train, 1, 2, 1, 0)
			for k := range g.Members {
				c.Nodes[k].IdleSince, g.Members[k].Ready = time.Time{}, true
			}
			test.change(c)
			if diff := cmp.Diff(test.want, c.shortSteps()); diff != "" {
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
			c := newTestCluster(t)
			c.addQueue("q", "", unlimited, unlimited)
			c.addIdleNodes(c.addNodeGroup("expensive", "a", 4, 4*dollar), 2, time.Hour)
			c.Scheduling.MinConsolidationPrice = dollar
			for k, name := range []string{"one", "two"} {
				g := c.addGang(name, "q", train, 1, 1, k)
				c.Nodes[k].IdleSince, g.Members[0].Ready = time.Time{}, true
				if head {
					g.Ray.Cluster = snapshot.ObjectRef{UID: name}
				}
			}
			want := []string{"evict all pods of gang/default/one (queue q) because of node-00, to move them: one-0"}
			if head {
				want = nil
			}
			if diff := cmp.Diff(want, c.shortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}
