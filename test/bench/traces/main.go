// Command traces writes made-up traces into a folder, so that costs and predicted start times can be checked without the real traces,
// which are not part of the repository. Every run writes the same files.
package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// cluster describes the users who submit the jobs of one trace.
type cluster struct {
	name                              string
	jobs, queues, largestGang         int
	submissionsPerHour, medianMinutes float64
}

var clusters = []cluster{
	{name: "large", jobs: 2400, queues: 8, largestGang: 32, submissionsPerHour: 15, medianMinutes: 90},
	{name: "long-jobs", jobs: 200, queues: 1, largestGang: 4, submissionsPerHour: 0.5, medianMinutes: 240},
	{name: "short-jobs", jobs: 800, queues: 1, largestGang: 4, submissionsPerHour: 5, medianMinutes: 10},
	{name: "gangs", jobs: 400, queues: 2, largestGang: 8, submissionsPerHour: 1.5, medianMinutes: 60},
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: traces FOLDER")
		os.Exit(2)
	}
	for k, c := range clusters {
		random := rand.New(rand.NewPCG(1, uint64(k))) //nolint:gosec // Every run has to draw the same numbers.
		if err := os.WriteFile(filepath.Join(os.Args[1], c.name+".csv"), c.trace(random), 0o600); err != nil {
			fmt.Fprintln(os.Stderr, "write a trace:", err)
			os.Exit(1)
		}
	}
}

// trace returns jobs with the traits of the public traces: more of them arrive by day, some arrive in bursts, most have one GPU, and a
// few long ones use most of the GPU time.
func (c cluster) trace(random *rand.Rand) []byte {
	const burstShare, gangShare, longestMinutes = 0.3, 0.3, 48 * 60
	csv, hours, queue := []byte("job,submit_s,duration_s,gpus,queue\n"), 0.0, 0
	for job := range c.jobs {
		rate := 120.0
		if random.Float64() >= burstShare {
			rate, queue = c.submissionsPerHour*(1+0.6*math.Sin(2*math.Pi*hours/24)), random.IntN(c.queues)
		}
		hours += random.ExpFloat64() / rate
		gpus := 1
		for grows := random.Float64() < gangShare; grows && gpus < c.largestGang; grows = random.IntN(2) == 0 {
			gpus *= 2
		}
		minutes := min(longestMinutes, c.medianMinutes*math.Exp(1.8*random.NormFloat64()))
		csv = fmt.Appendf(csv, "%d,%.0f,%.0f,%d,team-%d\n", job, hours*3600, math.Ceil(minutes*60), gpus, queue)
	}
	return csv
}
