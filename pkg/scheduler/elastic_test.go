package scheduler_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestPodsAboveMinimum: the pods of a gang above its minimum are scheduled one by one, by the rules for gangs.
func TestPodsAboveMinimum(t *testing.T) {
	const train, inference, xlarge = 50, 125, 1_006_000
	one := int64(1)
	cases := map[string]struct {
		setup func(*testCluster)
		want  []string
		facts string // in the status of gang g, about the first pod that waits
	}{
		"purchase for all pods above the minimum": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				c.addNodes(1, 1)
				c.addNodeGroup("g5", "a", 1, xlarge)
				c.setPurchaseLimits("q", nil)
				c.addGang("g", "q", train, 1, 4, 0)
			},
			[]string{"launch 3 nodes of g5 for default/g"},
			"WaitingForNodes",
		},
		"purchase up to the limit of the queue": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				g := c.addNodeGroup("g5", "a", 1, xlarge)
				c.addIdleNodes(g, 1, time.Minute)
				limit := int64(2)
				c.setPurchaseLimits("q", func(b *snapshot.PurchaseLimits) { b.MaxGPUs = &limit })
				c.addGang("g", "q", train, 1, 4, 0)
			},
			[]string{"launch 1 node of g5 for default/g"},
			"WaitingForNodes",
		},
		"second purchase while a node boots": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				c.addNodes(1, 1)
				g := c.addNodeGroup("g5", "a", 1, xlarge)
				c.setPurchaseLimits("q", nil)
				c.launchNodesFor(c.addGang("g", "q", train, 1, 3, 0), g, 1)
			},
			[]string{"launch 1 node of g5 for default/g"},
			"WaitingForNodes",
		},
		"purchased node reserved for the gang": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				c.addNodes(1, 1)
				g := c.addNodeGroup("g5", "a", 1, xlarge)
				c.setPurchaseLimits("q", nil)
				gang := c.addGang("g", "q", train, 1, 2, 0)
				c.addGang("first", "q", 75, 1, 1)
				c.addIdleNodes(g, 1, time.Minute)
				c.CapacityRequests = []*snapshot.CapacityRequest{
					{
						Gang: gang.ID, Namespace: "default", Request: "g-1",
						Attempt: 1, Created: noon.Add(-5 * time.Minute),
						Queue: "q", Nodes: []snapshot.RequestedNodes{
							{Group: "g5", Count: 1, Instances: []string{"i-node-01"}},
						},
					},
				}
			},
			[]string{
				"set capacity request default/g-1 to Ready, NodesUsable",
				"launch 1 node of g5 for default/first",
				"bind gang/default/g: g-1 to node-01",
			},
			"",
		},
		"reclaim for a queue within its quota": {
			func(c *testCluster) {
				c.addQueue("a", "", 2, unlimited)
				c.addQueue("b", "", 2, unlimited)
				c.addNodes(4, 1)
				c.addGang("g", "a", train, 1, 3, 0)
				c.addGang("wide", "b", train, 1, 3, 1, 2, 3)
			},
			[]string{"evict 1 pod of gang/default/wide (queue b) for gang/default/g: wide-2"},
			"WaitingForPreemption, gang/default/wide",
		},
		"preemption of a lower priority": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				c.addNodes(2, 1)
				c.addGang("g", "q", inference, 1, 2, 0)
				c.addGang("train", "q", train, 1, 1, 1)
			},
			[]string{"evict all pods of gang/default/train (queue q) for gang/default/g: train-0"},
			"WaitingForPreemption, gang/default/train",
		},
		"no reclaim above the fair share": {
			func(c *testCluster) {
				c.addQueue("a", "", 2, unlimited)
				c.addQueue("b", "", 2, unlimited)
				c.addNodes(4, 1)
				c.addGang("g", "a", train, 1, 3, 0, 1)
				c.addGang("wide", "b", train, 1, 3, 2, 3)
			},
			nil,
			"NoNodeFits",
		},
		"no preemption of an equal priority": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				c.addNodes(2, 1)
				c.addGang("g", "q", train, 1, 2, 0).Created = noon.Add(-time.Hour)
				c.addGang("late", "q", train, 1, 1, 1).Created = noon.Add(-time.Minute)
			},
			nil,
			"NoNodeFits",
		},
		"purchase limit of the queue reached": {
			func(c *testCluster) {
				c.addQueue("q", "", unlimited, unlimited)
				g := c.addNodeGroup("g5", "a", 1, xlarge)
				c.addIdleNodes(g, 1, time.Minute)
				c.setPurchaseLimits("q", func(b *snapshot.PurchaseLimits) { b.MaxGPUs = &one })
				c.addGang("g", "q", train, 1, 2, 0)
			},
			nil,
			"ScalingLimitReached, q, gang/default/g",
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.shortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
			if got := c.status("g"); got.Reason != plan.Running || factsIn(got.Message) != test.facts {
				t.Errorf("got %s: %s\nwant %s with %q", got.Reason, got.Message, plan.Running, test.facts)
			}
		})
	}
}
