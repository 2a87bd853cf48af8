package replay

import (
	"fmt"
	"testing"
	"time"
)

// stream returns a long job with some GPUs, and a short job at every interval.
func stream(t *testing.T, gpus int, interval time.Duration) *Replay {
	t.Helper()
	const jobs = 60
	r := replayOf(t, "200", "job,submit_s,duration_s,gpus\nlong,0,1,1")
	r.Jobs[0].GPUs, r.Jobs[0].Duration, r.Baselines.OwnDefaults = gpus, (jobs+1)*interval, true
	for k := range jobs {
		r.Jobs = append(r.Jobs, Job{Name: fmt.Sprint(k), GPUs: 1, Submit: time.Duration(k+1) * interval, Duration: time.Minute})
	}
	return r
}

func TestSmallClustersPayNoMoreThanWithClusterAutoscaler(t *testing.T) {
	for _, gpus := range []int{2, 8, 20} {
		for _, interval := range []time.Duration{3 * time.Minute, 9 * time.Minute, 18 * time.Minute} {
			systems := compare(t, stream(t, gpus, interval))
			got, other := systems[0], systems[1]
			if got.TraceDollars > 1.01*other.TraceDollars || minutesOf(got.MeanWait-other.MeanWait) > 0.5 {
				t.Errorf("%d GPUs and a job every %s: got $%.1f and a wait of %.1f minutes, against $%.1f and %.1f minutes",
					gpus, interval, got.TraceDollars, minutesOf(got.MeanWait), other.TraceDollars, minutesOf(other.MeanWait))
			}
		}
	}
}

func TestLargeClustersBuySpareGPUs(t *testing.T) {
	r := stream(t, 60, 6*time.Minute)
	for k := range r.Jobs {
		r.Jobs[k].Duration = 10 * time.Hour // No job leaves an idle node to the next one.
	}
	checkNear(t, "median wait", minutesOf(compare(t, r)[0].Waits[0].Median), 0)
}
