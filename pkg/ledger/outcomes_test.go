package ledger

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestOutcomes(t *testing.T) {
	for _, tc := range []struct {
		name, kind string
		// lastSeen is the change that the last snapshot with the workload shows.
		lastSeen func(*snapshot.Gang)
		want     Outcome
	}{
		{"completed job", "Job", func(g *snapshot.Gang) { g.End = &snapshot.End{} }, Completed},
		{"job whose deletion is seen", "Job", func(g *snapshot.Gang) { g.Deleted = true }, Deleted},
		{"job that may have finished between two snapshots", "Job", func(*snapshot.Gang) {}, ""},
		{"cluster whose deletion is seen", "RayCluster", func(g *snapshot.Gang) { g.Deleted = true }, Deleted},
		{"cluster that goes between two snapshots", "RayCluster", func(*snapshot.Gang) {}, Deleted},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCluster(t)
			c.addNode("n")
			g := c.run("work", "a", 4, "n")
			g.Kind = tc.kind
			c.pass(time.Hour)
			c.pass(time.Hour)
			if got := c.Ledger().Workloads(Query{})[0].Outcome; got != "" {
				t.Errorf("the running workload has the outcome %q", got)
			}

			tc.lastSeen(g)
			c.pass(time.Second)
			c.delete("work")
			c.pass(time.Hour)
			c.save()
			if got := c.stored().Workloads(Query{})[0].Outcome; got != tc.want {
				t.Errorf("got the outcome %q, want %q", got, tc.want)
			}
		})
	}
}
