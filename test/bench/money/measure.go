package main

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// baseline is one of the systems with which capmgr is compared.
type baseline int

const (
	gangScheduler baseline = iota
	kubeScheduler
	karpenter
	baselines
)

var runBaseline = [baselines]func(*replay.Replay) *replay.Result{
	gangScheduler: (*replay.Replay).GangsOnly,
	kubeScheduler: (*replay.Replay).PodByPod,
	karpenter:     (*replay.Replay).Consolidating,
}

// setting is one way in which the administrator of a baseline can trade money for shorter waits.
type setting struct{ idleMinutes, placeholderGPUs int }

// settings returns the settings with which each baseline runs.
func settings() (all []setting) {
	for _, minutes := range []int{0, 2, 5, 10, 15, 20, 30, 60, 120} {
		all = append(all, setting{minutes, 0})
	}
	for _, gpus := range []int{1, 2, 4, 8, 16, 24, 48} {
		all = append(all, setting{2, gpus}, setting{10, gpus})
	}
	return all
}

// series is what an experiment has measured, either for the small teams or for the large workloads.
type series struct {
	experiment
	small bool
	cases []*measurement
}

func (s series) users() string {
	if s.small {
		return "small teams"
	}
	return "large workloads"
}

// measurement has the runs of one workload in one experiment.
type measurement struct {
	workload
	// capmgr has only its first entry unless the experiment varies runtimes.
	capmgr [declarations]point
	// reference is the gang scheduler beside Cluster Autoscaler, and karpenter is the same beside Karpenter. Both have their defaults.
	reference, karpenter point
	// frontiers are empty unless the experiment tunes the baselines.
	frontiers [baselines]frontier
	// surcharge is the part of the waste that no system can avoid, because the cheapest nodes run out.
	surcharge float64

	// Experiments with Spot instances have only these runs, of capmgr and of the reference.
	spot, referenceSpot map[replay.SpotRule]spotRun
	// Experiments that measure moves have these runs instead.
	moves moveRuns
}

func (e experiment) tunesBaselines() bool {
	return !e.defaultsOnly && !e.scarce && !e.hasSpot() && !e.measuresMoves
}

// measure runs the workloads in each experiment, on all processors.
func measure(ctx context.Context, selected []experiment, workloads []workload) (all []series, err error) {
	runs, ctx := errgroup.WithContext(ctx)
	runs.SetLimit(runtime.GOMAXPROCS(0))
	for _, e := range selected {
		if e.workloads == nil {
			e.workloads = workloads
		}
		for _, small := range []bool{true, false} {
			s := series{experiment: e, small: small}
			for _, w := range e.workloads {
				if w.isSmall() == small && e.groups(w) != nil {
					s.cases = append(s.cases, e.start(ctx, runs, w))
				}
			}
			if len(s.cases) > 0 {
				all = append(all, s)
			}
		}
	}
	return all, runs.Wait()
}

// start starts the runs of one workload. The measurement is complete when they have ended.
func (e experiment) start(ctx context.Context, runs *errgroup.Group, w workload) *measurement {
	m := &measurement{workload: w}
	if e.measuresMoves {
		runs.Go(func() error { return m.runMoves(ctx, e) })
		return m
	}
	if e.hasSpot() {
		runs.Go(func() error { return m.runSpot(ctx, e) })
		return m
	}
	runs.Go(func() error { return m.runBaselines(e) })
	for d := range declarations {
		if d == undeclared || e.variesRuntimes {
			runs.Go(func() error { return m.runCapmgr(ctx, e, d) })
		}
	}
	return m
}

func (m *measurement) runCapmgr(ctx context.Context, e experiment, d declaration) error {
	r, err := e.replay(m.workload)
	if err != nil {
		return err
	}
	d.declare(r.Jobs)
	result, _, err := r.Capmgr(ctx)
	if err == nil {
		m.capmgr[d], err = pointOf(r, result)
	}
	if err != nil {
		return fmt.Errorf("run %s in the experiment %s: %w", m.name, e.name, err)
	}
	return nil
}

func (m *measurement) runBaselines(e experiment) error {
	r, err := e.replay(m.workload)
	if err != nil {
		return err
	}
	record := func(result *replay.Result) point {
		p, failure := pointOf(r, result)
		if failure != nil {
			err = fmt.Errorf("run %s in the experiment %s: %w", m.name, e.name, failure)
		}
		return p
	}
	r.Baselines.OwnDefaults = true
	m.reference, m.karpenter = record(r.GangsOnly()), record(r.Consolidating())
	if !e.tunesBaselines() {
		return err
	}
	m.surcharge, _ = r.Surcharge()
	for _, s := range settings() {
		r.Baselines = replay.BaselineSettings{IdleTime: new(time.Duration(s.idleMinutes) * time.Minute), PlaceholderGPUs: s.placeholderGPUs}
		for b := range baselines {
			result, failure := e.cache.result(fmt.Sprint(e.name, s, b, r.Jobs), func() *replay.Result { return runBaseline[b](r) })
			if failure != nil {
				return fmt.Errorf("keep the result of a baseline: %w", failure)
			}
			m.frontiers[b] = append(m.frontiers[b], record(result))
		}
	}
	return err
}

func (m *measurement) billRatio() float64 {
	return m.capmgr[undeclared].TraceDollars / m.reference.TraceDollars
}

// rivalWaste returns the least waste of any baseline with any setting at the wait of a point.
func (m *measurement) rivalWaste(p point) float64 {
	return slices.Concat(m.frontiers[:]...).wasteAt(p.wait)
}

// ratio compares capmgr's waste with the tuned baselines. If nodes are scarce, it compares the wait with the reference.
func (e experiment) ratio(m *measurement, d declaration) float64 {
	p := m.capmgr[d]
	if e.scarce {
		return p.wait / m.reference.wait
	}
	return p.waste / m.rivalWaste(p)
}

// mean returns the geometric mean of a positive value over all workloads.
func (s series) mean(value func(*measurement) float64) float64 {
	sum := 0.0
	for _, m := range s.cases {
		sum += math.Log(value(m))
	}
	return math.Exp(sum / float64(len(s.cases)))
}

func (s series) meanRatio(d declaration) float64 {
	return s.mean(func(m *measurement) float64 { return s.ratio(m, d) })
}
