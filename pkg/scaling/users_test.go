package scaling_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
)

// TestUsers: the users of a limit add up to what it counts as used.
func TestUsers(t *testing.T) {
	f := newFixture()
	f.PurchaseLimits["a"], f.PurchaseLimits["b"] = snapshot.PurchaseLimits{}, snapshot.PurchaseLimits{}
	g5, other := f.group("g5", 0, 5), f.group("other", 0, 5)
	name := func(g *snapshot.Gang) { g.Kind, g.Namespace, g.Name = "Job", "ml", string(g.ID) }
	f.openRequest("booting", g5, 0, 1)
	name(f.gang("booting", "a"))
	name(f.gang("large", "a", f.node(g5), f.node(g5)))
	name(f.gang("small", "b", f.node(g5), f.node(other)))
	f.node(g5) // idle
	f.RecentPurchases = []snapshot.RecentPurchase{
		{At: now.Add(-2 * time.Hour), Nodes: 9, Queue: "a", Gang: "job/ml/old"},
		{At: now.Add(-time.Minute), Nodes: 2, Queue: "a", Gang: "job/ml/large"},
		{At: now.Add(-time.Minute), Nodes: 1, Queue: "b", Gang: "job/ml/small"},
	}
	type users = []limits.User
	for name, test := range map[string]struct {
		limit limits.Exceeded
		want  users
	}{
		"nodes of a node group": {limits.Exceeded{Kind: limits.MaxNodesOfGroup},
			users{{Gang: "job/ml/large", Used: 2}, {Gang: "", Used: 1}, {Gang: "job/ml/booting", Used: 1}, {Gang: "job/ml/small", Used: 1}}},
		"nodes of the cluster": {limits.Exceeded{Kind: limits.MaxNodesOfCluster},
			users{{Gang: "job/ml/large", Used: 2}, {Gang: "job/ml/small", Used: 2}, {Gang: "", Used: 1}, {Gang: "job/ml/booting", Used: 1}}},
		"nodes of a queue": {limits.Exceeded{Kind: limits.MaxNodesOfQueue, Queue: "a"},
			users{{Gang: "job/ml/large", Used: 2}, {Gang: "job/ml/booting", Used: 1}}},
		"GPUs of a queue": {limits.Exceeded{Kind: limits.MaxGPUsOfQueue, Queue: "b"},
			users{{Gang: "job/ml/small", Used: 2000}}},
		"cost of a queue": {limits.Exceeded{Kind: limits.MaxHourlyCost, Queue: "a"},
			users{{Gang: "job/ml/large", Used: 2 * int64(price)}, {Gang: "job/ml/booting", Used: int64(price)}}},
		"new nodes per hour": {limits.Exceeded{Kind: limits.MaxNewNodesPerHour},
			users{{Gang: "job/ml/large", Used: 2}, {Gang: "job/ml/small", Used: 1}}},
		"new nodes per hour of one queue": {limits.Exceeded{Kind: limits.MaxNewNodesPerHour, Queue: "b"},
			users{{Gang: "job/ml/small", Used: 1}}},
		"new nodes per hour of a new team": {limits.Exceeded{Kind: limits.MaxNewNodesPerHour, Queue: "c"},
			users{}},
	} {
		test.limit.Group = g5
		diff := cmp.Diff(test.want,
			limits.NewAccount(f.Snapshot, &journal.Journal{}, pathOf, &limits.Occupancy{}).Users(&test.limit))
		if diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// A queue is not charged for a node that it has bought if pods of another scheduler have taken it, or if it is reserved and empty.
func TestUsersOfNodesThatAQueueIsNotChargedFor(t *testing.T) {
	f := newFixture()
	g5 := f.group("g5", 0, 5)
	f.node(g5).Pods = []*snapshot.Pod{{Request: oneGPU}}
	f.node(g5)
	f.node(g5)
	g5.Instances[1].Reserved = true
	for k := range g5.Instances {
		g5.Instances[k].Queue = "a"
	}
	account := limits.NewAccount(f.Snapshot, &journal.Journal{}, pathOf, &limits.Occupancy{})
	for limit, want := range map[limits.Exceeded]int64{
		{Kind: limits.MaxNodesOfQueue, Group: g5, Queue: "a"}: 1,
		{Kind: limits.MaxNodesOfCluster, Group: g5}:           3,
	} {
		if diff := cmp.Diff([]limits.User{{Used: want}}, account.Users(&limit)); diff != "" {
			t.Errorf("queue %q (-want +got):\n%s", limit.Queue, diff)
		}
	}
}
