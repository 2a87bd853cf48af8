package queue_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// TestUnusedShares: 12 of 13 equal queues request 4 of 64 GPUs each. The last one gets the 16 that remain,
// not a 13th.
func TestUnusedShares(t *testing.T) {
	var queues []*snapshot.Queue
	for k := range 13 {
		q := newQueue(fmt.Sprintf("q%02d", k), "")
		q.Quota.MilliGPU = 0
		queues = append(queues, q)
	}
	tree := queue.New(queues, &journal.Journal{})
	for _, q := range queues[:12] {
		tree.Account(requesting(q.Name, snapshot.Resources{}, gpus(4)), 1)
	}
	tree.Account(requesting("q12", snapshot.Resources{}, gpus(64)), 1)
	tree.Begin(gpus(64))
	for k, q := range tree.All {
		want := gpus(4)
		if k == 12 {
			want = gpus(16)
		}
		if q.FairShare != want {
			t.Errorf("queue %s: got %s, want %s", q.Name, q.FairShare, want)
		}
	}
}

func TestFairShare(t *testing.T) {
	for name, test := range map[string]struct {
		change func(a, b *snapshot.Queue)
		a, b   int64 // requested GPUs
		wantA  int64 // of 8 GPUs
		wantB  int64
	}{
		"equal weights":   {func(_, _ *snapshot.Queue) {}, 8, 8, 4, 4},
		"weights 3 and 1": {func(a, _ *snapshot.Queue) { a.Weight.MilliGPU = 3000 }, 8, 8, 6, 2},
		"without weight only the quota": {
			func(a, _ *snapshot.Queue) { a.Weight.MilliGPU, a.Quota.MilliGPU = 0, 1000 }, 8, 8, 1, 7,
		},
		"the quota first":                      {func(a, _ *snapshot.Queue) { a.Quota.MilliGPU = 6000 }, 8, 8, 7, 1},
		"not more of the quota than requested": {func(a, _ *snapshot.Queue) { a.Quota.MilliGPU = 6000 }, 2, 8, 2, 6},
		"the higher priority first":            {func(_, b *snapshot.Queue) { b.Priority = 1 }, 8, 6, 2, 6},
		"not more than the limit":              {func(a, _ *snapshot.Queue) { a.Limit.MilliGPU = 1000 }, 8, 8, 1, 7},
		"quotas beyond the total stay": {
			func(a, b *snapshot.Queue) { a.Quota.MilliGPU, b.Quota.MilliGPU = 6000, 6000 }, 8, 8, 6, 6,
		},
		"the remainder to the first by name": {func(a, _ *snapshot.Queue) { a.Quota.MilliGPU = 1000 }, 8, 8, 5, 3},
		"the remainder to the older queue": {func(a, _ *snapshot.Queue) {
			a.Quota.MilliGPU, a.Created = 1000, now
		}, 8, 8, 4, 4},
		"the first row of docs/start/concepts.md": {
			func(a, b *snapshot.Queue) { a.Quota.MilliGPU, b.Quota.MilliGPU = 4000, 2000 }, 8, 8, 5, 3,
		},
		"the second row of docs/start/concepts.md": {
			func(a, b *snapshot.Queue) { a.Quota.MilliGPU, b.Quota.MilliGPU = 4000, 2000 }, 1, 8, 1, 7,
		},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := newQueue("a", ""), newQueue("b", "")
			a.Quota.MilliGPU, b.Quota.MilliGPU = 0, 0
			test.change(a, b)
			tree := queue.New([]*snapshot.Queue{a, b}, &journal.Journal{})
			tree.Account(requesting("a", snapshot.Resources{}, gpus(test.a)), 1)
			tree.Account(requesting("b", snapshot.Resources{}, gpus(test.b)), 1)
			tree.Begin(gpus(8))
			if a, b := tree.ByName["a"].FairShare, tree.ByName["b"].FairShare; a != gpus(test.wantA) ||
				b != gpus(test.wantB) {
				t.Errorf("got %s and %s, want %d and %d", a, b, test.wantA, test.wantB)
			}
		})
	}
}

// TestRulesOfKAI has one case for each rule in which a simpler division would differ from KAI Scheduler's.
func TestRulesOfKAI(t *testing.T) {
	type sibling struct {
		priority                       int
		quota, weight, requested, want int64 // in thousandths
	}
	for name, test := range map[string]struct {
		total    int64
		siblings []sibling
	}{
		"a quota beyond the total is not cut": {8000, []sibling{{0, 12_000, 1000, 16_000, 12_000}}},
		"lower priorities get whole units before the rest is given out": {3000, []sibling{
			{1, 0, 1000, 8000, 1000}, {1, 0, 1000, 8000, 1000}, {0, 0, 1000, 8000, 1000}}},
		"the rest is given out in whole units": {3000, []sibling{{0, 0, 1000, 1750, 2000}, {0, 0, 1000, 8000, 1000}}},
		"parts are rounded down in each round": {7000, []sibling{
			{0, 0, 1000, 8000, 1000}, {0, 0, 3000, 8000, 5000}, {0, 0, 4000, 1000, 1000}}},
	} {
		t.Run(name, func(t *testing.T) {
			var queues []*snapshot.Queue
			for k, s := range test.siblings {
				q := newQueue(fmt.Sprint(k), "")
				q.Priority, q.Quota.MilliGPU, q.Weight.MilliGPU = s.priority, s.quota, s.weight
				queues = append(queues, q)
			}
			tree := queue.New(queues, &journal.Journal{})
			for k, s := range test.siblings {
				tree.Account(requesting(queues[k].Name, gpus(0), snapshot.Resources{MilliGPU: s.requested}), 1)
			}
			tree.Begin(snapshot.Resources{MilliGPU: test.total})
			for k, s := range test.siblings {
				if got := tree.All[k].FairShare.MilliGPU; got != s.want {
					t.Errorf("queue %d: got %d thousandths of GPUs, want %d", k, got, s.want)
				}
			}
		})
	}
}

// TestFairShareIsExact compares the division of random trees with one in exact fractions. Nothing is left over that a
// queue may use.
func TestFairShareIsExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var queues []*snapshot.Queue
		draw := func(name string, most int64) int64 { return rapid.Int64Range(0, most).Draw(t, name) }
		amounts := func(name string) snapshot.Resources {
			return snapshot.Resources{
				MilliGPU: draw(name+" GPU", 20_000), MilliCPU: draw(name+" CPU", 100),
				Memory: draw(name+" memory", 1<<45),
			}
		}
		for k := range rapid.IntRange(1, 12).Draw(t, "queues") {
			parent := ""
			if up := rapid.IntRange(-1, k-1).Draw(t, "parent"); up >= 0 && rapid.Bool().Draw(t, "has a parent") {
				parent = queues[up].Name
			}
			q := newQueue(fmt.Sprintf("q%02d", k), parent)
			q.Priority = rapid.IntRange(0, 1).Draw(t, "priority")
			q.Weight = snapshot.Resources{
				MilliGPU: draw("GPU weight", 3) * 1000, MilliCPU: draw("CPU weight", 10_000),
				Memory: draw("memory weight", 10_000),
			}
			if rapid.Bool().Draw(t, "has a quota") {
				q.Quota = snapshot.ResourceLimit(amounts("quota"))
			}
			if rapid.Bool().Draw(t, "has a limit") {
				q.Limit = snapshot.ResourceLimit(amounts("limit"))
			}
			queues = append(queues, q)
		}
		tree := queue.New(queues, &journal.Journal{})
		for _, q := range tree.All {
			if len(q.Children) == 0 {
				tree.Account(requesting(q.Name, amounts("allocated"), amounts("requested")), 1)
			}
		}
		total := amounts("total")
		tree.Begin(total)
		var roots []*queue.Queue
		for _, q := range tree.All {
			if q.Parent == nil {
				roots = append(roots, q)
			}
			checkDivision(t, q.Children, q.FairShare)
		}
		checkDivision(t, roots, total)
	})
}

func checkDivision(t *rapid.T, siblings []*queue.Queue, total snapshot.Resources) {
	for d := range snapshot.NumDimensions {
		unit := int64(1)
		if d == snapshot.GPU {
			unit = 1000
		}
		want := exactShares(siblings, d, d.Of(total), unit)
		left, wanted := d.Of(total), false
		for _, q := range siblings {
			got := d.Of(q.FairShare)
			if got != want[q] || got >= demandOf(q, d)+unit {
				t.Fatalf("queue %s gets %d %s for a demand of %d, want %d", q.Name, got, d, demandOf(q, d), want[q])
			}
			left -= got
			wanted = wanted || d.Of(q.Weight) > 0 && got < demandOf(q, d)
		}
		if left > 0 && wanted {
			t.Fatalf("%d %s are left although a queue has a use for them", left, d)
		}
	}
}

func demandOf(q *queue.Queue, d snapshot.Dimension) int64 {
	return min(d.Of(q.Requested), q.Limit.Of(d))
}

// exactShares divides a total with fractions of any size. The queues have the priorities 1 and 0, and the same age.
func exactShares(siblings []*queue.Queue, d snapshot.Dimension, total, unit int64) map[*queue.Queue]int64 {
	shares, cut, left := map[*queue.Queue]int64{}, map[*queue.Queue]*big.Rat{}, total
	for _, q := range siblings {
		shares[q] = min(q.Quota.Of(d), demandOf(q, d))
		if d.Of(snapshot.Resources(q.Quota)) == unlimited {
			shares[q] = min(total, shares[q])
		}
		left -= shares[q]
	}
	for priority := 1; priority >= 0 && left > 0; {
		unmet := slices.DeleteFunc(slices.Clone(siblings), func(q *queue.Queue) bool {
			return q.Priority != priority || d.Of(q.Weight) == 0 || shares[q] == demandOf(q, d)
		})
		weights, divided, again := int64(0), big.NewRat(left, 1), false
		for _, q := range unmet {
			weights += d.Of(q.Weight)
		}
		for _, q := range unmet {
			part, given := new(big.Rat).Mul(divided, big.NewRat(d.Of(q.Weight), weights)), demandOf(q, d)-shares[q]
			if spare := part.Cmp(big.NewRat(given, 1)); spare >= 0 {
				again = again || spare > 0
				delete(cut, q)
			} else {
				given = new(big.Int).Quo(part.Num(), part.Denom()).Int64() / unit * unit
				if part.Sub(part, big.NewRat(given, 1)).Sign() > 0 {
					cut[q] = part
				}
			}
			shares[q] += given
			left -= given
		}
		if !again {
			priority--
		}
	}
	for _, q := range slices.SortedFunc(maps.Keys(cut), func(a, b *queue.Queue) int {
		return cmp.Or(b.Priority-a.Priority, cut[b].Cmp(cut[a]), cmp.Compare(a.Name, b.Name))
	}) {
		shares[q] += min(unit, left)
		left -= min(unit, left)
	}
	return shares
}
