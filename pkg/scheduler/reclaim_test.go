package scheduler_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// reclaims are the topologies of KAI Scheduler's benchmarks for reclaim. Pods with one GPU fill nodes with eight.
var reclaims = map[string]struct {
	waiting        func(nodes int) (gangs, pods int, gpus int64)
	evictedPerNode int
}{
	"singles": {func(nodes int) (int, int, int64) { return 8 * nodes, 1, 1 }, 8},
	"large":   {func(nodes int) (int, int, int64) { return 1, nodes / 2, 8 }, 4},
}

func fullCluster(topology string, nodes int) *snapshot.Snapshot {
	c := decidetest.New(nil)
	c.AddQueue("borrower", "", 0, decidetest.Unlimited)
	c.AddQueue("owner", "", 8*int64(nodes), decidetest.Unlimited)
	c.AddNodes(nodes, 8)
	var all []*snapshot.Gang
	for k := range 8 * nodes {
		all, c.Gangs = append(all, c.AddGang(fmt.Sprint("running-", k), "borrower", 50, 1, 1, k%nodes)), nil
	}
	gangs, pods, gpus := reclaims[topology].waiting(nodes)
	for k := range gangs {
		g := c.AddGang(fmt.Sprint("waiting-", k), "owner", 50, pods, pods)
		g.Groups[0].Request.MilliGPU = 1000 * gpus
		for _, p := range g.Members {
			p.Request = g.Groups[0].Request
		}
		all, c.Gangs = append(all, g), nil
	}
	c.Gangs = slices.SortedFunc(slices.Values(all), func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(c.Nodes, func(a, b *snapshot.Node) int { return cmp.Compare(a.Name, b.Name) })
	return c.Snapshot
}

// TestReclaimGrowsLinearly counts the nodes and victims that a decision looks at.
func TestReclaimGrowsLinearly(t *testing.T) {
	for name, topology := range reclaims {
		t.Run(name, func(t *testing.T) {
			work := func(nodes int) int64 {
				p := scheduler.New(decidetest.AnyNodeFits{}).Decide(fullCluster(name, nodes))
				if got, want := len(decidetest.StepsOf[plan.Evict](p)), nodes*topology.evictedPerNode; got != want {
					t.Fatalf("got %d evictions on %d nodes, want %d", got, nodes, want)
				}
				return p.Evaluated
			}
			if small, large := work(10), work(100); large > 12*small {
				t.Errorf("ten times the nodes take %d steps instead of %d", large, small)
			}
		})
	}
}

func BenchmarkReclaim(b *testing.B) {
	for _, name := range slices.Sorted(maps.Keys(reclaims)) {
		for _, nodes := range []int{100, 1000} {
			b.Run(fmt.Sprint(name, "/", nodes), func(b *testing.B) {
				s := fullCluster(name, nodes)
				for b.Loop() {
					scheduler.New(decidetest.AnyNodeFits{}).Decide(s)
				}
			})
		}
	}
}
