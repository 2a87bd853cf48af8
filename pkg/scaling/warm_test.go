package scaling_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// resourcesOnly is a Fitter without any predicate.
type resourcesOnly struct{}

func (resourcesOnly) Fits(*snapshot.Pod, *snapshot.Node, []snapshot.PlannedChange, bool) (string, error) {
	return "", nil
}

func (resourcesOnly) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

// warm returns what keeps nodes warm when the decision has placed some pods on free capacity.
func (f fixture) warm(placed ...*snapshot.Pod) *scaling.Warm {
	j := &journal.Journal{}
	model := placement.New(resourcesOnly{}, j)
	model.Update(f.Snapshot, scaling.Upcoming(f.Snapshot))
	for _, p := range placed {
		if ok, _ := model.Place([]*snapshot.Pod{p}, placement.Search{}); !ok {
			panic("no capacity for pod " + p.Name)
		}
	}
	return &scaling.Warm{
		Used: func(string) bool { return false },
		Market: &scaling.Market{Snapshot: f.Snapshot, Journal: j, Nodes: model,
			Limits: limits.NewAccount(f.Snapshot, j, pathOf, &limits.Occupancy{}), Offers: scaling.Offers(f.Snapshot)},
	}
}

// idleNode is an idle node of a node group of its own.
type idleNode struct {
	gpus  int64
	price snapshot.Dollars
}

// keptNodes returns which idle nodes are kept for a queue with minGPUs.
func keptNodes(nodes []idleNode, minGPUs int64) (kept []int) {
	f := newFixture()
	f.Queues = []*snapshot.Queue{{Name: "a"}}
	f.PurchaseLimits["a"] = snapshot.PurchaseLimits{MinGPUs: minGPUs}
	for k, n := range nodes {
		g := f.group(fmt.Sprintf("group%d", k), 0, 1)
		g.Price = n.price
		f.node(g).Allocatable.MilliGPU = n.gpus * 1000
	}
	names, _ := f.warm().Keep(f.Queues, pathOf)
	for k, n := range f.Nodes {
		if names[n.Name] {
			kept = append(kept, k)
		}
	}
	return kept
}

func TestKeptNodes(t *testing.T) {
	for name, test := range map[string]struct {
		nodes   []idleNode
		minGPUs int64
		want    []int
	}{
		"no minimum":                            {[]idleNode{{1, 1}}, 0, nil},
		"all if they are too few":               {[]idleNode{{1, 5}, {1, 9}}, 3, []int{0, 1}},
		"one large node if it costs less":       {[]idleNode{{1, 3}, {1, 3}, {4, 5}}, 2, []int{2}},
		"the first of equal nodes":              {[]idleNode{{1, 1}, {1, 1}, {1, 1}}, 2, []int{0, 1}},
		"fewer nodes for the same price":        {[]idleNode{{1, 2}, {1, 2}, {2, 4}}, 2, []int{2}},
		"no small node beside a sufficient one": {[]idleNode{{1, 10}, {4, 31}}, 3, []int{1}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, keptNodes(test.nodes, test.minGPUs)); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// TestKeptNodesAreNeeded draws idle nodes: those that are kept are sufficient, and none of them could be terminated.
func TestKeptNodesAreNeeded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) idleNode {
			return idleNode{
				rapid.Int64Range(1, 8).Draw(t, "GPUs"), snapshot.Dollars(rapid.IntRange(1, 10).Draw(t, "price")),
			}
		}), 1, 7).Draw(t, "nodes")
		all := int64(0)
		for _, n := range nodes {
			all += n.gpus
		}
		minGPUs := rapid.Int64Range(0, all).Draw(t, "minGPUs")
		kept := keptNodes(nodes, minGPUs)
		surplus := -minGPUs
		for _, k := range kept {
			surplus += nodes[k].gpus
		}
		if surplus < 0 {
			t.Fatalf("nodes %v lack %d GPUs", kept, -surplus)
		}
		for _, k := range kept {
			if nodes[k].gpus <= surplus {
				t.Fatalf("node %d of %v is not needed", k, kept)
			}
		}
	})
}

func TestMinNodes(t *testing.T) {
	for name, test := range map[string]struct {
		build func(fixture, *snapshot.NodeGroup)
		want  int
	}{
		"missing nodes are bought": {func(f fixture, g *snapshot.NodeGroup) { f.node(g) }, 2},
		"requested nodes count": {
			func(f fixture, g *snapshot.NodeGroup) { f.openRequest("warm", g, 0, 3).Warm = true }, 0,
		},
		"not after nodes that were kept warm have failed": {func(_ fixture, g *snapshot.NodeGroup) {
			g.FailedPodSets = []snapshot.FailedPodSet{{PodSetHash: snapshot.WarmPodSet, Last: now}}
		}, 0},
		"within the limit of the cluster": {func(f fixture, _ *snapshot.NodeGroup) { f.Limits.MaxNodes = new(1) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			g := f.group("g5", 3, 4)
			test.build(f, g)
			warm := f.warm()
			before := warm.Limits.Nodes("g5")
			_, steps := warm.Keep(nil, pathOf)
			if got := warm.Limits.Nodes("g5") - before; got != test.want || len(steps) != min(1, test.want) {
				t.Errorf("bought %d nodes in %d steps, want %d", got, len(steps), test.want)
			}
		})
	}
}

// TestMinGPUsWithPendingPods: a queue that keeps two GPUs needs fewer idle nodes when its pending pods are placed.
// Those that are bound already count once, and those without a gang do not count.
func TestMinGPUsWithPendingPods(t *testing.T) {
	for name, test := range map[string]struct {
		pod  snapshot.Pod
		want int // nodes that are bought beside two idle ones
	}{
		"pending pod":                 {snapshot.Pod{Gang: "x"}, 0},
		"bound pod that is relocated": {snapshot.Pod{Gang: "x", Node: "other"}, 1},
		"pod without a gang":          {snapshot.Pod{Gang: "deleted"}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			f.Queues = []*snapshot.Queue{{Name: "a"}}
			f.PurchaseLimits["a"] = snapshot.PurchaseLimits{MinGPUs: 2}
			g := f.group("g5", 0, 4)
			f.node(g)
			f.node(g)
			f.gang("x", "a")
			test.pod.Request = oneGPU
			warm := f.warm(&test.pod)
			warm.Keep(f.Queues, pathOf)
			if got := warm.Limits.Nodes("g5") - 2; got != test.want {
				t.Errorf("got %d nodes, want %d", got, test.want)
			}
		})
	}
}
