package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/page"
)

// point is the result of one system with one setting.
type point struct {
	*simulate.Result
	setting

	excess float64 // dollars within the time of the trace, above the lower bound for the work that was done in it
}

func (p point) wait() float64 { return time.Duration(p.MeanWait).Seconds() }

// frontier has the points of capmgr and of the two baselines.
type frontier [3][]point

// measure runs a workload with all systems and settings.
func (w workload) measure(ctx context.Context, trace []simulate.Job) (f frontier, _ error) {
	for k, s := range slices.Concat(w.settings, baselineSettings) {
		r, err := w.replay(trace, s)
		if err != nil {
			return f, err
		}
		add := func(system int, result *simulate.Result) {
			f[system] = append(f[system], point{result, s, result.TraceDollars - result.TraceGPUHours*r.GPUPrice()})
		}
		if k >= len(w.settings) {
			add(1, r.GangsOnly())
			add(2, r.PodByPod())
			continue
		}
		result, _, err := r.Capmgr(ctx)
		if err != nil {
			return f, err
		}
		add(0, result)
	}
	return f, nil
}

// ratio divides the excess of a point by that of the cheapest baseline with the same wait. The baselines get the
// benefit of the doubt: besides their points that wait no longer, the next slower one of each counts.
func (f frontier) ratio(p point) float64 {
	least := math.Inf(1)
	byWait := func(a, b point) int { return cmp.Compare(a.MeanWait, b.MeanWait) }
	for _, points := range f[1:] {
		for _, b := range slices.SortedFunc(slices.Values(points), byWait) {
			least = min(least, b.excess)
			if b.MeanWait >= p.MeanWait {
				break
			}
		}
	}
	return p.excess / least
}

// judge returns the goals that the first setting of capmgr misses.
func (f frontier) judge(maxRatio float64) error {
	p, errs := f[0][0], []error{}
	check := func(what string, got, most float64) {
		if got > most {
			errs = append(errs, fmt.Errorf("%s: got %.2f, want at most %.2f", what, got, most))
		}
	}
	check("unfinished jobs", float64(p.Unfinished), 0)
	check("evictions of one job", float64(p.MostEvictions), 2)
	if maxRatio > 0 {
		check("ratio", f.ratio(p), maxRatio)
		check("GPU-hours lost", p.GPUHours.Evicted, p.GPUHours.Running/1000)
		return errors.Join(errs...)
	}
	check("GPU-hours lost", p.GPUHours.Evicted, p.GPUHours.Running/100)
	mean, worst := p.MeanWait, p.WorstQueueWait
	for _, b := range slices.Concat(f[1:]...) {
		mean, worst = min(mean, b.MeanWait), min(worst, b.WorstQueueWait)
	}
	check("mean wait", p.wait(), time.Duration(mean).Seconds())
	check("wait of the worst queue", time.Duration(p.WorstQueueWait).Seconds(), time.Duration(worst).Seconds())
	return errors.Join(errs...)
}

func (f frontier) print(out io.Writer) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "system\tidle\tspare\tcost\tabove bound\tmean wait\tworst queue\tlongest\tevictions\tGPU-h lost\tratio\t")
	for system, points := range f {
		for _, p := range points {
			ratio, longest := "", simulate.Seconds(0)
			if system == 0 {
				ratio = fmt.Sprintf("%.2f", f.ratio(p))
			}
			for _, w := range p.Waits {
				longest = max(longest, w.Longest)
			}
			fmt.Fprintf(t, "%s\t%dm\t%g\t$%.0f\t$%.0f\t%.0fs\t%s\t%s\t%d\t%.0f\t%s\t\n",
				p.Name, p.idleMinutes, p.spareFactor, p.TraceDollars, p.excess, p.wait(),
				page.Duration(p.WorstQueueWait), page.Duration(longest), p.Evictions, p.GPUHours.Evicted, ratio)
		}
	}
	return t.Flush()
}
