package scheduler_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestFairShareOrder: two equal queues get half of the GPUs each, although all gangs of one are older.
func TestFairShareOrder(t *testing.T) {
	c := newTestCluster(t)
	c.addQueue("a", "", 0, unlimited)
	c.addQueue("b", "", 0, unlimited)
	c.addNodes(4, 1)
	for k := range 4 {
		c.addGang(fmt.Sprintf("a%d", k), "a", 50, 1, 1)
	}
	for k := range 4 {
		c.addGang(fmt.Sprintf("b%d", k), "b", 50, 1, 1)
	}
	want := []string{"a0", "a1", "b0", "b1"}
	var got []string
	for _, s := range c.decide().Steps {
		got = append(got, s.(plan.Bind).Gang.Name) //nolint:forcetypeassert // the test fails anyway
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("unexpected gangs (-want +got):\n%s", diff)
	}
}

// TestAllowedNamespaces: a gang starts only if its namespace may use the queue and all its ancestors. A gang that runs
// already keeps running, but gets no more pods.
func TestAllowedNamespaces(t *testing.T) {
	cases := map[string]struct {
		setup  func(*testCluster)
		reason plan.Reason
		facts  string // in the message
	}{
		"no list": {func(c *testCluster) { c.addGang("g", "q", 50, 1, 1) }, plan.Running, ""},
		"listed": {func(c *testCluster) {
			c.Queue("q").Namespaces = []string{"default", "ml"}
			c.addGang("g", "q", 50, 1, 1)
		}, plan.Running, ""},
		"not listed": {func(c *testCluster) {
			c.Queue("q").Namespaces = []string{"ml"}
			c.addGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "q"},
		"not listed by the parent queue": {func(c *testCluster) {
			c.Queue("top").Namespaces = []string{"ml"}
			c.addGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "top"},
		"empty list": {func(c *testCluster) {
			c.Queue("q").Namespaces = []string{}
			c.addGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "q"},
		"removed from the list while running": {func(c *testCluster) {
			c.Queue("q").Namespaces = []string{"ml"}
			c.addGang("g", "q", 50, 1, 2, 0)
		}, plan.Running, "NotPermitted, q"},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.addQueue("top", "", unlimited, unlimited)
			c.addQueue("q", "top", unlimited, unlimited)
			c.addNodes(2, 1)
			test.setup(c)
			if got := c.status("g"); got.Reason != test.reason || factsIn(got.Message) != test.facts {
				t.Errorf("got %s: %s\nwant %s with %q", got.Reason, got.Message, test.reason, test.facts)
			}
		})
	}
}

// TestBlockedGangDoesNotHoldBackItsTwin checks that a gang which cannot start for a cause of its own is not taken as
// proof that an equal gang cannot start, and does not get that gang's status either.
func TestBlockedGangDoesNotHoldBackItsTwin(t *testing.T) {
	for name, test := range map[string]struct {
		nodes         int
		block         func(first, second *snapshot.Gang)
		first, second plan.Reason
	}{
		"the first is being deleted": {
			1, func(first, _ *snapshot.Gang) { first.Deleted = true }, plan.Suspended, plan.Running,
		},
		"the second is being deleted": {
			0, func(_, second *snapshot.Gang) { second.Deleted = true }, plan.NoNodeFits, plan.Suspended,
		},
		"the first may not use the queue": {
			1, func(first, _ *snapshot.Gang) { first.Namespace = "other" }, plan.NotPermitted, plan.Running,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t)
			c.addQueue("q", "", unlimited, unlimited).Namespaces = []string{"default"}
			c.addNodes(test.nodes, 1)
			test.block(c.addGang("first", "q", 50, 1, 1), c.addGang("second", "q", 50, 1, 1))
			first, second := c.status("first").Reason, c.status("second").Reason
			if first != test.first || second != test.second {
				t.Errorf("got %s and %s, want %s and %s", first, second, test.first, test.second)
			}
		})
	}
}
