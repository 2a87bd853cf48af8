package choose_test

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// failingFit is a Fitter whose check ends with an error on each existing node.
type failingFit struct{ decidetest.AnyNodeFits }

func (failingFit) Fits(_ *snapshot.Pod, n *snapshot.Node, _ []snapshot.PlannedChange, _ bool) (string, error) {
	if n.Object == nil {
		return "", nil
	}
	return "", errors.New("volume not found")
}

// TestNoPurchaseAfterFitError: an error of the fit check does not mean that a pod does not fit, so that nothing is
// purchased for it or evicted.
func TestNoPurchaseAfterFitError(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddIdleNodes(c.AddNodeGroup("g5", "a", 1, 1_000_000), 2, 0)
	for _, n := range c.Nodes {
		n.Object = &corev1.Node{}
	}
	c.SetPurchaseLimits("team-a", nil)
	c.AddGang("train", "team-a", 50, 1, 1).Members[0].NeedsPerNodeCheck = true
	if steps := c.StepsWith(failingFit{}); len(steps) > 0 {
		t.Errorf("got steps %v, want none", steps)
	}
}

// TestNodeGroupChoice: the cheapest nodes for the whole gang, in one zone if possible.
func TestNodeGroupChoice(t *testing.T) {
	fourGPUs := snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30, MilliGPU: 4000}
	head := snapshot.Resources{MilliCPU: 2000, Memory: 1 << 30}
	addMixedGang := func(c *decidetest.Cluster) *snapshot.Gang {
		g := c.AddGang("train", "team-a", 50, 2, 2)
		decidetest.SetRequest(g, 1, "big", fourGPUs)
		return g
	}
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
	}{
		"small node cheaper than a large one that stays partly empty": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("big", "a", 4, 2_000_000)
				c.AddNodeGroup("small", "a", 1, 900_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 1, 1)
			},
			[]string{"launch 1 node of small for default/train"},
		},
		"large node cheaper when the gang fills it": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("big", "a", 4, 2_000_000)
				c.AddNodeGroup("small", "a", 1, 900_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 4, 4)
			},
			[]string{"launch 1 node of big for default/train"},
		},
		"fewest nodes at equal cost": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("small", "a", 1, 1_000_000)
				c.AddNodeGroup("wide", "a", 4, 4_000_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 4, 4)
			},
			[]string{"launch 1 node of wide for default/train"},
		},
		"first name at equal cost and number of nodes": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("one-b", "b", 1, 1_000_000)
				c.AddNodeGroup("one-a", "a", 1, 1_000_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 2, 2)
			},
			[]string{"launch 2 nodes of one-a for default/train"},
		},
		"cheapest node group too small for the gang": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("cheap", "a", 1, 500_000).Max = 1
				c.AddNodeGroup("expensive", "b", 1, 1_000_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 2, 2)
			},
			[]string{"launch 2 nodes of expensive for default/train"},
		},
		"head on the node of a worker": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("cpu", "a", 0, 100_000)
				c.AddNodeGroup("gpu", "a", 1, 1_000_000)
				c.SetPurchaseLimits("team-a", nil)
				g := c.AddGang("train", "team-a", 50, 2, 2)
				decidetest.SetRequest(g, 0, "head", head)
			},
			[]string{"launch 1 node of gpu for default/train"},
		},
		"one zone before the order of node groups": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("one-a", "a", 1, 1_000_000)
				c.AddNodeGroup("one-b", "b", 1, 1_000_000)
				c.AddNodeGroup("four-b", "b", 4, 4_000_000)
				c.SetPurchaseLimits("team-a", nil, "one-a", "one-b", "four-b")
				addMixedGang(c)
			},
			[]string{"launch 1 node of four-b for default/train", "launch 1 node of one-b for default/train"},
		},
		"head without GPUs in another zone": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("cpu-a", "a", 0, 100_000)
				c.AddNodeGroup("gpu-b", "b", 1, 1_000_000).Template.Allocatable.MilliCPU = 1500
				c.SetPurchaseLimits("team-a", nil)
				g := c.AddGang("train", "team-a", 50, 2, 2)
				decidetest.SetRequest(g, 0, "head", head)
			},
			[]string{"launch 1 node of cpu-a for default/train", "launch 1 node of gpu-b for default/train"},
		},
		"free GPU in a zone where no node can be purchased": {
			func(c *decidetest.Cluster) {
				a := c.AddNodeGroup("one-a", "a", 1, 1_000_000)
				c.AddIdleNodes(a, 1, 0)
				a.Max = 1
				c.AddNodeGroup("one-b", "b", 1, 1_000_000)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 2, 2)
			},
			[]string{"launch 2 nodes of one-b for default/train"},
		},
		"zone with a free GPU": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("one-a", "a", 1, 1_000_000)
				c.AddIdleNodes(c.AddNodeGroup("one-b", "b", 1, 1_000_000), 1, 0)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 2, 2)
			},
			[]string{"launch 1 node of one-b for default/train"},
		},
		"zone of the running pods": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("one-a", "a", 1, 500_000)
				b := c.AddNodeGroup("one-b", "b", 1, 1_000_000)
				c.AddIdleNodes(b, 1, 0)
				c.SetPurchaseLimits("team-a", nil)
				c.AddGang("train", "team-a", 50, 2, 2, 0)
			},
			[]string{"launch 1 node of one-b for default/train"},
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestPurchaseInSeveralZones: nodes in two zones are purchased if no zone can have them all, unless the gang requires a
// single zone.
func TestPurchaseInSeveralZones(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodeGroup("one-a", "a", 1, 1_000_000)
	c.AddNodeGroup("four-b", "b", 4, 4_000_000)
	c.NodeGroup("four-b").Template.Allocatable.MilliCPU = 1500 // too few for the first pod
	c.SetPurchaseLimits("team-a", nil)
	g := c.AddGang("train", "team-a", 50, 2, 2)
	decidetest.SetRequest(g, 0, "cores", snapshot.Resources{MilliCPU: 2000, Memory: 1 << 30, MilliGPU: 1000})
	decidetest.SetRequest(g, 1, "big", snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30, MilliGPU: 4000})
	want := []string{"launch 1 node of four-b for default/train", "launch 1 node of one-a for default/train"}
	if diff := cmp.Diff(want, c.ShortSteps()); diff != "" {
		t.Errorf("unexpected steps (-want +got):\n%s", diff)
	}
	g.SingleZone = true
	v := c.Status("train")
	if v.Reason != plan.NoMatchingNodeGroup || !strings.Contains(v.Message.String(), "one-a") {
		t.Errorf("got %s: %s. %s", v.Reason, v.Message, v.Advice)
	}
}

// TestMaxNewNodesPerHour: the status says when the limit allows the purchase, and the next decision is at that time.
func TestMaxNewNodesPerHour(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodeGroup("one-a", "a", 1, 1_000_000)
	c.SetPurchaseLimits("team-a", nil)
	c.AddGang("train", "team-a", 50, 2, 2)
	most := 4
	c.Limits.MaxNewNodesPerHour = &most
	c.RecentPurchases = []snapshot.RecentPurchase{
		{At: decidetest.Noon.Add(-50 * time.Minute), Nodes: 1},
		{At: decidetest.Noon.Add(-time.Minute), Nodes: 2, Gang: "job/ml/other"},
	}
	v := c.Status("train")
	if v.Reason != plan.ScalingLimitReached || decidetest.FactsIn(v.Background) != "job/ml/other" ||
		!v.ETA.Equal(decidetest.Noon.Add(10*time.Minute)) {
		t.Errorf("got %s: %s (%s)", v.Reason, v.Message, v.ETA)
	}
	if got := c.Decide().RequeueAt; !got.Equal(decidetest.Noon.Add(10 * time.Minute)) {
		t.Errorf("got RequeueAt %s, want 12:10", got)
	}
}

// TestBudgetBeforeBackoff: the cloud has no capacity for three minutes, but the budget of the queue is too
// small for the gang anyway.
func TestBudgetBeforeBackoff(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
	g := c.AddNodeGroup("one-a", "a", 1, 1_000_000)
	decidetest.RefuseFor(g, 3*time.Minute)
	most := snapshot.Dollars(1_500_000)
	c.SetPurchaseLimits("team-a", func(b *snapshot.PurchaseLimits) { b.MaxHourlyCost = &most })
	c.AddGang("train", "team-a", 50, 2, 2)
	if v := c.Status("train"); v.Reason != plan.BudgetExceeded {
		t.Errorf("got %s: %s", v.Reason, v.Message)
	}
	c.AddGang("single", "team-a", 50, 1, 1)
	if v := c.Status("single"); v.Reason != plan.CapacityUnavailable {
		t.Errorf("one node is within the budget: got %s: %s", v.Reason, v.Message)
	}
}

// TestPurchasedNodesAreShared: a gang that fits the free capacity of nodes purchased for another gang waits for them
// instead of purchasing more. It is bound after the other gang.
func TestPurchasedNodesAreShared(t *testing.T) {
	const train = 50
	cases := map[string]struct {
		setup func(*decidetest.Cluster, *snapshot.NodeGroup)
		want  []string
	}{
		"free GPU on a node purchased in the same cycle": {
			func(c *decidetest.Cluster, _ *snapshot.NodeGroup) {
				c.AddGang("first", "q", train, 3, 3)
				c.AddGang("late", "q", train, 1, 1)
			},
			[]string{"launch 1 node of g5 for default/first"},
		},
		"too few free GPUs": {
			func(c *decidetest.Cluster, _ *snapshot.NodeGroup) {
				c.AddGang("first", "q", train, 3, 3)
				c.AddGang("late", "q", train, 2, 2)
			},
			[]string{"launch 1 node of g5 for default/first", "launch 1 node of g5 for default/late"},
		},
		"free GPU on a booting node": {
			func(c *decidetest.Cluster, g *snapshot.NodeGroup) {
				c.LaunchNodesFor(c.AddGang("first", "q", train, 3, 3), g, 1)
				c.AddGang("late", "q", train, 1, 1)
			},
			nil,
		},
		"first of two nodes ready": {
			func(c *decidetest.Cluster, g *snapshot.NodeGroup) {
				c.LaunchNodesFor(c.AddGang("first", "q", train, 7, 7), g, 2)
				c.MakeNodesReady(g, 1)
				c.AddGang("late", "q", train, 1, 1)
			},
			nil,
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			g := c.AddNodeGroup("g5", "a", 4, 4_000_000)
			c.SetPurchaseLimits("q", nil, "g5")
			test.setup(c, g)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
			if got := c.Status("late").Reason; got != plan.WaitingForNodes {
				t.Errorf("got %s, want %s", got, plan.WaitingForNodes)
			}
		})
	}
}

// TestPodsOfExternalNodeGroups: a purchase lists the pods for each node if another autoscaler adds the nodes, and only
// then.
func TestPodsOfExternalNodeGroups(t *testing.T) {
	head := snapshot.Resources{MilliCPU: 2000, Memory: 1 << 30}
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  map[string][]string // by node group
	}{
		"one pod per node": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("external", "a", 1, 1_000_000).ProviderTraits = autoscaler
				c.AddGang("train", "team-a", 50, 3, 3)
			},
			map[string][]string{"external": {"train-0 on 0", "train-1 on 1", "train-2 on 2"}},
		},
		"two pods per node": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("external", "a", 2, 1_000_000).ProviderTraits = autoscaler
				c.AddGang("train", "team-a", 50, 3, 3)
			},
			map[string][]string{"external": {"train-0 on 0", "train-1 on 0", "train-2 on 1"}},
		},
		"one pod fits an existing node": {
			func(c *decidetest.Cluster) {
				c.AddNodes(1, 1)
				c.AddNodeGroup("external", "a", 1, 1_000_000).ProviderTraits = autoscaler
				c.AddGang("train", "team-a", 50, 3, 3)
			},
			map[string][]string{"external": {"train-1 on 0", "train-2 on 1", "train-0 on node-00"}},
		},
		"head and workers in different node groups": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("heads", "a", 0, 100_000).ProviderTraits = autoscaler
				c.AddNodeGroup("workers", "a", 1, 1_000_000).ProviderTraits = autoscaler
				g := c.AddGang("train", "team-a", 50, 3, 3)
				decidetest.SetRequest(g, 0, "head", head)
				c.NodeGroup("workers").Template.Allocatable.MilliCPU = 1000
			},
			map[string][]string{"heads": {"train-0 on 0"}, "workers": {"train-1 on 0", "train-2 on 1"}},
		},
		"two gangs in one node group": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("external", "a", 1, 1_000_000).ProviderTraits = autoscaler
				c.AddGang("a", "team-a", 50, 1, 1)
				c.AddGang("b", "team-a", 50, 2, 2)
			},
			map[string][]string{"external": {"a-0 on 0", "b-0 on 0", "b-1 on 1"}},
		},
		"node group of capmgr": {
			func(c *decidetest.Cluster) {
				c.AddNodeGroup("own", "a", 1, 1_000_000)
				c.AddGang("train", "team-a", 50, 2, 2)
			},
			map[string][]string{"own": nil},
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
			c.SetPurchaseLimits("team-a", nil)
			test.setup(c)
			got := map[string][]string{}
			for _, step := range c.Decide().Steps {
				b, ok := step.(plan.CreateCapacityRequest)
				if !ok {
					continue
				}
				for _, p := range b.Purchases {
					got[p.Group] = append([]string(nil), got[p.Group]...) // a key also without pods
					for _, pod := range p.Pods {
						node := pod.ExistingNode
						if node == "" {
							node = strconv.Itoa(pod.Node)
						}
						got[p.Group] = append(got[p.Group], fmt.Sprintf("%s on %s", pod.Name, node))
					}
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// autoscaler has the traits of Cluster Autoscaler.
var autoscaler = snapshot.ProviderTraits{HidesInstances: true, RemovesNodes: true, NeedsPods: true}

// TestHeldNodes: external autoscalers must not remove the idle node that a gang needs beside the new ones.
func TestHeldNodes(t *testing.T) {
	for _, external := range []bool{true, false} {
		c := decidetest.New(t)
		c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
		c.SetPurchaseLimits("team-a", nil)
		g := c.AddNodeGroup("g5", "a", 1, 1_000_000)
		g.RemovesNodes = external
		c.LaunchNodesFor(c.AddGang("train", "team-a", 50, 3, 3), g, 2)
		c.AddIdleNodes(g, 1, time.Minute)
		want := map[string]string{"node-00": "default/r-train"}
		if !external {
			want = nil
		}
		if diff := cmp.Diff(want, c.Decide().HeldNodes); diff != "" {
			t.Errorf("external %t: held nodes (-want +got):\n%s", external, diff)
		}
	}
}

// TestPodsFitSeveralExternalGroups: autoscalers that add nodes for unschedulable pods choose the node group themselves.
// If the pods fit several groups, each of their autoscalers could add all nodes.
func TestPodsFitSeveralExternalGroups(t *testing.T) {
	for name, test := range map[string]struct {
		other func(*snapshot.NodeGroup)
		want  plan.Reason
	}{
		"group of another autoscaler": {func(g *snapshot.NodeGroup) {
			g.ProviderTraits = autoscaler
		}, plan.NoMatchingNodeGroup},
		"group of capmgr": {func(*snapshot.NodeGroup) {}, plan.WaitingForNodes},
		"group on which they fit not": {
			func(g *snapshot.NodeGroup) { g.ProviderTraits, g.Template.Allocatable.MilliGPU = autoscaler, 0 },
			plan.WaitingForNodes,
		},
		"group of an unknown capacity": {func(g *snapshot.NodeGroup) {
			g.ProviderTraits, g.Template = autoscaler, nil
		}, plan.WaitingForNodes},
	} {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
			c.SetPurchaseLimits("team-a", nil, "karpenter")
			g := c.AddNodeGroup("karpenter", "a", 1, 1_000_000)
			g.ProviderTraits, g.WatchesPods = autoscaler, true
			test.other(c.AddNodeGroup("other", "a", 1, 1_000_000))
			c.AddGang("train", "team-a", 50, 2, 2)
			if got := c.Status("train"); got.Reason != test.want {
				t.Errorf("got %s, want %s", got.Sentence(), test.want)
			}
		})
	}
}

// TestNotAcceptedRequest: somebody has to act if no autoscaler accepts the request for the nodes of a gang.
func TestNotAcceptedRequest(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
	c.SetPurchaseLimits("team-a", nil)
	g := c.AddNodeGroup("g5", "a", 1, 1_000_000)
	g.ProviderTraits = autoscaler
	c.LaunchNodesFor(c.AddGang("train", "team-a", 50, 2, 2), g, 2)
	c.CapacityRequests[0].NotAccepted = true
	got := c.Status("train")
	if got.Reason != plan.WaitingForNodes || !got.Obstacle.NeedsAction || got.Advice.IsZero() {
		t.Errorf("got %s", got.Sentence())
	}
}

// TestWarmCapacity: nodes are purchased and kept for the minimum of queues and node groups.
func TestWarmCapacity(t *testing.T) {
	const xlarge, dozen, sixteen = 1_006_000, 5_672_000, 4_096_000
	warm := func(n int64) func(*snapshot.PurchaseLimits) {
		return func(b *snapshot.PurchaseLimits) { b.MinGPUs = n }
	}
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
	}{
		"minimum of a queue": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
			},
			[]string{"launch 2 nodes of g5-xlarge-a for capmgr-system/warm-team-a"},
		},
		"first node group unavailable": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				g := c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				decidetest.RefuseFor(g, time.Minute)
				c.AddNodeGroup("g5-12xlarge-a", "a", 4, dozen)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a", "g5-12xlarge-a")
			},
			[]string{"launch 1 node of g5-12xlarge-a for capmgr-system/warm-team-a"},
		},
		"limit of new nodes per hour": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.SetPurchaseLimits("team-a", warm(3), "g5-xlarge-a")
				one := 1
				c.Limits.MaxNewNodesPerHour = &one
			},
			[]string{"launch 1 node of g5-xlarge-a for capmgr-system/warm-team-a"},
		},
		"nodes booting": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
				c.CapacityRequests = []*snapshot.CapacityRequest{
					{
						Gang: "capmgr-system/Queue/team-a/u", Namespace: "capmgr-system",
						Request: "warm-team-a-1", Created: decidetest.Noon.Add(-time.Minute),
						Queue: "team-a", Warm: true, Nodes: []snapshot.RequestedNodes{{Group: "g5-xlarge-a", Count: 2}},
					},
				}
			},
			nil,
		},
		"nodes ready": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				g := c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.AddIdleNodes(g, 2, time.Second)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
				c.CapacityRequests = []*snapshot.CapacityRequest{
					{
						Gang: "capmgr-system/Queue/team-a/u", Namespace: "capmgr-system",
						Request: "warm-team-a-1", Created: decidetest.Noon.Add(-time.Minute),
						Queue: "team-a", Warm: true, Nodes: []snapshot.RequestedNodes{
							{Group: "g5-xlarge-a", Count: 2, Instances: []string{"i-node-00", "i-node-01"}},
						},
					},
				}
			},
			[]string{
				"set capacity request capmgr-system/warm-team-a-1 to Ready, NodesUsable",
				"set capacity request capmgr-system/warm-team-a-1 to Released, NodesUsable",
			},
		},
		"idle nodes above the minimum": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddIdleNodes(c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge), 3, time.Hour)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
			},
			[]string{"terminate i-node-02 (node-02) of g5-xlarge-a: idle"},
		},
		"cheapest sufficient nodes kept": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddIdleNodes(c.AddNodeGroup("g5-12xlarge-a", "a", 4, dozen), 1, time.Hour)
				c.AddIdleNodes(c.AddNodeGroup("g5-16xlarge-a", "a", 1, sixteen), 1, time.Hour)
				c.SetPurchaseLimits("team-a", warm(1))
			},
			[]string{"terminate i-node-00 (node-00) of g5-12xlarge-a: idle"},
		},
		"minimum in use by the queue": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddIdleNodes(c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge), 2, 0)
				c.AddGang("train", "team-a", 50, 2, 2, 0, 1)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
			},
			nil,
		},
		"minimum used by a gang that starts now": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddIdleNodes(c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge), 2, time.Hour)
				c.AddGang("train", "team-a", 50, 2, 2)
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
			},
			[]string{"bind gang/default/train: train-0 to node-00, train-1 to node-01"},
		},
		"minimum of a queue and its parent": {
			func(c *decidetest.Cluster) {
				c.AddQueue("org", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddQueue("team-a", "org", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.SetPurchaseLimits("org", warm(3), "g5-xlarge-a")
				c.SetPurchaseLimits("team-a", warm(2), "g5-xlarge-a")
			},
			[]string{
				"launch 2 nodes of g5-xlarge-a for capmgr-system/warm-team-a",
				"launch 1 node of g5-xlarge-a for capmgr-system/warm-org",
			},
		},
		"external node group": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				g := c.AddNodeGroup("external", "a", 1, xlarge/2)
				g.ProviderTraits = autoscaler
				c.AddIdleNodes(g, 1, time.Hour)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				c.SetPurchaseLimits("team-a", warm(1), "external", "g5-xlarge-a")
			},
			[]string{"launch 1 node of g5-xlarge-a for capmgr-system/warm-team-a"},
		},
		"minimum of a node group": {
			func(c *decidetest.Cluster) {
				g := c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge)
				g.Min = 3
				c.AddIdleNodes(g, 1, time.Hour)
			},
			[]string{"launch 2 nodes of g5-xlarge-a for capmgr-system/warm-g5-xlarge-a"},
		},
		"pending gang before the minimum": {
			func(c *decidetest.Cluster) {
				c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddQueue("team-b", "", decidetest.Unlimited, decidetest.Unlimited)
				c.AddNodeGroup("g5-xlarge-a", "a", 1, xlarge).Max = 1
				c.SetPurchaseLimits("team-a", warm(1), "g5-xlarge-a")
				c.SetPurchaseLimits("team-b", nil, "g5-xlarge-a")
				c.AddGang("train", "team-b", 50, 1, 1)
			},
			[]string{"launch 1 node of g5-xlarge-a for default/train"},
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.SystemNamespace = "capmgr-system"
			test.setup(c)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestIdleNodesForPendingGangs: idle nodes are not terminated if a pending gang can use them as soon as more can
// be purchased.
func TestIdleNodesForPendingGangs(t *testing.T) {
	cases := map[string]struct {
		backoff time.Duration
		want    []string
	}{
		"node group available again within minutes": {
			3 * time.Minute, []string{"terminate i-node-02 (node-02) of other: idle"},
		},
		"node group unavailable for half an hour": {
			30 * time.Minute, []string{
				"terminate i-node-00 (node-00) of one-a: idle",
				"terminate i-node-01 (node-01) of one-a: idle",
				"terminate i-node-02 (node-02) of other: idle",
			},
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("team-a", "", decidetest.Unlimited, decidetest.Unlimited)
			a := c.AddNodeGroup("one-a", "a", 1, 1_000_000)
			decidetest.RefuseFor(a, test.backoff)
			c.AddIdleNodes(a, 2, 20*time.Minute)
			c.AddIdleNodes(c.AddNodeGroup("other", "a", 0, 100_000), 1, time.Hour)
			c.SetPurchaseLimits("team-a", nil, "one-a")
			c.AddGang("train", "team-a", 50, 4, 4)
			if diff := cmp.Diff(test.want, c.ShortSteps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestGangsUseOwnPurchases: the nodes of two gangs become usable at the same time. The first gang needs a GPU besides
// its own, and prefers nodes in one zone, but does not take those of the other gang.
func TestGangsUseOwnPurchases(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("team-a", "", 8, 8)
	c.AddZone("c", 1, 1)
	one, two := c.AddNodeGroup("one", "a", 1, 1_000_000), c.AddNodeGroup("two", "b", 2, 2_000_000)
	c.SetPurchaseLimits("team-a", nil)
	c.LaunchNodesFor(c.AddGang("first", "team-a", 50, 2, 2), one, 1)
	second := c.AddGang("second", "team-a", 50, 1, 1)
	decidetest.SetRequest(second, 0, "two", snapshot.Resources{MilliGPU: 2000, MilliCPU: 1000, Memory: 1 << 30})
	c.LaunchNodesFor(second, two, 1)
	c.MakeNodesReady(one, 1)
	c.MakeNodesReady(two, 1)
	for _, gang := range []string{"first", "second"} {
		if s := c.Status(gang); s.Reason != plan.Running {
			t.Errorf("%s: %s: %s", gang, s.Reason, s.Message)
		}
	}
}
