package replay

import (
	"fmt"
	"slices"
	"time"
)

// Result is how one system ran the jobs of a trace.
type Result struct {
	Name       string  `json:"name"`
	Dollars    float64 `json:"dollars"`  // for nodes of node groups, from the launch to the termination
	GPUHours   Usage   `json:"gpuHours"` // of all nodes
	Evictions  int     `json:"evictions"`
	Unfinished int     `json:"unfinished"` // jobs that never ran to their end
	Waits      []Waits `json:"waits"`      // by the size of the gang
	Hours      []Hour  `json:"hours"`      // since the first job was submitted

	// Until the last job was submitted. Afterwards, long jobs keep nodes that no new job fills.
	TraceDollars  float64 `json:"traceDollars"`
	TraceGPUHours float64 `json:"traceGPUHours"` // of work that was not lost

	Interruptions  int     `json:"interruptions"` // of jobs, by the cloud
	MostEvictions  int     `json:"mostEvictions"` // of one job
	MeanWait       Seconds `json:"meanWaitSeconds"`
	WorstQueueWait Seconds `json:"worstQueueWaitSeconds"` // the longest mean wait of a queue
}

// Waits is how long jobs of similar size waited: from submission to end, without the time of the run that finished.
type Waits struct {
	MinGPUs int     `json:"minGPUs"`
	MaxGPUs int     `json:"maxGPUs"` // 0: no limit
	Jobs    int     `json:"jobs"`
	Mean    Seconds `json:"meanSeconds"`
	Median  Seconds `json:"medianSeconds"`
	P90     Seconds `json:"p90Seconds"`
	Longest Seconds `json:"longestSeconds"`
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

// sizes are the largest gangs of each row of Result.Waits but the last.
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
	}
	bySize, byQueue := make([][]time.Duration, len(sizes)+1), map[string][]time.Duration{}
	for _, r := range l.runs {
		out.Evictions += r.evictions
		out.Interruptions += r.interruptions
		out.MostEvictions = max(out.MostEvictions, r.evictions)
		if r.finished.IsZero() {
			out.Unfinished++
			continue
		}
		k, _ := slices.BinarySearch(sizes, r.GPUs)
		wait := r.finished.Sub(r.submitted) - r.Duration
		bySize[k], byQueue[r.Queue] = append(bySize[k], wait), append(byQueue[r.Queue], wait)
	}
	for _, waits := range byQueue {
		out.WorstQueueWait = max(out.WorstQueueWait, mean(waits))
	}
	out.MeanWait = mean(slices.Concat(bySize...))
	least := 1
	for k, of := range bySize {
		w := Waits{MinGPUs: least, Jobs: len(of)}
		if k < len(sizes) {
			w.MaxGPUs, least = sizes[k], sizes[k]+1
		}
		if len(of) == 0 {
			continue
		}
		slices.Sort(of)
		w.Mean = mean(of)
		w.Median = Seconds(quantile(of, 0.5))
		w.P90 = Seconds(quantile(of, 0.9))
		w.Longest = Seconds(of[len(of)-1])
		out.Waits = append(out.Waits, w)
	}
	return out
}

// quantile returns the smallest value of a sorted list that a part of the values does not exceed.
func quantile[T any](sorted []T, part float64) T {
	k := int(part*float64(len(sorted))+0.999999) - 1
	return sorted[max(0, min(k, len(sorted)-1))]
}

func mean(waits []time.Duration) Seconds {
	sum := 0.0
	for _, d := range waits {
		sum += float64(d)
	}
	return Seconds(sum / float64(max(1, len(waits))))
}
