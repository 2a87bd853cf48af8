package replay

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// equalJobs returns jobs that need one GPU for an hour.
func equalJobs(t *testing.T, maxNodes string, count int, interval time.Duration) *Replay {
	t.Helper()
	r := replayOf(t, maxNodes, "job,submit_s,duration_s,gpus\n0,0,3600,1")
	for k := 1; k < count; k++ {
		r.Jobs = append(r.Jobs, Job{Name: fmt.Sprint(k), GPUs: 1, Submit: time.Duration(k) * interval, Duration: time.Hour})
	}
	return r
}

func TestDecisionsDoNotGrowWithTheBacklog(t *testing.T) {
	r := equalJobs(t, "100", 2000, 0)
	c, err := r.newCapmgrRun()
	if err != nil {
		t.Fatal(err)
	}
	most := 0
	r.Progress = func(int) { most = max(most, len(c.statuses)) }
	if err := c.runToEnd(t.Context()); err != nil {
		t.Fatal(err)
	}
	if most > 700 {
		t.Errorf("one decision had %d jobs, want at most 700", most)
	}
	for _, s := range []*Result{c.result("capmgr"), r.GangsOnly(), r.PodByPod(), r.Consolidating()} {
		checkNear(t, s.Name+": useful GPU-hours", s.GPUHours.Running, 2000)
		checkNear(t, s.Name+": mean wait in hours", time.Duration(s.MeanWait).Hours(), 9.5+4.0/60)
	}
}

func TestLongBacklogDelaysNoJobThatCanStart(t *testing.T) {
	r := equalJobs(t, "700", 700, 0)
	checkNear(t, "longest wait in minutes", minutesOf(compare(t, r)[0].Waits[0].Longest), 4)
}

func TestLongReplaysAreRefusedBeforeTheRun(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for want, r := range map[string]*Replay{
		"context canceled":                equalJobs(t, "100", 100_000, time.Second),
		"at most 100000 can be simulated": equalJobs(t, "100", 100_001, time.Hour),
		"simulate at most the first":      equalJobs(t, "5000", 50_000, time.Second),
	} {
		if _, err := r.Compare(ctx); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}
