package scheduler_test

import (
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A gang has claims both from a preemption and from a purchase. Of its two pods, one was promised the spare GPU of another gang's node.
func TestGangWithTwoClaimsUsesItsPlaceOnce(t *testing.T) {
	c := newTestCluster(t)
	c.addQueue("q", "", unlimited, unlimited)
	c.setPurchaseLimits("q", nil)
	small, large := c.addNodeGroup("small", "a", 1, 1e6), c.addNodeGroup("large", "a", 2, 2e6)
	guest, buyer := c.addGang("guest", "q", 50, 2, 2), c.addGang("buyer", "q", 50, 1, 1)
	guest.VictimsEvictedAt = noon.Add(-time.Second)
	c.launchNodesFor(buyer, large, 1)
	c.launchNodesFor(guest, small, 1)
	c.makeNodesReady(large, 1)
	small.Template.Allocatable.MilliCPU = 0 // The guest's own node is of no use for its second pod.
	place := []snapshot.Place{{Subgroup: "w", Node: c.Nodes[0].Ref()}}
	c.Promises = []snapshot.Promise{{Gang: buyer.ID, Places: place}, {Gang: guest.ID, Places: place}}
	if !slices.ContainsFunc(stepsOf[plan.Bind](c.decide()), func(b plan.Bind) bool { return b.Gang.Name == "buyer" }) {
		t.Errorf("the buyer does not start on its node: %q", c.steps())
	}
}

// Only a gang that has been working keeps its pods while an administrator may still correct its queue.
func TestPartOfGangAboveLoweredLimit(t *testing.T) {
	for _, wasComplete := range []bool{false, true} {
		c := newTestCluster(t)
		c.addQueue("q", "", 0, 1)
		c.addNodes(3, 1)
		g := c.addGang("train", "q", 50, 3, 3, 0)
		g.BelowMinimumSince, g.BelowMinimumGrace, g.WasComplete = noon.Add(-2*time.Minute), time.Minute, wasComplete
		if keepsPods := len(stepsOf[plan.Evict](c.decide())) == 0; keepsPods != wasComplete {
			t.Errorf("the gang was complete: %t, and keeps its pods: %t", wasComplete, keepsPods)
		}
	}
}
