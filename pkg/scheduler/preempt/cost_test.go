package preempt_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func aged(age time.Duration, g *snapshot.Gang) *snapshot.Gang {
	for _, p := range g.Members {
		p.Started = now.Add(-age)
	}
	return g
}

func withBudget(allows int, g *snapshot.Gang) *snapshot.Gang {
	g.Members[0].DisruptionBudget, g.Members[0].DisruptionsAllowed = "budget", allows
	return g
}

// TestOrderOfVictims lets a queue reclaim its quota from the queues x and y. It has waited for longer than any budget protects.
func TestOrderOfVictims(t *testing.T) {
	for name, test := range map[string]struct {
		build func(fixture)
		gpus  []int64
		want  string
	}{
		"a lower priority before a smaller loss": {func(f fixture) {
			f.running("a", "x", 1, f.node("n1", 1)).Priority = 75
			f.running("b", "x", 4, f.node("n2", 4))
		}, []int64{1}, "b-0"},
		"two of a lower priority before one of many with a higher priority": {func(f fixture) {
			for k := range 20 {
				f.running(fmt.Sprint("a", k), "x", 2, f.node(fmt.Sprintf("m%02d", k), 2)).Priority = 75
			}
			n := f.node("n", 2)
			f.running("b", "x", 1, n)
			f.running("c", "x", 1, n)
		}, []int64{2}, "b-0 c-0"},
		"a lower priority before an elastic pod that would preempt it": {func(f fixture) {
			a := f.running("a", "x", 1, f.node("n1", 1), f.node("n2", 1))
			a.Priority, a.Groups[0].Min = 75, 1
			f.running("b", "x", 1, f.node("n3", 1))
		}, []int64{1}, "b-0"},
		"a priority does not shift the loss to another queue": {func(f fixture) {
			aged(time.Minute, f.running("a", "x", 1, f.node("n1", 1))).Priority = 75
			f.running("b", "y", 1, f.node("n2", 1))
			f.running("cpu", "x", 0, f.node("n3", 0))
		}, []int64{1}, "a-0"},
		"a large young gang before a small old one": {func(f fixture) {
			f.running("a", "x", 1, f.node("n1", 1))
			aged(time.Minute, f.running("b", "x", 2, f.node("n2", 2)))
		}, []int64{1}, "b-0"},
		"two young gangs before an old one": {func(f fixture) {
			f.running("a", "x", 2, f.node("n1", 2))
			n := f.node("n2", 2)
			aged(time.Minute, f.running("b", "x", 1, n))
			aged(time.Minute, f.running("c", "y", 1, n))
		}, []int64{2}, "b-0 c-0"},
		"an old gang with checkpoints before a younger one without": {func(f fixture) {
			f.running("a", "x", 1, f.node("n1", 1))
			aged(9*time.Hour, f.running("b", "x", 1, f.node("n2", 1))).CheckpointInterval = time.Minute
		}, []int64{1}, "b-0"},
		"a higher priority before a budget": {func(f fixture) {
			withBudget(0, f.running("a", "x", 1, f.node("n1", 1)))
			f.running("b", "x", 1, f.node("n2", 1)).Priority = 75
		}, []int64{1}, "b-0"},
		"no more on one node than a budget allows": {func(f fixture) {
			n := f.node("n1", 3)
			withBudget(1, f.running("a", "x", 1, n))
			withBudget(1, f.running("b", "x", 1, n))
			f.running("c", "x", 1, n)
		}, []int64{2}, "a-0 c-0"},
		"as few beyond a budget as possible": {func(f fixture) {
			withBudget(0, f.running("a", "x", 1, f.node("n1", 1)))
			withBudget(0, f.running("b", "x", 1, f.node("n2", 1)))
			f.running("c", "x", 1, f.node("n3", 1))
		}, []int64{1, 1}, "a-0 c-0"},
		"elastic pods beyond the borrowed GPUs instead of their gang": {func(f fixture) {
			f.Queues[1].Quota.MilliGPU = 3000
			n := f.node("n1", 4)
			f.running("a", "x", 1, n, n, n, n).Groups[0].Min = 1
		}, []int64{2}, "a-1 a-2"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture()
			f.queue("q", 8)
			f.queue("x", 0).DisruptionBudgetTimeout = new(time.Hour)
			f.queue("y", 0)
			test.build(f)
			victims, _, err := f.cluster().Evict(preemptor("q", 50, test.gpus...))
			if got := names(victims); got != test.want || err != nil {
				t.Errorf("got %q and %v, want %q", got, err, test.want)
			}
		})
	}
}
