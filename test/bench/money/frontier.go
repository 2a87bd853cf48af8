package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// point is the result of one run.
type point struct {
	*replay.Result

	// wait is the mean wait in seconds.
	wait float64
	// waste is the bill until the last submission, without the price of the work that was done until then.
	waste float64
}

// pointOf returns an error if a job has not finished, because such a run would look cheap and fast.
func pointOf(r *replay.Replay, result *replay.Result) (point, error) {
	if result.Unfinished > 0 {
		return point{}, fmt.Errorf("%d jobs never finished with %s. %s", result.Unfinished, result.Name, result.Obstacle)
	}
	return point{result, seconds(result.MeanWait), result.TraceDollars - result.TraceGPUHours*r.GPUPrice()}, nil
}

func seconds(s replay.Seconds) float64 { return time.Duration(s).Seconds() }

// lostShare returns the work that evictions have destroyed, as a share of the work that the jobs need.
func (p point) lostShare() float64 { return p.GPUHours.Evicted / p.GPUHours.Running }

// longestWait returns the longest wait in seconds of the gangs with more than some GPUs, or zero if there are none.
func (p point) longestWait(aboveGPUs int) (longest float64) {
	for _, w := range p.Waits {
		if w.MinGPUs > aboveGPUs {
			longest = max(longest, seconds(w.Longest))
		}
	}
	return longest
}

// frontier has one point of a baseline for each of the settings.
type frontier []point

func (f frontier) fastest() point {
	return slices.MinFunc(f, func(a, b point) int { return cmp.Compare(a.wait, b.wait) })
}

// wasteAt returns the least waste with which the baseline waits no longer than some time. Between any faster point and any slower one,
// it interpolates. A baseline that is never so fast counts with its fastest point.
func (f frontier) wasteAt(wait float64) float64 {
	if fastest := f.fastest(); fastest.wait > wait {
		return fastest.waste
	}
	least := math.Inf(1)
	for _, faster := range f {
		if faster.wait > wait {
			continue
		}
		least = min(least, faster.waste)
		for _, slower := range f {
			if slower.wait > wait {
				least = min(least, faster.waste+(slower.waste-faster.waste)*(wait-faster.wait)/(slower.wait-faster.wait))
			}
		}
	}
	return least
}
