package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/console/report"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// point is the result of one system with one setting.
type point struct {
	*replay.Result
	setting

	excess float64 // dollars within the time of the trace, above the lower bound for the work that was done in it
}

func (p point) wait() float64 { return time.Duration(p.MeanWait).Seconds() }

// frontier has the points of capmgr and of the two baselines.
type frontier [3][]point

// measure runs a workload with all systems and settings, on all processors.
func (w workload) measure(ctx context.Context, trace []replay.Job) (frontier, error) {
	baselines := len(baselineIdleMinutes)
	f := frontier{make([]point, len(w.settings)), make([]point, baselines), make([]point, baselines)}
	runs, ctx := errgroup.WithContext(ctx)
	runs.SetLimit(runtime.GOMAXPROCS(0))
	start := func(p *point, s setting, system func(*replay.Replay) (*replay.Result, error)) {
		runs.Go(func() error {
			r, err := w.replay(trace, s)
			if err != nil {
				return err
			}
			result, err := system(r)
			if err != nil {
				return fmt.Errorf("%s: %w", s, err)
			}
			*p = point{result, s, result.TraceDollars - result.TraceGPUHours*r.GPUPrice()}
			return nil
		})
	}
	for k, s := range w.settings {
		start(&f[0][k], s, func(r *replay.Replay) (*replay.Result, error) {
			result, _, err := r.Capmgr(ctx)
			return result, err
		})
	}
	for k, minutes := range baselineIdleMinutes {
		s := setting{idleMinutes: minutes}
		start(&f[1][k], s, func(r *replay.Replay) (*replay.Result, error) { return r.GangsOnly(), nil })
		start(&f[2][k], s, func(r *replay.Replay) (*replay.Result, error) { return r.PodByPod(), nil })
	}
	return f, runs.Wait()
}

// rival returns the cheapest point of the baselines with the wait of another point, or a shorter one. The baselines get
// the benefit of the doubt: the next slower point of each counts, too.
func (f frontier) rival(p point) point {
	var candidates []point
	for _, points := range f[1:] {
		byWait := func(a, b point) int { return cmp.Compare(a.MeanWait, b.MeanWait) }
		for _, b := range slices.SortedFunc(slices.Values(points), byWait) {
			candidates = append(candidates, b)
			if b.MeanWait >= p.MeanWait {
				break
			}
		}
	}
	return slices.MinFunc(candidates, func(a, b point) int { return cmp.Compare(a.excess, b.excess) })
}

// ratio divides the excess of a point by that of its rival.
func (f frontier) ratio(p point) float64 { return p.excess / f.rival(p).excess }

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

// print writes all points, and for those of capmgr the ratio and the wait of the rival.
func (f frontier) print(out io.Writer) error {
	t := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "system and setting\tcost\tabove bound\tmean wait\tworst queue\tevictions\tGPU-h lost\tratio")
	for system, points := range f {
		fmt.Fprintf(t, "%s\t\t\t\t\t\t\t\n", points[0].Name)
		for _, p := range points {
			ratio, evictions := "", "0"
			if system == 0 {
				rival := f.rival(p)
				ratio = fmt.Sprintf("%.2f of $%s at %.0f s", f.ratio(p), overview.Thousands(rival.excess), rival.wait())
			}
			if p.Evictions > 0 {
				evictions = fmt.Sprintf("%d, up to %d of a job", p.Evictions, p.MostEvictions)
			}
			fmt.Fprintf(t, "  %s\t$%s\t$%s\t%.0f s\t%s\t%s\t%.0f\t%s\n",
				p.setting, overview.Thousands(p.TraceDollars), overview.Thousands(p.excess), p.wait(),
				report.Duration(p.WorstQueueWait), evictions, p.GPUHours.Evicted, ratio)
		}
	}
	return t.Flush()
}
