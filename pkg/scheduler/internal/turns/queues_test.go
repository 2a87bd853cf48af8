package turns_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/decidetest"
)

// TestFairShareOrder: two equal queues get half of the GPUs each, although all gangs of one are older.
func TestFairShareOrder(t *testing.T) {
	c := decidetest.New(t)
	c.AddQueue("a", "", 0, decidetest.Unlimited)
	c.AddQueue("b", "", 0, decidetest.Unlimited)
	c.AddNodes(4, 1)
	for k := range 4 {
		c.AddGang(fmt.Sprintf("a%d", k), "a", 50, 1, 1)
	}
	for k := range 4 {
		c.AddGang(fmt.Sprintf("b%d", k), "b", 50, 1, 1)
	}
	want := []string{"a0", "a1", "b0", "b1"}
	var got []string
	for _, s := range c.Decide().Steps {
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
		setup  func(*decidetest.Cluster)
		reason plan.Reason
		facts  string // in the message
	}{
		"no list": {func(c *decidetest.Cluster) { c.AddGang("g", "q", 50, 1, 1) }, plan.Running, ""},
		"listed": {func(c *decidetest.Cluster) {
			c.Queue("q").Namespaces = []string{"default", "ml"}
			c.AddGang("g", "q", 50, 1, 1)
		}, plan.Running, ""},
		"not listed": {func(c *decidetest.Cluster) {
			c.Queue("q").Namespaces = []string{"ml"}
			c.AddGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "q"},
		"not listed by the parent queue": {func(c *decidetest.Cluster) {
			c.Queue("top").Namespaces = []string{"ml"}
			c.AddGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "top"},
		"empty list": {func(c *decidetest.Cluster) {
			c.Queue("q").Namespaces = []string{}
			c.AddGang("g", "q", 50, 1, 1)
		}, plan.NotPermitted, "q"},
		"removed from the list while running": {func(c *decidetest.Cluster) {
			c.Queue("q").Namespaces = []string{"ml"}
			c.AddGang("g", "q", 50, 1, 2, 0)
		}, plan.Running, "NotPermitted, q"},
	}
	for name, test := range cases {
		t.Run(name, func(t *testing.T) {
			c := decidetest.New(t)
			c.AddQueue("top", "", decidetest.Unlimited, decidetest.Unlimited)
			c.AddQueue("q", "top", decidetest.Unlimited, decidetest.Unlimited)
			c.AddNodes(2, 1)
			test.setup(c)
			if got := c.Status("g"); got.Reason != test.reason || decidetest.FactsIn(got.Message) != test.facts {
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
			c := decidetest.New(t)
			c.AddQueue("q", "", decidetest.Unlimited, decidetest.Unlimited).Namespaces = []string{"default"}
			c.AddNodes(test.nodes, 1)
			test.block(c.AddGang("first", "q", 50, 1, 1), c.AddGang("second", "q", 50, 1, 1))
			first, second := c.Status("first").Reason, c.Status("second").Reason
			if first != test.first || second != test.second {
				t.Errorf("got %s and %s, want %s and %s", first, second, test.first, test.second)
			}
		})
	}
}
