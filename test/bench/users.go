package main

import (
	"context"
	"fmt"

	"github.com/capmgr/capmgr/test/bench/team"
)

// maxCostOfTurns limits how long a cycle with the labels of users takes, relative to one without them.
const maxCostOfTurns = 1.2

// costOfTurns compares two teams whose jobs differ only in their user labels.
func costOfTurns(_ context.Context, b *bench) (out []measure, _ error) {
	const gpus, jobs, users = 100, 1000, 50
	for _, c := range []struct {
		obstacle string
		isSweep  bool
	}{
		{"maxGPUs", false}, {"limit of the Queue", false}, {"monthly budget", false}, {"fixed nodes, with protected borrowers", false},
		{"maxGPUs", true}, {"limit of the Queue", true},
	} {
		name := c.obstacle
		if c.isSweep {
			name += ", equal jobs in one queue"
		}
		var teams [2]*team.Team
		for k, users := range []int{0, users} {
			var err error
			backlog := team.Backlog{Jobs: jobs, Users: users, IsSweep: c.isSweep}
			if teams[k], _, err = team.Waiting(gpus, backlog, team.ObstacleNamed(c.obstacle)); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
		without, ratios := sideBySide(teams, b.rounds)
		out = append(out, over(name+": without labels", "CPU ms", 0, without), over(name+": with labels", "times", maxCostOfTurns, ratios))
	}
	return out, nil
}
