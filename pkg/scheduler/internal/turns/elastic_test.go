package turns_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestPodsAboveMinimum: the pods of a gang above its minimum are scheduled one by one, by the rules for gangs.
func TestPodsAboveMinimum(t *testing.T) {
	const train, inference, xlarge = 50, 125, 1_006_000
	one := int64(1)
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
		facts string // in the status of gang g, about the first pod that waits
	}{
		"purchase for all pods above the minimum": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				c.AddGang("g", "q", train, 1, 4, 0)
			},
			[]string{"launch 3 nodes of g5 for default/g"},
			"WaitingForNodes",
		},
		"purchase up to the limit of the queue": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				g := c.AddNodeGroup("g5", "a", 1, xlarge)
				c.AddIdleNodes(g, 1, time.Minute)
				limit := int64(2)
				c.SetPurchaseLimits("q", func(b *snapshot.PurchaseLimits) { b.MaxGPUs = &limit })
				c.AddGang("g", "q", train, 1, 4, 0)
			},
			[]string{"launch 1 node of g5 for default/g"},
			"WaitingForNodes",
		},
		"second purchase while a node boots": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				g := c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				c.LaunchNodesFor(c.AddGang("g", "q", train, 1, 3, 0), g, 1)
			},
			[]string{"launch 1 node of g5 for default/g"},
			"WaitingForNodes",
		},
		"purchased node reserved for the gang": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(1, 1)
				g := c.AddNodeGroup("g5", "a", 1, xlarge)
				c.SetPurchaseLimits("q", nil)
				gang := c.AddGang("g", "q", train, 1, 2, 0)
				c.AddGang("first", "q", 75, 1, 1)
				c.AddIdleNodes(g, 1, time.Minute)
				c.CapacityRequests = []*snapshot.CapacityRequest{
					{
						Gang: gang.ID, Namespace: "default", Request: "g-1",
						Attempt: 1, Created: decidetest.Noon.Add(-5 * time.Minute),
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
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 2, decidetest.Unlimited)
				c.AddQueue("b", "", 2, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddGang("g", "a", train, 1, 3, 0)
				c.AddGang("wide", "b", train, 1, 3, 1, 2, 3)
			},
			[]string{"evict 1 pod of gang/default/wide (queue b) for gang/default/g: wide-2"},
			"WaitingForPreemption, gang/default/wide",
		},
		"preemption of a lower priority": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(2, 1)
				c.AddGang("g", "q", inference, 1, 2, 0)
				c.AddGang("train", "q", train, 1, 1, 1)
			},
			[]string{"evict all pods of gang/default/train (queue q) for gang/default/g: train-0"},
			"WaitingForPreemption, gang/default/train",
		},
		"no reclaim above the fair share": {
			func(c *decidetest.Cluster) {
				c.AddQueue("a", "", 2, decidetest.Unlimited)
				c.AddQueue("b", "", 2, decidetest.Unlimited)
				c.AddNodes(4, 1)
				c.AddGang("g", "a", train, 1, 3, 0, 1)
				c.AddGang("wide", "b", train, 1, 3, 2, 3)
			},
			nil,
			"NoNodeFits",
		},
		"no preemption of an equal priority": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodes(2, 1)
				c.AddGang("g", "q", train, 1, 2, 0).Created = decidetest.Noon.Add(-time.Hour)
				c.AddGang("late", "q", train, 1, 1, 1).Created = decidetest.Noon.Add(-time.Minute)
			},
			nil,
			"NoNodeFits",
		},
		"purchase limit of the queue reached": {
			func(c *decidetest.Cluster) {
				c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
				g := c.AddNodeGroup("g5", "a", 1, xlarge)
				c.AddIdleNodes(g, 1, time.Minute)
				c.SetPurchaseLimits("q", func(b *snapshot.PurchaseLimits) { b.MaxGPUs = &one })
				c.AddGang("g", "q", train, 1, 2, 0)
			},
			nil,
			"ScalingLimitReached, q, gang/default/g",
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
			got := c.Status("g")
			if text := got.Message.Then("%s", got.Background); got.Reason != plan.Running || decidetest.FactsIn(text) != test.facts {
				t.Errorf("got %s: %s\nwant %s with %q", got.Reason, text, plan.Running, test.facts)
			}
		})
	}
}
