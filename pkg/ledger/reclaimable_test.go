package ledger

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Each case has a Ray cluster that leaves four GPUs idle for two hours. By default, it would be suspended after 50 minutes.
func TestReclaimable(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*snapshot.Gang)
		after  time.Duration
		want   time.Duration
	}{
		"without a Queue":         {func(*snapshot.Gang) {}, 0, 70 * time.Minute},
		"the Queue allows longer": {func(*snapshot.Gang) {}, time.Hour, 40 * time.Minute},
		"Ray has work":            {change: func(g *snapshot.Gang) { g.Ray.Status.HasWork = true }},
		"the head is silent":      {func(g *snapshot.Gang) { g.Ray.Status.Fresh = false }, 0, 70 * time.Minute},
		"a driver is connected":   {change: func(g *snapshot.Gang) { g.Ray.Status.Drivers = snapshot.InUse }},
		"there is no agent":       {change: func(g *snapshot.Gang) { g.Members[0].GPUsUnusedSince = time.Time{} }},
		"it serves":               {change: func(g *snapshot.Gang) { g.RootOwner.Kind = "RayService" }},
		"it cannot be suspended":  {change: func(g *snapshot.Gang) { g.Ray.Suspendable = snapshot.ObjectRef{} }},
		"it is not Ray's":         {change: func(g *snapshot.Gang) { g.Ray = snapshot.RayWorkload{} }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.addNode("n")
			g := c.run("notebook", "a", 4, "n")
			g.Groups[0].Name, g.Members[0].Group = "head", "head"
			g.Ray = snapshot.RayWorkload{Cluster: g.Ref(), Suspendable: g.Ref(), Status: &snapshot.RayStatus{Fresh: true, Drivers: snapshot.NotInUse}}
			g.Members[0].GPUsUnusedSince, g.Members[0].RayNode = start, &snapshot.RayNode{IdleSince: start}
			test.change(g)

			// The gang and the node never change, so the accountant has to notice by itself that the policy has, or that time is up.
			first := c.snapshot()
			c.Observe(first, nil)
			if first = new(*first); test.after > 0 {
				first.Queues = []*snapshot.Queue{{Name: "a", IdlePolicy: snapshot.IdlePolicy{After: test.after}}}
			}
			for passed := time.Minute; passed <= 2*time.Hour; passed += time.Minute {
				s := new(*first)
				s.Now = start.Add(passed)
				c.Observe(s, nil)
			}
			c.save()

			if isUpperBound := sum(c.stored().Rows(Query{}, ByQueue)).Marks[Unconfirmed] > 0; isUpperBound != (name == "the head is silent") {
				t.Errorf("got %t for whether the saving is an upper bound", isUpperBound)
			}
			want := Amount{4000 * int64(test.want.Seconds()), 4 * dollar * snapshot.Dollars(test.want.Minutes()) / 60}
			for _, got := range []Amount{sum(c.stored().Rows(Query{}, ByWorkload)).Reclaimable, c.TakeCounts()[Account{"a", "a"}].Reclaimable} {
				if got.MilliGPUSeconds != want.MilliGPUSeconds || got.Cost < want.Cost || got.Cost > want.Cost+1 {
					t.Errorf("got %v, want %v", got, want)
				}
			}
		})
	}
}
