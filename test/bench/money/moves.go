package main

import (
	"context"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
)

// This file has the experiments in which shortages put jobs on dear nodes, from which they can be moved later.

// moveRuns are the runs of one workload in such an experiment.
type moveRuns struct {
	capmgr, autoscaler, karpenter point
	// yardstick is capmgr without Spot instances. If the experiment has none anyway, it is capmgr without replacements of nodes.
	yardstick point
}

// emptyPools lets each interruption empty the Spot pool for an hour.
func emptyPools(r *replay.Replay) { r.SpotShortage = time.Hour }

// oneJobAtATime gives capmgr the default disruption budget of a NodePool with up to ten nodes.
func oneJobAtATime(r *replay.Replay) {
	newGroups := r.Groups
	r.Groups = func() map[string]*simulate.Group {
		groups := newGroups()
		for _, g := range groups {
			g.Disruption = &cloud.DisruptionPolicy{NodePool: "gpu", Expensive: 1, ExpensiveJob: math.MaxInt}
		}
		return groups
	}
}

func allOf(changes ...func(*replay.Replay)) func(*replay.Replay) {
	return func(r *replay.Replay) {
		for _, change := range changes {
			change(r)
		}
	}
}

// sizesForSmallTeams has larger nodes that a small team uses only while the smallest size is sold out.
func sizesForSmallTeams(w workload) []group {
	if !w.isSmall() {
		return nil
	}
	return g5Sizes
}

func (m *measurement) runMoves(ctx context.Context, e experiment) error {
	r, err := e.replay(m.workload)
	if err != nil {
		return err
	}
	record := func(result *replay.Result, _ replay.Announcements, failure error) (p point) {
		if failure == nil {
			p, failure = pointOf(r, result)
		}
		if failure != nil {
			err = fmt.Errorf("run %s in the experiment %s: %w", m.name, e.name, failure)
		}
		return p
	}
	r.Baselines.OwnDefaults = true
	m.moves.autoscaler = record(r.GangsOnly(), replay.Announcements{}, nil)
	m.moves.karpenter = record(r.Consolidating(), replay.Announcements{}, nil)
	m.moves.capmgr = record(r.Capmgr(ctx))
	if e.hasSpot() {
		r.Spot = replay.NeverSpot
	} else {
		r.Config.Scheduling.KeepOutdatedNodes = true
	}
	m.moves.yardstick = record(r.Capmgr(ctx))
	return err
}

func (m *measurement) billWithMoves() float64 {
	return m.moves.capmgr.Dollars / m.moves.yardstick.Dollars
}

// movedShare returns the GPU time that jobs have lost by moves, as a share of the work that they need.
func (p point) movedShare() float64 { return p.GPUHoursLostByMoves / p.GPUHours.Running }

func (s series) yardstickName() string {
	if s.hasSpot() {
		return "never Spot"
	}
	return "no replacements"
}

func (s series) printMoves(out io.Writer) {
	both := func(name string, of func(point) string) column {
		return column{name: name + " (Karpenter)", cell: func(m *measurement) string {
			return fmt.Sprintf("%s (%s)", of(m.moves.capmgr), of(m.moves.karpenter))
		}}
	}
	s.printTable(out, []column{
		{name: "whole bill", cell: func(m *measurement) string { return dollars(m.moves.capmgr.Dollars) }},
		s.factor("against "+s.yardstickName(), (*measurement).billWithMoves),
		s.factor("Cluster Autoscaler", func(m *measurement) float64 { return m.moves.autoscaler.Dollars / m.moves.yardstick.Dollars }),
		s.factor("Karpenter", func(m *measurement) float64 { return m.moves.karpenter.Dollars / m.moves.yardstick.Dollars }),
		both("moves", func(p point) string { return fmt.Sprint(p.Moves) }),
		both("lost by moves", func(p point) string { return percent(p.movedShare()) }),
		both("all lost work", func(p point) string { return percent(p.GPUHours.Evicted / p.GPUHours.Running) }),
		beside(
			s.duration("mean wait (Karpenter)", func(m *measurement) replay.Seconds { return m.moves.capmgr.MeanWait }),
			s.duration("", func(m *measurement) replay.Seconds { return m.moves.karpenter.MeanWait })),
	})
}
