package turns_test

import (
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// A gang has claims both from a preemption and from a purchase. Of its two pods, one was promised the spare GPU of another gang's node.
func TestGangWithTwoClaimsUsesItsPlaceOnce(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	c.SetPurchaseLimits("q", nil)
	small, large := c.AddNodeGroup("small", "a", 1, 1e6), c.AddNodeGroup("large", "a", 2, 2e6)
	guest, buyer := c.AddGang("guest", "q", 50, 2, 2), c.AddGang("buyer", "q", 50, 1, 1)
	guest.VictimsEvictedAt = decidetest.Noon.Add(-time.Second)
	c.LaunchNodesFor(buyer, large, 1)
	c.LaunchNodesFor(guest, small, 1)
	c.MakeNodesReady(large, 1)
	small.Template.Allocatable.MilliCPU = 0 // The guest's own node is of no use for its second pod.
	place := []snapshot.Place{{Subgroup: "w", Node: c.Nodes[0].Ref()}}
	c.Promises = []snapshot.Promise{{Gang: buyer.ID, Places: place}, {Gang: guest.ID, Places: place}}
	if !slices.ContainsFunc(decidetest.StepsOf[plan.Bind](c.Decide()), func(b plan.Bind) bool { return b.Gang.Name == "buyer" }) {
		t.Errorf("the buyer does not start on its node: %q", c.Steps())
	}
}

// Only a gang that has been working keeps its pods while an administrator may still correct its queue.
func TestPartOfGangAboveLoweredLimit(t *testing.T) {
	for _, wasComplete := range []bool{false, true} {
		c := decidetest.New(t)
		c.AddQueue("q", "", 0, 1)
		c.AddNodes(3, 1)
		g := c.AddGang("train", "q", 50, 3, 3, 0)
		g.BelowMinimumSince, g.BelowMinimumGrace, g.WasComplete = decidetest.Noon.Add(-2*time.Minute), time.Minute, wasComplete
		if keepsPods := len(decidetest.StepsOf[plan.Evict](c.Decide())) == 0; keepsPods != wasComplete {
			t.Errorf("the gang was complete: %t, and keeps its pods: %t", wasComplete, keepsPods)
		}
	}
}

// A simulation decides only when something happens, so it would keep the vacated nodes of a gang that does not start.
func TestDecisionIsRepeatedWhenVacatedCapacityIsFreed(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited)
	const left = time.Second
	c.AddGang("preemptor", "q", 50, 1, 1).VictimsEvictedAt = decidetest.Noon.Add(left - snapshot.VictimCapacityReservation)
	if got, want := c.Decide().RequeueAt, decidetest.Noon.Add(left); !got.Equal(want) {
		t.Errorf("the next decision is at %v, want %v", got, want)
	}
}
