package memory

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestUseAfterEnd(t *testing.T) {
	ended := time.Date(2026, 7, 20, 12, 0, 0, 0, time.UTC)
	var record Gang
	for _, step := range []struct {
		what        string
		after       time.Duration
		inUse       bool
		percent     int
		isAbandoned bool
	}{
		{"the job has just ended", 0, true, 90, false},
		{"only the job itself has used the GPUs", 2 * time.Minute, true, 0, true},
		{"another program works", time.Hour, true, 90, false},
		{"that program pauses", 62 * time.Minute, true, 0, false},
		{"the signs of use end", 70 * time.Minute, false, 0, false},
		{"they do not return", 75 * time.Minute, false, 0, true},
	} {
		g := &snapshot.Gang{End: &snapshot.End{At: ended}, Members: []*snapshot.Pod{
			{GPUsInUse: step.inUse, GPUUtilization: snapshot.Utilization{Measured: true, Percent: step.percent}},
		}}
		g.Ray.Cluster.UID, g.Ray.Status = "cluster", &snapshot.RayStatus{Fresh: true}
		now := ended.Add(step.after)
		record.setUseAfterEnd(g, &Observations{}, now, now.Before)
		if g.IsAbandoned() != step.isAbandoned {
			t.Errorf("%s: got abandoned %t", step.what, g.IsAbandoned())
		}
	}
}

// Somebody may have started a program while the manager restarted.
func TestNewLeaderWaitsForTheHeadOfAFinishedJob(t *testing.T) {
	for _, hasAnswered := range []bool{true, false} {
		var record Gang
		seen := &Observations{}
		isAbandoned := func(after time.Duration, answers bool) bool {
			g, now := &snapshot.Gang{End: &snapshot.End{At: takeover.Add(-time.Hour)}}, takeover.Add(after)
			g.Ray.Cluster.UID, g.Ray.Status = "cluster", &snapshot.RayStatus{Fresh: answers}
			record.setUseAfterEnd(g, seen, now, now.Before)
			return g.IsAbandoned()
		}
		before := isAbandoned(-time.Minute, hasAnswered)
		seen.HandedOverAt, seen.TakenOverAt = takeover.Add(-time.Minute), takeover
		if first, later := isAbandoned(0, false), isAbandoned(2*time.Minute, false); !before || first == hasAnswered || !later {
			t.Errorf("head has answered: %t; abandoned before the restart: %t, at first: %t, later: %t", hasAnswered, before, first, later)
		}
	}
}
