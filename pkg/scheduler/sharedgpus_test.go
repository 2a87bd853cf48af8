package scheduler_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// addSharer adds a gang of one pod that requests a part of some GPUs. It runs on the GPUs on, or is pending.
func addSharer(c *decidetest.Cluster, name string, gpus int, milliGPU int64, node int, on ...string) *snapshot.Pod {
	g := c.AddGang(name, "q", 50, 1, 1)
	p := g.Members[0]
	p.Sharing.Count, p.Request.MilliGPU, p.Sharing.Groups = gpus, int64(gpus)*milliGPU, on
	g.Groups[0].Request, p.Class = p.Request, fmt.Sprintf("%d of %d", milliGPU, gpus)
	if len(on) > 0 {
		n := c.Nodes[node]
		p.Node, p.Started = n.Name, decidetest.Noon
		n.Pods = append(n.Pods, p)
	}
	return p
}

func TestSharedGPUs(t *testing.T) {
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  map[string]string // by pod: its node and, if it shares them with running pods, its GPUs
	}{
		"two halves of one GPU": {func(c *decidetest.Cluster) {
			c.AddNodes(2, 1)
			addSharer(c, "a", 1, 500, 0)
			addSharer(c, "b", 1, 500, 0)
		}, map[string]string{"a-0": "node-00 new", "b-0": "node-00 new"}},
		"a started GPU before a whole one": {func(c *decidetest.Cluster) {
			c.AddNodes(1, 1)
			c.AddNodes(1, 4)
			addSharer(c, "a", 1, 400, 1, "x")
			addSharer(c, "b", 1, 500, 0)
		}, map[string]string{"b-0": "node-01 x"}},
		"the fullest GPU with enough left": {func(c *decidetest.Cluster) {
			c.AddNodes(1, 4)
			addSharer(c, "a", 1, 300, 0, "x")
			addSharer(c, "b", 1, 500, 0, "y")
			addSharer(c, "c", 1, 800, 0, "z")
			addSharer(c, "d", 1, 400, 0)
		}, map[string]string{"d-0": "node-00 y"}},
		"the sum of what is left is not enough": {func(c *decidetest.Cluster) {
			c.AddNodes(1, 2)
			addSharer(c, "a", 1, 600, 0, "x")
			addSharer(c, "b", 1, 600, 0, "y")
			addSharer(c, "c", 1, 600, 0)
			c.AddGang("d", "q", 50, 1, 1)
		}, map[string]string{}},
		"parts of two GPUs": {func(c *decidetest.Cluster) {
			c.AddNodes(1, 2)
			addSharer(c, "a", 1, 600, 0, "x")
			addSharer(c, "b", 2, 400, 0)
		}, map[string]string{"b-0": "node-00 x new"}},
		"a whole GPU beside a shared one": {func(c *decidetest.Cluster) {
			c.AddNodes(1, 2)
			addSharer(c, "a", 1, 100, 0, "x")
			c.AddGang("b", "q", 50, 1, 1)
			c.AddGang("c", "q", 50, 1, 1)
		}, map[string]string{"b-0": "node-00"}},
		"memory is another part of each model": {func(c *decidetest.Cluster) {
			c.AddNodes(2, 1)
			c.Nodes[0].GPUMemory, c.Nodes[1].GPUMemory = 16<<30, 80<<30
			addSharer(c, "a", 1, 500, 0, "x")
			addSharer(c, "b", 1, 500, 1, "y")
			addSharer(c, "c", 1, 1000, 0).Sharing.Memory = 16 << 30
		}, map[string]string{"c-0": "node-01 y"}},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			test.setup(c)
			got := map[string]string{}
			for _, b := range decidetest.StepsOf[plan.Bind](c.Decide()) {
				for _, a := range b.Assignments {
					got[a.Pod] = a.Node
					for _, group := range a.GPUGroups {
						if len(group) > 1 {
							group = "new"
						}
						got[a.Pod] += " " + group
					}
				}
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("unexpected binds (-want +got):\n%s", diff)
			}
		})
	}
}

// TestPlannedGPUsAreOfOneNode has a pod join a GPU that is planned for a pod that does not exist yet. Its holder may
// still exist when the next decision plans the same on another node.
func TestPlannedGPUsAreOfOneNode(t *testing.T) {
	groups := map[string]bool{}
	for _, node := range []string{"a", "b"} {
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		c.AddNodes(1, 1)
		c.Nodes[0].Name = node
		addSharer(c, "first", 1, 500, 0).UID = ""
		addSharer(c, "second", 1, 500, 0)
		for _, b := range decidetest.StepsOf[plan.Bind](c.Decide()) {
			groups[b.Assignments[0].GPUGroups[0]] = true
		}
	}
	if len(groups) != 2 {
		t.Errorf("got the groups %v, want one for each node", groups)
	}
}

// TestPreemptForWholeGPU: a pod that needs a whole GPU evicts the pods of one GPU, and not as many from several.
func TestPreemptForWholeGPU(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(1, 2)
	addSharer(c, "a", 1, 500, 0, "x")
	addSharer(c, "b", 1, 500, 0, "y")
	addSharer(c, "c", 1, 300, 0, "x")
	addSharer(c, "d", 1, 500, 0, "y")
	c.AddGang("urgent", "q", 100, 1, 1)
	var got []string
	for _, e := range decidetest.StepsOf[plan.Evict](c.Decide()) {
		got = append(got, e.Gang.Name)
	}
	slices.Sort(got)
	if diff := cmp.Diff([]string{"a", "c"}, got); diff != "" {
		t.Errorf("unexpected victims (-want +got):\n%s", diff)
	}
}

// TestBuyForParts: nodes are bought for parts of GPUs, as many as their GPUs have to be.
func TestBuyForParts(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodeGroup("g5", "a", 1, 1_006_000)
	c.SetPurchaseLimits("q", nil)
	g := c.AddGang("g", "q", 50, 3, 3)
	for _, p := range g.Members {
		p.Sharing.Count, p.Request.MilliGPU = 1, 600
	}
	g.Groups[0].Request = g.Members[0].Request
	if got := decidetest.StepsOf[plan.LaunchNodes](c.Decide()); len(got) != 1 || got[0].Purchase.Count != 3 {
		t.Errorf("got launches %v, want one of 3 nodes", got)
	}
}

// TestEvictFromUnheldGPU: pods do not share a GPU that the kubelet may give to others.
func TestEvictFromUnheldGPU(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(1, 2)
	addSharer(c, "a", 1, 500, 0, "x")
	addSharer(c, "b", 1, 500, 0, "y")
	c.Nodes[0].UnheldGPUs = []string{"x"}
	evictions := decidetest.StepsOf[plan.Evict](c.Decide())
	if len(evictions) != 1 || evictions[0].Gang.Name != "a" {
		t.Errorf("got evictions %v, want one of a", evictions)
	}
}

// TestSharedGPUStatus: a user learns why a pod gets no part of a GPU.
func TestSharedGPUStatus(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(1, 2)
	addSharer(c, "runs", 1, 600, 0, "x")
	addSharer(c, "also", 1, 600, 0, "y")
	addSharer(c, "full", 1, 500, 0)
	addSharer(c, "failed", 1, 300, 0)
	c.Gang("default/Gang/failed/failed").StartBackoffUntil = decidetest.Noon.Add(time.Minute)
	c.Gang("default/Gang/failed/failed").StartFailure = snapshot.StartFailure{
		Action: snapshot.ShareGPU, Message: "the device plugin does not answer",
	}
	for name, want := range map[string]struct {
		reason plan.Reason
		detail string
	}{
		"runs":   {plan.Running, ""},
		"full":   {plan.NoNodeFits, "0.5"},
		"failed": {plan.BackingOff, "the device plugin does not answer"},
	} {
		if got := c.Status(name); got.Reason != want.reason || !strings.Contains(got.Message.String(), want.detail) {
			t.Errorf("%s: got %q, want %s with %q", name, got.Sentence(), want.reason, want.detail)
		}
	}
}

func TestPodsOnOtherGPUsOfTheNodeStay(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(1, 2)
	g, n := c.AddGang("a", "q", 50, 1, 2), c.Nodes[0]
	for k, gpu := range []string{"x", "y"} {
		p := g.Members[k]
		p.Sharing.Count, p.Request.MilliGPU, p.Sharing.Groups = 1, 500, []string{gpu}
		p.Node, p.Started, n.Pods = n.Name, decidetest.Noon, append(n.Pods, p)
	}
	n.UnheldGPUs = []string{"y"}
	evictions := decidetest.StepsOf[plan.Evict](c.Decide())
	if len(evictions) != 1 || len(evictions[0].Pods) != 1 || evictions[0].Pods[0].UID != g.Members[1].UID {
		t.Errorf("got evictions %v, want one of %s", evictions, g.Members[1].Name)
	}
}
