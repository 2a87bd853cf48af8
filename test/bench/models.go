package main

import (
	"context"
	"fmt"

	"github.com/capmgr/capmgr/test/bench/team"
)

// maxCostOfModels limits how long a cycle with three named GPU models takes, relative to one without them.
const maxCostOfModels = 1.5

// costOfModels compares two teams that differ only in whether their Queues name GPU models.
func costOfModels(_ context.Context, b *bench) (out []measure, _ error) {
	for _, obstacle := range []string{
		"maxGPUs", "maxGPUs, while other queues borrow", "hourly budget", "limit of the Queue", "fixed nodes, with protected borrowers",
	} {
		for _, jobs := range []int{10, 1000} {
			name := fmt.Sprintf("%s, %d jobs", obstacle, jobs)
			var teams [2]*team.Team
			for k, namesModels := range []bool{false, true} {
				var err error
				backlog := team.Backlog{Jobs: jobs, NamesModels: namesModels}
				if teams[k], _, err = team.Waiting(ordinaryTeam.gpus, backlog, team.ObstacleNamed(obstacle)); err != nil {
					return nil, fmt.Errorf("%s: %w", name, err)
				}
			}
			without, ratios := sideBySide(teams, b.rounds)
			allocations := float64(teams[1].Measure().Allocations) / float64(teams[0].Measure().Allocations)
			out = append(out, over(name+": without models", "CPU ms", 0, without), over(name+": with models", "times", maxCostOfModels, ratios),
				over(name+": allocations with models", "times", 0, []float64{allocations}))
		}
	}
	return out, nil
}
