package scaling_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

func TestWarmSuccessorAddsNothingToAQueue(t *testing.T) {
	for name, test := range map[string]struct{ boughtFor, want string }{
		"bought for the queue":       {"a", "a"},
		"bought for a child":         {"a/b", "a"},
		"bought for another queue":   {"c", ""},
		"bought for a group minimum": {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			f.PurchaseLimits["a"] = snapshot.PurchaseLimits{MinGPUs: 1}
			g := f.group("g5", 0, 4)
			n := f.node(g)
			g.Instances[0].Queue = test.boughtFor
			market := scaling.NewMarket(f.Snapshot, &journal.Journal{}, f.warm().Nodes, pathOf, &limits.Occupancy{})
			steps, _ := market.BuyWarmSuccessor(n, "a")
			if len(steps) != 1 {
				t.Fatalf("got the steps %v, want one purchase", steps)
			}
			if got := steps[0].(plan.CreateCapacityRequest).Queue; got != test.want {
				t.Errorf("the successor counts for the queue %q, want %q", got, test.want)
			}
		})
	}
}
