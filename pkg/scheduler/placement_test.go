package scheduler_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestZones: the GPU pods of a gang run in one zone if possible.
func TestZones(t *testing.T) {
	cases := map[string]struct {
		setup func(*decidetest.Cluster)
		want  []string
	}{
		"fullest zone with enough capacity": {
			func(c *decidetest.Cluster) {
				c.AddZone("a", 4, 1)
				c.AddZone("b", 2, 1)
				c.AddGang("g", "q", 50, 2, 2)
			},
			[]string{"bind gang/default/g: g-0 to node-04, g-1 to node-05"},
		},
		"zone of the running pods": {
			func(c *decidetest.Cluster) {
				c.AddZone("a", 4, 1)
				c.AddZone("b", 1, 1)
				c.AddGang("g", "q", 50, 1, 2, 0)
			},
			[]string{"bind gang/default/g: g-1 to node-01"},
		},
		"several zones if none has enough capacity": {
			func(c *decidetest.Cluster) {
				c.AddZone("a", 1, 1)
				c.AddZone("b", 1, 1)
				c.AddGang("g", "q", 50, 2, 2)
			},
			[]string{"bind gang/default/g: g-0 to node-00, g-1 to node-01"},
		},
		"single zone required": {
			func(c *decidetest.Cluster) {
				c.AddZone("a", 1, 1)
				c.AddZone("b", 2, 2)
				c.AddGang("g", "q", 50, 3, 3).SingleZone = true
			},
			[]string{"bind gang/default/g: g-0 to node-01, g-1 to node-01, g-2 to node-02"},
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			test.setup(c)
			if diff := cmp.Diff(test.want, c.Steps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// TestReplaceLostPod: a gang that lost a pod gets free capacity before an older pending gang.
func TestReplaceLostPod(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.AddNodes(2, 1)
	c.AddGang("new", "q", 50, 1, 1)
	c.AddGang("partial", "q", 50, 2, 2, 0)
	want := []string{"bind gang/default/partial: partial-1 to node-01"}
	if diff := cmp.Diff(want, c.Steps()); diff != "" {
		t.Errorf("unexpected steps (-want +got):\n%s", diff)
	}
}

// TestGangsBelowMinimum: a gang that was bound in part and cannot be completed is evicted after its grace period. One
// that has run with its minimum is only evicted for others that can use its GPUs.
func TestGangsBelowMinimum(t *testing.T) {
	rolledBack := []string{"evict all pods of gang/default/g (queue q): g-0"}
	replaced := []string{"evict all pods of gang/default/g (queue q) for gang/default/other: g-0"}
	wasComplete := func(change func(*decidetest.Cluster, *snapshot.Gang)) func(*decidetest.Cluster, *snapshot.Gang) {
		return func(c *decidetest.Cluster, g *snapshot.Gang) {
			g.WasComplete = true
			change(c, g)
		}
	}
	addOther := func(c *decidetest.Cluster, _ *snapshot.Gang) { c.AddGang("other", "q", 50, 1, 1) }
	cases := map[string]struct {
		change func(*decidetest.Cluster, *snapshot.Gang)
		want   []string
	}{
		"grace period over": {func(*decidetest.Cluster, *snapshot.Gang) {}, rolledBack},
		"within the grace period": {
			func(_ *decidetest.Cluster, g *snapshot.Gang) {
				g.BelowMinimumSince = decidetest.Noon.Add(-30 * time.Second)
			}, nil,
		},
		"minimum never reached": {func(_ *decidetest.Cluster, g *snapshot.Gang) { g.BelowMinimumSince = time.Time{} }, nil},
		"negative grace period": {func(_ *decidetest.Cluster, g *snapshot.Gang) { g.BelowMinimumGrace = -1 }, nil},
		"non-preemptible":       {func(_ *decidetest.Cluster, g *snapshot.Gang) { g.NonPreemptible = true }, rolledBack},
		"finishing":             {func(_ *decidetest.Cluster, g *snapshot.Gang) { g.Finishing = true }, nil},
		"capacity free again": {func(c *decidetest.Cluster, _ *snapshot.Gang) { c.AddNodes(1, 1) },
			[]string{"bind gang/default/g: g-1 to node-01"}},
		"lost a pod":                  {wasComplete(func(*decidetest.Cluster, *snapshot.Gang) {}), nil},
		"lost a pod, and others wait": {wasComplete(addOther), replaced},
		"lost a pod just now": {
			wasComplete(func(c *decidetest.Cluster, g *snapshot.Gang) { addOther(c, g); g.BelowMinimumSince = decidetest.Noon }), nil,
		},
		"others cannot start either": {
			wasComplete(func(c *decidetest.Cluster, _ *snapshot.Gang) { c.AddGang("other", "q", 50, 2, 2) }), nil,
		},
		"others would use less": {wasComplete(func(c *decidetest.Cluster, _ *snapshot.Gang) {
			other := c.AddGang("other", "q", 50, 1, 1)
			other.Groups[0].Request.MilliGPU, other.Members[0].Request.MilliGPU = 500, 500
		}), nil},
		"its controller may replace the pod": {
			wasComplete(func(c *decidetest.Cluster, g *snapshot.Gang) { addOther(c, g); g.Members = g.Members[:1] }), nil,
		},
		"no pod replaces the lost one": {wasComplete(func(c *decidetest.Cluster, g *snapshot.Gang) {
			addOther(c, g)
			g.Members, g.BelowMinimumSince = g.Members[:1], decidetest.Noon.Add(-time.Hour)
		}), replaced},
		"non-preemptible, and others wait": {
			wasComplete(func(c *decidetest.Cluster, g *snapshot.Gang) { addOther(c, g); g.NonPreemptible = true }), nil,
		},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddNodes(1, 1)
			g := c.AddGang("g", "q", 50, 2, 2, 0)
			g.BelowMinimumSince, g.BelowMinimumGrace = decidetest.Noon.Add(-2*time.Minute), time.Minute
			test.change(c, g)
			if diff := cmp.Diff(test.want, c.Steps()); diff != "" {
				t.Errorf("unexpected steps (-want +got):\n%s", diff)
			}
		})
	}
}

// allFit returns whether there is any way to place all pods, given in milli-GPUs, on nodes with this free capacity.
func allFit(pods, capacity []int64) bool {
	if len(pods) == 0 {
		return true
	}
	tried := map[int64]bool{}
	for k, n := range capacity {
		if n < pods[0] || tried[n] {
			continue
		}
		tried[n] = true
		capacity[k] -= pods[0]
		ok := allFit(pods[1:], capacity)
		capacity[k] += pods[0]
		if ok {
			return true
		}
	}
	return false
}

// bestInOrder returns how many milli-GPUs can be used at most if each gang, in order, is placed whenever there is any
// way to place it together with those before it.
func bestInOrder(gangs []*snapshot.Gang, capacity []int64) (placed int64) {
	var taken []int64
	for _, g := range gangs {
		with := slices.Clone(taken)
		size := int64(0)
		for _, p := range g.Members {
			with = append(with, p.Request.MilliGPU)
			size += p.Request.MilliGPU
		}
		slices.SortFunc(with, func(a, b int64) int { return int(b - a) })
		if allFit(with, slices.Clone(capacity)) {
			taken = with
			placed += size
		}
	}
	return placed
}

// TestPlacementAgainstBruteForce compares the GPUs in use with the best possible placement in queue order.
func TestPlacementAgainstBruteForce(t *testing.T) {
	const cases = 2000
	var gaps []float64
	for seed := range uint64(cases) {
		r := rand.New(rand.NewPCG(seed, 1)) //nolint:gosec // repeatable, not secret
		c := decidetest.New(t)
		c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
		var capacity []int64
		for range 1 + r.IntN(6) {
			gpus := []int64{1, 2, 4, 8}[r.IntN(4)]
			c.AddNodes(1, gpus)
			capacity = append(capacity, gpus*1000)
		}
		for k := range 1 + r.IntN(5) {
			n := 1 + r.IntN(4)
			g := c.AddGang(fmt.Sprintf("g%d", k), "q", 50, n, n)
			size := []int64{1000, 1000, 2000, 4000}[r.IntN(4)]
			for _, p := range g.Members {
				p.Request.MilliGPU = size
			}
			g.Groups[0].Request.MilliGPU = size
			g.PodSetHash = fmt.Sprint(n, size)
		}
		best := bestInOrder(c.Gangs, capacity)
		placed := int64(0)
		for _, s := range c.Decide().ReportedSteps() {
			b, ok := s.(plan.Bind)
			if !ok {
				t.Fatalf("seed %d: unexpected step %s", seed, s)
			}
			for _, g := range c.Gangs {
				if g.Name == b.Gang.Name {
					placed += int64(len(b.Assignments)) * g.Members[0].Request.MilliGPU
				}
			}
		}
		if placed < best {
			gaps = append(gaps, float64(best-placed)/float64(best))
		} else {
			gaps = append(gaps, 0) // it can be higher: a gang that does not fit leaves capacity for a later one
		}
	}
	slices.Sort(gaps)
	p50, p99 := gaps[cases/2], gaps[cases*99/100]
	t.Logf("GPUs in use below the best placement, %d clusters: p50 %.1f %%, p99 %.1f %%", cases, 100*p50, 100*p99)
	if p50 > 0 || p99 > 0.05 {
		t.Errorf("GPUs in use below the best placement: p50 %.3f, want 0; p99 %.3f, want at most 0.05", p50, p99)
	}
}
