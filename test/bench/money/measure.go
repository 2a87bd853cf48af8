package main

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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

// idleMinutes are the idle times with which each baseline runs. They let it trade money for shorter waits.
var idleMinutes = []int{0, 2, 5, 10, 15, 20, 30, 60, 120}

// These are the default idle times of Cluster Autoscaler and Karpenter.
const autoscalerIdleMinutes, karpenterIdleMinutes = 10, 0

// series is what an experiment has measured.
type series struct {
	experiment
	cases []*measurement
}

// measurement has the runs of one workload in one experiment.
type measurement struct {
	workload
	// capmgr has only its first entry unless the experiment has conditions.
	capmgr [declarations]point
	// reference is the gang scheduler beside Cluster Autoscaler with its default idle time. If nodes are scarce, it has the idle
	// time of capmgr instead.
	reference point
	// frontiers are empty if nodes are scarce.
	frontiers [baselines]frontier
	// surcharge is the part of the waste that no system can avoid, because the cheapest nodes run out.
	surcharge float64
}

// measure runs the workloads in each experiment, on all processors.
func measure(ctx context.Context, selected []experiment, workloads []workload) (all []series, err error) {
	runs, ctx := errgroup.WithContext(ctx)
	runs.SetLimit(runtime.GOMAXPROCS(0))
	for _, e := range selected {
		s := series{experiment: e}
		for _, w := range workloads {
			if e.groups(w) == nil {
				continue
			}
			m := &measurement{workload: w}
			s.cases = append(s.cases, m)
			runs.Go(func() error { return m.runBaselines(e) })
			for d := range declarations {
				if d == undeclared || e.hasConditions {
					runs.Go(func() error { return m.runCapmgr(ctx, e, d) })
				}
			}
		}
		all = append(all, s)
	}
	return all, runs.Wait()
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
	if e.scarce {
		m.reference, err = pointOf(r, r.GangsOnly())
		return err
	}
	m.surcharge, _ = r.Surcharge()
	for _, minutes := range idleMinutes {
		for k := range r.Config.NodeGroups {
			r.Config.NodeGroups[k].ScaleDownAfterIdle = &metav1.Duration{Duration: time.Duration(minutes) * time.Minute}
		}
		for b, run := range runBaseline {
			p, err := pointOf(r, run(r))
			if err != nil {
				return fmt.Errorf("run %s in the experiment %s: %w", m.name, e.name, err)
			}
			m.frontiers[b] = append(m.frontiers[b], p)
		}
	}
	m.reference = m.at(gangScheduler, autoscalerIdleMinutes)
	return nil
}

// at returns the point of a baseline with one of the idleMinutes.
func (m *measurement) at(b baseline, minutes int) point {
	return m.frontiers[b][slices.Index(idleMinutes, minutes)]
}

// rivalWaste returns the least waste of the two baselines with Cluster Autoscaler at the wait of a point.
func (m *measurement) rivalWaste(p point) float64 {
	return min(m.frontiers[gangScheduler].wasteAt(p.wait), m.frontiers[kubeScheduler].wasteAt(p.wait))
}

// leastWaste is like rivalWaste, but includes Karpenter. Karpenter alone would be too weak a rival at short waits, because each move
// delays a job, and its users can turn moves off.
func (m *measurement) leastWaste(p point) float64 {
	return min(m.rivalWaste(p), m.frontiers[karpenter].wasteAt(p.wait))
}

// ratio is the figure that the goal of an experiment limits.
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
