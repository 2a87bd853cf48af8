package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

const (
	day = 24 * time.Hour
	// spotShare is the price of a Spot instance as a share of the on-demand price.
	spotShare = 0.45
	// delayFactor is how many times its on-demand price the GPU time counts by which a job is delayed.
	delayFactor = 4
)

// spotRules are what capmgr's own choice is compared with.
var spotRules = []replay.SpotRule{replay.SpotWithCheckpoints, replay.AlwaysSpot, replay.NeverSpot}

var longGang = []workload{
	{name: "declared", jobs: []replay.Job{{Name: "train", GPUs: 8, Duration: 2 * day, Expected: 2 * day}}},
	{name: "undeclared", jobs: []replay.Job{{Name: "train", GPUs: 8, Duration: 2 * day}}},
}

func (e experiment) hasSpot() bool { return e.spotLifetime > 0 }

func bothKinds(w workload) []group {
	if !w.isSmall() {
		return nil
	}
	return []group{{name: "g5-xlarge", maxNodes: 2000}, {name: "g5-xlarge-spot", maxNodes: 2000}}
}

// addSpot gives the second node group Spot instances.
func addSpot(r *replay.Replay, lifetime time.Duration) {
	g := &r.Config.NodeGroups[1]
	g.HourlyPrice = new(v1alpha1.Dollars(math.Round(spotShare * r.GPUPrice() * 1e6)))
	r.SpotLifetimes = map[string]time.Duration{g.Name: lifetime}
}

// checkpointsInOneOf lets one of every n jobs save a checkpoint every 30 minutes.
func checkpointsInOneOf(n int) func(*replay.Replay) {
	return func(r *replay.Replay) {
		for k := 0; k < len(r.Jobs); k += n {
			r.Jobs[k].CheckpointInterval = 30 * time.Minute
		}
	}
}

// spotRun is the result of one way to choose between Spot and on-demand instances.
type spotRun struct {
	*replay.Result
	// cost is the whole bill plus the price of the delays. It is infinite if a job never finishes.
	cost float64
}

func spotRunOf(r *replay.Replay, result *replay.Result) spotRun {
	if result.Unfinished > 0 {
		return spotRun{result, math.Inf(1)}
	}
	gpus := 0
	for _, j := range r.Jobs {
		gpus += j.GPUs
	}
	delayedGPUHours := float64(gpus) * time.Duration(result.MeanWaitPerGPU).Hours()
	return spotRun{result, result.Dollars + delayFactor*delayedGPUHours*r.GPUPrice()/spotShare}
}

// runSpot runs capmgr and the gang scheduler with Cluster Autoscaler, without a rule and with each of the spotRules.
func (m *measurement) runSpot(ctx context.Context, e experiment) error {
	r, err := e.replay(m.workload)
	if err != nil {
		return err
	}
	m.spot, m.referenceSpot = map[replay.SpotRule]spotRun{}, map[replay.SpotRule]spotRun{}
	for _, rule := range append([]replay.SpotRule{""}, spotRules...) {
		r.Spot, r.Baselines = rule, replay.BaselineSettings{OwnDefaults: true, Spot: rule}
		result, _, err := r.Capmgr(ctx)
		if err != nil {
			return fmt.Errorf("run %s in the experiment %s: %w", m.name, e.name, err)
		}
		m.spot[rule], m.referenceSpot[rule] = spotRunOf(r, result), spotRunOf(r, r.GangsOnly())
	}
	return nil
}

// spotBill returns capmgr's whole bill relative to its bill on on-demand instances.
func (m *measurement) spotBill() float64 {
	if m.spot[""].Unfinished > 0 {
		return math.Inf(1)
	}
	return m.spot[""].Dollars / m.spot[replay.NeverSpot].Dollars
}

// relativeCost returns the cost of a run relative to capmgr with Spot for exactly the jobs with checkpoints.
func (m *measurement) relativeCost(r spotRun) float64 {
	return r.cost / m.spot[replay.SpotWithCheckpoints].cost
}

func (s series) printSpot(out io.Writer) {
	s.printTable(out, []column{
		{name: "whole bill", cell: func(m *measurement) string { return dollars(m.spot[""].Dollars) }},
		s.factor("against never Spot", (*measurement).spotBill),
		{name: "interruptions", cell: func(m *measurement) string { return fmt.Sprint(m.spot[""].Interruptions) }},
		s.duration("mean wait", func(m *measurement) replay.Seconds { return m.spot[""].MeanWait }),
		s.duration("weighted by GPUs", func(m *measurement) replay.Seconds { return m.spot[""].MeanWaitPerGPU }),
	})
	columns := []column{s.factor("cost with delays", func(m *measurement) float64 { return m.relativeCost(m.spot[""]) })}
	for _, rule := range spotRules {
		columns = append(columns, beside(
			s.factor("Spot: "+string(rule), func(m *measurement) float64 { return m.relativeCost(m.spot[rule]) }),
			s.factor("", func(m *measurement) float64 { return m.relativeCost(m.referenceSpot[rule]) })))
	}
	s.printTable(out, columns)
}
