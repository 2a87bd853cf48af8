package replay

import (
	"fmt"
	"slices"
	"time"
)

// Result describes how one system ran the jobs of a trace.
//
// A job's wait is the time from its submission to its end, minus its duration. The wait has two parts: the time in which the
// job is pending, and the time spent on work that an eviction or an interruption later destroys.
type Result struct {
	Name string `json:"name"`

	// Dollars is the cost of all nodes from launch to termination. GPUHours says how their GPU time was used.
	Dollars  float64 `json:"dollars"`
	GPUHours Usage   `json:"gpuHours"`

	Evictions int `json:"evictions"`
	// Unfinished counts the jobs that never ran to their end. Obstacle says why one of them is waiting, and is only set for capmgr.
	Unfinished int    `json:"unfinished"`
	Obstacle   string `json:"obstacle,omitempty"`

	// Waits has one entry for each range of gang sizes, and Hours one for each hour since the start of the trace.
	Waits []Waits `json:"waits"`
	Hours []Hour  `json:"hours"`

	// TraceDollars and TraceGPUHours are the cost and the useful work up to the submission of the last job. They leave out the
	// tail of the run, in which long jobs keep nodes running that no new jobs arrive to fill.
	TraceDollars  float64 `json:"traceDollars"`
	TraceGPUHours float64 `json:"traceGPUHours"`

	// Interruptions counts how often jobs lost a node to the cloud.
	Interruptions int `json:"interruptions"`
	// UsesSpot is true if the system has launched any Spot instance.
	UsesSpot bool `json:"-"`
	// UninterruptedSpot names the Spot node groups that the system has used, although no interruptions were simulated for them.
	UninterruptedSpot []string `json:"uninterruptedSpot,omitempty"`
	// Moves counts the evictions that only took a job to other nodes. GPUHoursLostByMoves is the work that they destroyed, plus the time
	// until the jobs ran again.
	Moves               int     `json:"moves"`
	GPUHoursLostByMoves float64 `json:"gpuHoursLostByMoves"`
	// MostEvictions is the highest number of evictions of one job.
	MostEvictions int `json:"mostEvictions"`

	// MeanWait is the sum of MeanPending and MeanLostWork.
	MeanWait     Seconds `json:"meanWaitSeconds"`
	MeanPending  Seconds `json:"meanPendingSeconds"`
	MeanLostWork Seconds `json:"meanLostWorkSeconds"`
	// MeanWaitPerGPU weights each job by its GPUs, because the few large gangs hardly affect the plain mean.
	MeanWaitPerGPU Seconds `json:"meanWaitPerGPUSeconds"`
	// WorstQueueWait is the longest mean wait of a queue.
	WorstQueueWait Seconds `json:"worstQueueWaitSeconds"`
}

// Waits describes how long the finished jobs in one size range waited.
type Waits struct {
	// MaxGPUs is zero for the largest gangs.
	MinGPUs int `json:"minGPUs"`
	MaxGPUs int `json:"maxGPUs"`
	Jobs    int `json:"jobs"`

	Mean    Seconds `json:"meanSeconds"`
	Median  Seconds `json:"medianSeconds"`
	P90     Seconds `json:"p90Seconds"`
	Longest Seconds `json:"longestSeconds"`
	// LongestPending is the longest wait if lost work is left out.
	LongestPending Seconds `json:"longestPendingSeconds"`
}

// Seconds is a duration that is written as a number of seconds.
type Seconds time.Duration

// MarshalJSON writes whole seconds.
func (s Seconds) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "%d", int64(time.Duration(s).Round(time.Second)/time.Second)), nil
}

// Sizes prints the range of gang sizes: "1 GPU", "2-4 GPUs" or "17+ GPUs".
func (w Waits) Sizes() string {
	switch w.MaxGPUs {
	case 1:
		return "1 GPU"
	case 0:
		return fmt.Sprintf("%d+ GPUs", w.MinGPUs)
	}
	return fmt.Sprintf("%d-%d GPUs", w.MinGPUs, w.MaxGPUs)
}

// sizes has the largest gang size for each row of Result.Waits. The last row has no upper bound.
var sizes = []int{1, 4, 8, 16}

// result returns the result of a system that has run all jobs.
func (l *ledger) result(name string) *Result {
	out := &Result{
		Name:          name,
		Dollars:       l.dollars,
		GPUHours:      l.usage,
		Hours:         l.hours,
		TraceDollars:  l.traceDollars,
		TraceGPUHours: l.traceGPUHours,

		Moves:               l.moves,
		GPUHoursLostByMoves: l.lostByMoves,
	}
	var finished []*run
	bySize, byQueue := make([][]*run, len(sizes)+1), map[string][]*run{}
	for _, r := range l.runs {
		out.Evictions += r.evictions
		out.Interruptions += r.interruptions
		out.MostEvictions = max(out.MostEvictions, r.evictions)
		if r.finished.IsZero() {
			out.Unfinished++
			continue
		}
		k, _ := slices.BinarySearch(sizes, r.GPUs)
		finished, bySize[k], byQueue[r.Queue] = append(finished, r), append(bySize[k], r), append(byQueue[r.Queue], r)
	}
	out.MeanWait, out.MeanPending = mean(finished, (*run).wait), mean(finished, (*run).pendingTime)
	out.MeanLostWork = out.MeanWait - out.MeanPending
	out.MeanWaitPerGPU = weightedMean(finished, (*run).wait, func(r *run) int { return r.GPUs })
	for _, runs := range byQueue {
		out.WorstQueueWait = max(out.WorstQueueWait, mean(runs, (*run).wait))
	}
	least := 1
	for k, runs := range bySize {
		w := Waits{MinGPUs: least}
		if k < len(sizes) {
			w.MaxGPUs, least = sizes[k], sizes[k]+1
		}
		if len(runs) > 0 {
			w.measure(runs)
			out.Waits = append(out.Waits, w)
		}
	}
	return out
}

func (r *run) wait() time.Duration { return r.finished.Sub(r.submitted) - r.Duration }

func (r *run) pendingTime() time.Duration { return r.wait() - r.lost }

// measure computes the statistics for some finished jobs. There must be at least one.
func (w *Waits) measure(runs []*run) {
	var waits []Seconds
	for _, r := range runs {
		waits = append(waits, Seconds(r.wait()))
		w.LongestPending = max(w.LongestPending, Seconds(r.pendingTime()))
	}
	slices.Sort(waits)
	w.Jobs, w.Mean = len(runs), mean(runs, (*run).wait)
	w.Median, w.P90, w.Longest = quantile(waits, 0.5), quantile(waits, 0.9), waits[len(waits)-1]
}

// quantile returns the smallest value in a sorted list that is at least as large as the given fraction of the values.
func quantile[T any](sorted []T, part float64) T {
	k := int(part*float64(len(sorted))+0.999999) - 1
	return sorted[max(0, min(k, len(sorted)-1))]
}

func mean(runs []*run, value func(*run) time.Duration) Seconds {
	return weightedMean(runs, value, func(*run) int { return 1 })
}

func weightedMean(runs []*run, value func(*run) time.Duration, weight func(*run) int) Seconds {
	sum, weights := 0.0, 0
	for _, r := range runs {
		sum += float64(value(r)) * float64(weight(r))
		weights += weight(r)
	}
	return Seconds(sum / float64(max(1, weights)))
}
