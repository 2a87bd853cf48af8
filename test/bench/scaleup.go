package main

import (
	"context"
	"fmt"
	"math"

	"github.com/capmgr/capmgr/test/bench/scaleup"
)

const (
	// maxEstimatorRatio is the maximum CPU time in relation to Cluster Autoscaler's estimator. A single greedy pass needs about
	// 0.12, and the search for a cheaper purchase may add a little. Repeating it in each of four equal zones would exceed the limit.
	maxEstimatorRatio = 0.2
	// maxOptimumRatio is the maximum average cost in relation to the optimum.
	maxOptimumRatio = 1.05
)

// scaleUp measures the planning of nodes for 200 gangs, and Cluster Autoscaler's estimator for the same pods and node
// groups.
func scaleUp(_ context.Context, b *bench) ([]measure, error) {
	var capmgr, estimator, ratio, nodes, cost []float64
	for round := range b.rounds {
		t, err := scaleup.Measure(200, 4, uint64(round)) //nolint:gosec // a few
		if err != nil {
			return nil, err
		}
		b.say("round %d of %d: %d nodes for $%.2f/h; the estimator: %d for $%.2f/h", round+1,
			b.rounds, t.Ours.Nodes, t.Ours.Dollars, t.Theirs.Nodes, t.Theirs.Dollars)
		capmgr, estimator = append(capmgr, milli(t.Capmgr)), append(estimator, milli(t.Estimator))
		ratio = append(ratio, t.Capmgr.Seconds()/t.Estimator.Seconds())
		nodes = append(nodes, float64(t.Ours.Nodes)/float64(t.Theirs.Nodes))
		cost = append(cost, math.Round(1e9*t.Ours.Dollars/t.Theirs.Dollars)/1e9)
	}
	return []measure{
		over("planning", "CPU ms", 0, capmgr),
		over("Cluster Autoscaler's estimator", "CPU ms", 0, estimator),
		over("planning / estimator", "ratio", maxEstimatorRatio, ratio),
		over("nodes / estimator", "ratio", 1, nodes),
		over("cost / estimator", "ratio", 1, cost),
	}, nil
}

// scaleUpOptimum compares the planned nodes for small gangs with the cheapest possible ones.
func scaleUpOptimum(_ context.Context, b *bench) ([]measure, error) {
	var nodes, cost []float64
	for round := range b.rounds {
		gap, err := scaleup.Compare(200, uint64(round)) //nolint:gosec // a few
		if err != nil {
			return nil, fmt.Errorf("round %d: %w", round+1, err)
		}
		nodes, cost = append(nodes, gap.Nodes), append(cost, gap.Dollars)
	}
	return []measure{
		over("nodes / optimum", "ratio", maxOptimumRatio, nodes),
		over("cost / optimum", "ratio", maxOptimumRatio, cost),
	}, nil
}
