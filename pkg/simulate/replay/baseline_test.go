package replay

import (
	"strings"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// onLargeNodes returns jobs on nodes with four GPUs for one dollar per hour. Each node costs $0.15 to boot and to idle.
func onLargeNodes(t *testing.T, trace string) *Replay {
	t.Helper()
	r := replayOf(t, "9", trace)
	r.Config.NodeGroups[0].Name = "g5-12xlarge"
	return r
}

// onBothSizes returns jobs on some nodes with one GPU for one dollar per hour, and on nodes with four GPUs for $5.672.
func onBothSizes(t *testing.T, smallNodes, trace string) *Replay {
	t.Helper()
	r := replayOf(t, smallNodes, trace)
	large := r.Config.NodeGroups[0]
	large.Name, large.HourlyPrice, large.MaxNodes = "g5-12xlarge", nil, new(int32(9))
	r.Config.NodeGroups = append(r.Config.NodeGroups, large)
	return r
}

// TestGPUsPerPod: two nodes have one free GPU each. These are enough for two pods, but not for one pod with two GPUs.
func TestGPUsPerPod(t *testing.T) {
	const twoNodes = "job,submit_s,duration_s,gpus,gpus_per_pod\na,0,36000,6,3\n"
	for job, wantNode := range map[string]bool{"b,3600,600,2,": false, "b,3600,600,2,2": true} {
		for _, s := range compare(t, onLargeNodes(t, twoNodes+job)) {
			if wait := time.Duration(s.Waits[0].Longest); wait >= 4*time.Minute != wantNode {
				t.Errorf("%s: job %s waited for %s", s.Name, job, wait)
			}
			checkNear(t, s.Name+": useful GPU-hours", s.GPUHours.Running, 60+2.0/6)
		}
	}
}

// TestLargePodsDoNotKeepSmallNodes: the cluster may have one node, and the second job cannot use the node of the first.
func TestLargePodsDoNotKeepSmallNodes(t *testing.T) {
	r := onBothSizes(t, "9", "job,submit_s,duration_s,gpus,gpus_per_pod\na,0,600,1,1\nb,60,600,4,4")
	r.Config.Limits.MaxNodes = new(int32(1))
	compare(t, r) // It fails if a job never finishes.
}

// TestConsolidation has traces in which half of two nodes with four GPUs becomes free after an hour.
func TestConsolidation(t *testing.T) {
	const header = "job,submit_s,duration_s,gpus,gpus_per_pod,checkpoint_s\n"
	for name, c := range map[string]struct {
		jobs      string
		evictions int
		dollars   float64
	}{
		"checkpoints":    {"a,0,36000,2,,120\nx,0,3600,2,,\nb,0,36000,2,,120\ny,0,3600,2,,", 1, 10.15 + 1.2},
		"no checkpoints": {"a,0,36000,2,,\nx,0,3600,2,,\nb,0,36000,2,,\ny,0,3600,2,,", 0, 2 * 10.15},
		"one can move":   {"a,0,36000,2,,\nx,0,3600,2,,\nb,0,36000,2,,120\ny,0,3600,2,,", 1, 10.15 + 1.2},
		"pods too large": {"a,0,36000,3,3,120\nx,0,3600,1,,\nb,0,36000,2,2,120\ny,0,3600,2,,", 0, 2 * 10.15},
	} {
		t.Run(name, func(t *testing.T) {
			got := onLargeNodes(t, header+c.jobs).Consolidating()
			checkNear(t, "evictions", float64(got.Evictions), float64(c.evictions))
			checkNear(t, "dollars", got.Dollars, c.dollars)
			checkNear(t, "lost GPU-hours", got.GPUHours.Evicted, 0)
			checkNear(t, "GPU minutes for checkpoints", got.GPUHours.Incomplete*60, float64(c.evictions)*2*2)
		})
	}
}

// TestConsolidationReplacesNodes: a job is left alone on a large node. It moves when a small node is ready for it.
func TestConsolidationReplacesNodes(t *testing.T) {
	got := onBothSizes(t, "9", "job,submit_s,duration_s,gpus,gpus_per_pod,checkpoint_s\na,0,3600,3,3,\nb,600,36000,1,,120").Consolidating()
	checkNear(t, "evictions", float64(got.Evictions), 1)
	checkNear(t, "wait in minutes", time.Duration(got.Waits[0].Longest).Minutes(), 2)
	checkNear(t, "dollars", got.Dollars, 5.672*(4+60+5+4+2.5)/60+(4+2+600-63+5)/60.0)
}

// TestDisruptionBudget: Karpenter removes a tenth of the empty nodes at a time, and never the minimum of a group.
func TestDisruptionBudget(t *testing.T) {
	r := replayOf(t, "10", "job,submit_s,duration_s,gpus\na,0,3600,10\nb,7200,60,2")
	r.Config.NodeGroups[0].MinNodes = 2
	got := r.Consolidating()
	checkNear(t, "wait of the second job", float64(got.Waits[0].Longest), 0)
	// The first node goes at 4,165 s: after the idle time, the next search, and its validation. It uses up the budget, so each
	// further node needs another search and another validation.
	checkNear(t, "node minutes", got.TraceDollars*60, (2*7200+8*4165+20*(1+2+3+4+5+6+7)-10)/60.0)
}

func TestSurcharge(t *testing.T) {
	const header, dearer = "job,submit_s,duration_s,gpus,gpus_per_pod\n", 5.672/4 - 1
	for name, c := range map[string]struct {
		jobs           string
		inTrace, total float64
	}{
		"enough small nodes":  {"a,0,36000,2,", 0, 0},
		"too few small nodes": {"a,0,36000,6,\nb,18000,0,1,", 5 * 4 * dearer, 10 * 4 * dearer},
		"large pods":          {"a,0,36000,2,2", 0, 10 * 2 * dearer},
	} {
		inTrace, total := onBothSizes(t, "2", header+c.jobs).Surcharge()
		checkNear(t, name+": until the last submission", inTrace, c.inTrace)
		checkNear(t, name+": in total", total, c.total)
	}
}

// TestPartsOfTheWait: a large job waits for a boot, and a small one is interrupted.
func TestPartsOfTheWait(t *testing.T) {
	r := replayOf(t, "9", "job,submit_s,duration_s,gpus\nlarge,0,3600,3\nsmall,0,3600,1")
	var events timeline.Events
	l := r.newLedger(&events, func(*run) {})
	large, small := l.runs[0], l.runs[1]
	at := func(minutes int) time.Time { return traceStart.Add(time.Duration(minutes) * time.Minute) }
	l.start(large, at(4), &events, func() error { return nil })
	l.start(small, at(4), &events, nil)
	l.stop(small, at(34), interrupted)
	l.start(small, at(40), &events, func() error { return nil })
	if err := events.Run(at(100)); err != nil {
		t.Fatal(err)
	}
	got, minutes := l.result(""), func(s Seconds) float64 { return time.Duration(s).Minutes() }
	checkNear(t, "mean wait", minutes(got.MeanWait), (4+40)/2)
	checkNear(t, "pending", minutes(got.MeanPending), (4+10)/2)
	checkNear(t, "lost work", minutes(got.MeanLostWork), 30/2)
	checkNear(t, "mean wait per GPU", minutes(got.MeanWaitPerGPU), (3*4+40)/4)
	checkNear(t, "longest wait of small jobs", minutes(got.Waits[0].Longest), 40)
	checkNear(t, "longest time that a small job was pending", minutes(got.Waits[0].LongestPending), 10)
}

func TestCaveatNamesTheCause(t *testing.T) {
	r := replayOf(t, "9", "job,submit_s,duration_s,gpus\na,0,60,1")
	r.Config.Defaults.Scaling = nil
	c, err := r.Compare(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Caveat(); !strings.Contains(got, string(plan.PurchasesDisabled)) || !strings.Contains(got, "scaling") {
		t.Errorf("got %q, want the reason why no nodes are bought", got)
	}
}
