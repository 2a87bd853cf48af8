package main

import (
	"context"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/capmgr/capmgr/test/bench/team"
)

// teamSize is a size of the example team.
type teamSize struct{ gpus, waiting int }

var (
	ordinaryTeam = teamSize{gpus: 100, waiting: 100}
	largeTeam    = teamSize{gpus: 1000, waiting: 1000}
)

// These limit what planning the purchase for one job may cost. Like the limits of the obstacles, they leave about half as much again.
const maxAllocationsPerPurchase, maxEvaluatedPerPurchase = 13_500, 1200

// scale converts a limit for one job of the ordinary team. A search for victims looks at every node, so it may grow with the cluster.
func (s teamSize) scale(limit int64) int64 { return limit * int64(s.gpus/ordinaryTeam.gpus) }

// measure judges the example team by counts that do not depend on the processor. The times are only reported.
func (s teamSize) measure(_ context.Context, b *bench) ([]measure, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	t, err := team.New(s.gpus)
	if err != nil {
		return nil, err
	}
	t.Measure() // The first cycle fills the caches of the fit check.
	first, times := cycles(t, b.rounds)
	jobs := 0
	for _, count := range first.Reasons {
		jobs += count
	}
	name := fmt.Sprintf("purchases for %d jobs", jobs)
	out := []measure{
		over(name, "CPU ms", 0, times),
		perJob(name, "allocations", first.Allocations, jobs, s.scale(maxAllocationsPerPurchase)),
		perJob(name, "evaluations", first.Evaluated, jobs, s.scale(maxEvaluatedPerPurchase)),
	}
	for _, o := range team.Obstacles {
		t, idle, err := team.Waiting(s.gpus, team.Backlog{Jobs: s.waiting}, o)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", o.Name, err)
		}
		c, times := cycles(t, b.rounds)
		allocations, evaluated := c.Allocations-idle.Allocations, c.Evaluated-idle.Evaluated
		b.say("%s: %.0f ms, %d allocations and %d evaluations", o.Name, milli(c.Processor), allocations, evaluated)
		out = append(out,
			over(fmt.Sprintf("%s: a cycle with %d waiting jobs", o.Name, s.waiting), "CPU ms", 0, times),
			perJob(o.Name, "allocations", allocations, s.waiting, s.scale(o.MaxAllocations)),
			perJob(o.Name, "evaluations", evaluated, s.waiting, s.scale(o.MaxEvaluated)))
	}
	return out, nil
}

// cycles repeats a cycle, and returns the last one with the times of all.
func cycles(t *team.Team, rounds int) (last team.Cycle, times []float64) {
	for range rounds {
		last = t.Measure()
		times = append(times, milli(last.Processor))
	}
	return last, times
}

// sideBySide returns the time of the first team's cycle in each round, and how many times as long the second team takes. Their cycles
// alternate, so that a busy machine slows both.
func sideBySide(teams [2]*team.Team, rounds int) (first, ratios []float64) {
	const cyclesPerRound = 5
	for range rounds {
		var sums [2]time.Duration
		for k := range 2 * cyclesPerRound {
			runtime.GC() // One team must not pay for the garbage of the other.
			sums[k%2] += teams[k%2].Measure().Processor
		}
		first, ratios = append(first, milli(sums[0])/cyclesPerRound), append(ratios, float64(sums[1])/float64(sums[0]))
	}
	return first, ratios
}

func perJob(name, unit string, count int64, jobs int, limit int64) measure {
	return over(name+": "+unit, "per job", float64(limit), []float64{float64(count) / float64(jobs)})
}
