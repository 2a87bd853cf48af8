package replay

import (
	"fmt"
	"testing"
	"time"
)

func minutesOf(s Seconds) float64 { return time.Duration(s).Minutes() }

// TestPlaceholders: the later jobs take the nodes of the placeholder pods, which get new ones until the last submission.
func TestPlaceholders(t *testing.T) {
	r := replayOf(t, "9", "job,submit_s,duration_s,gpus\na,0,36000,1\nb,3600,36000,2\nc,7200,36000,2")
	r.Baselines.PlaceholderGPUs = 2
	for _, s := range compare(t, r)[1:] {
		checkNear(t, s.Name+": wait of the later jobs", minutesOf(s.Waits[1].Longest), 0)
		checkNear(t, s.Name+": dollars until the last submission", s.TraceDollars, 3+5)
		checkNear(t, s.Name+": free GPUs afterwards", s.Hours[3].Wasted, 0)
	}
}

func TestIdleTimesOfBaselines(t *testing.T) {
	for name, c := range map[string]struct {
		configured            time.Duration
		settings              BaselineSettings
		autoscaler, karpenter float64
	}{
		"own defaults": {5 * time.Minute, BaselineSettings{OwnDefaults: true}, 10, 0},
		"configured":   {time.Hour, BaselineSettings{OwnDefaults: true}, 60, 60},
		"given":        {time.Hour, BaselineSettings{IdleTime: new(10 * time.Hour)}, 600, 600},
	} {
		r := replayOf(t, "9", "job,submit_s,duration_s,gpus\na,0,3600,1")
		r.Config.NodeGroups[0].ScaleDownAfterIdle.Duration, r.Baselines = c.configured, c.settings
		checkNear(t, name+": whole idle minutes with Cluster Autoscaler", float64(int(r.GangsOnly().GPUHours.Idle*60)), c.autoscaler)
		checkNear(t, name+": whole idle minutes with Karpenter", float64(int(r.Consolidating().GPUHours.Idle*60)), c.karpenter)
	}
}

func TestSpotRules(t *testing.T) {
	for rule, hourly := range map[SpotRule]float64{AlwaysSpot: 1.5, SpotWithCheckpoints: 2, NeverSpot: 3} {
		r := replayOf(t, "9", "job,submit_s,duration_s,gpus,checkpoint_interval_s\na,0,3600,2,600\nb,0,3600,1,")
		withSpot(r, 365*day)
		r.Spot, r.Baselines.Spot = rule, rule
		for _, s := range compare(t, r) {
			checkNear(t, fmt.Sprint(s.Name, ": ", rule), s.Dollars, 1.15*hourly)
		}
	}
}

// TestImagePull: the first job waits for the image, and the second one finds it on the idle node.
func TestImagePull(t *testing.T) {
	r := replayOf(t, "9", "job,submit_s,duration_s,gpus\na,0,3600,2\nb,4200,3600,1")
	r.PullTime = 5 * time.Minute
	for _, s := range compare(t, r) {
		checkNear(t, s.Name+": whole minutes of the first wait", float64(int(minutesOf(s.Waits[1].Longest))), 9)
		checkNear(t, s.Name+": second wait", minutesOf(s.Waits[0].Longest), 0)
		checkNear(t, s.Name+": useful GPU minutes", s.GPUHours.Running*60, 180)
	}
}
