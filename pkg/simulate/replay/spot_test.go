package replay

import (
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

const day = 24 * time.Hour

// withSpot adds a Spot group whose nodes cost half a dollar per hour.
func withSpot(r *Replay, lifetime time.Duration) *Replay {
	spot := r.Config.NodeGroups[0]
	spot.Name, spot.HourlyPrice = "g5-xlarge-spot", new(v1alpha1.Dollars(500_000))
	r.Config.NodeGroups = append(r.Config.NodeGroups, spot)
	r.SpotLifetimes = map[string]time.Duration{spot.Name: lifetime}
	return r
}

// TestSpotShortage: two jobs that can use only Spot instances lose them together, and wait until the pool has some again.
func TestSpotShortage(t *testing.T) {
	r := replayOf(t, "9", "job,submit_s,duration_s,gpus,checkpoint_s\na,0,1,1,60\nb,600,1,1,60")
	r.SpotLifetimes, r.SpotShortage = map[string]time.Duration{"g5-xlarge": 10 * day}, 6*time.Hour
	for k := range r.Jobs {
		r.Jobs[k].Duration = r.nextShortage("g5-xlarge", 0) + time.Hour
	}
	for _, s := range compare(t, r) {
		checkNear(t, s.Name+": interruptions", float64(s.Interruptions), 2)
		if wait := time.Duration(s.Waits[0].Median); wait < 6*time.Hour || wait > 7*time.Hour {
			t.Errorf("%s: the jobs waited for %s, want a little more than the shortage", s.Name, wait)
		}
	}
}

func TestOneShortageInEachLifetime(t *testing.T) {
	r := &Replay{SpotLifetimes: map[string]time.Duration{"spot": day}, SpotShortage: time.Hour}
	var empty time.Duration
	for at := time.Duration(0); at < 100*day; at += 10 * time.Minute {
		if r.isPoolEmpty("spot", at) {
			empty += 10 * time.Minute
		}
	}
	checkNear(t, "hours without instances", empty.Hours(), 100)
}

// TestKarpenterReturnsToSpot: a job of 100 hours starts in the only hour in which the cheaper group is sold out.
func TestKarpenterReturnsToSpot(t *testing.T) {
	for name, c := range map[string]struct {
		checkpoints    string
		startsOnSpot   bool
		moves, dollars float64
	}{
		"saves on eviction":    {"120,", false, 1, 50.7},
		"periodic checkpoints": {",1800", false, 1, 50.7},
		"no checkpoints":       {",", false, 0, 100.15},
		"from Spot to Spot":    {"120,", true, 0, 100.15},
	} {
		r := withSpot(replayOf(t, "9", "job,submit_s,duration_s,gpus,checkpoint_s,checkpoint_interval_s\na,0,360000,1,"+c.checkpoints), 3650*day)
		r.Refusals = []Refusal{{Where: "g5-xlarge-spot", Until: time.Hour}}
		if c.startsOnSpot {
			r.SpotLifetimes["g5-xlarge"] = 3650 * day
		}
		got := r.Consolidating()
		checkNear(t, name+": moves", float64(got.Moves), c.moves)
		checkNear(t, name+": dollars", got.Dollars, c.dollars)
	}
}

// TestPriceOfAMove: a job with two GPUs is moved after 40 minutes, and its new pods are bound at once.
func TestPriceOfAMove(t *testing.T) {
	for checkpoints, minutes := range map[string]float64{"300,": 5, ",1800": 10, ",": 40} {
		r := replayOf(t, "9", "job,submit_s,duration_s,gpus,checkpoint_s,checkpoint_interval_s\na,0,3600,2,"+checkpoints)
		var events timeline.Events
		l, at := r.newLedger(&events, func(*run) {}), traceStart.Add(40*time.Minute)
		l.start(l.runs[0], traceStart, &events, nil)
		l.stop(l.runs[0], at, moved)
		l.start(l.runs[0], at, &events, func() error { return nil })
		if err := events.Run(traceStart.Add(day)); err != nil {
			t.Fatal(err)
		}
		got := l.result("")
		checkNear(t, checkpoints+": wait in minutes", minutesOf(got.MeanWait), minutes)
		checkNear(t, checkpoints+": lost GPU minutes", got.GPUHoursLostByMoves*60, 2*minutes)
	}
}

// TestLargeGangReturnsToSpot: a gang loses its 16 nodes once a day, which are more pods than the default backoffLimit allows.
func TestLargeGangReturnsToSpot(t *testing.T) {
	r := withSpot(replayOf(t, "16", "job,submit_s,duration_s,gpus,checkpoint_s\na,0,360000,16,120"), day)
	r.SpotShortage = time.Hour
	got := compare(t, r)[0]
	if share := got.Dollars / 1600; share > 0.6 {
		t.Errorf("after %d moves, the gang has paid %.2f of the on-demand price, want at most 0.6", got.Moves, share)
	}
}
