// Package advisor finds the changes with which a waiting workload would start earlier, by simulating each of them.
package advisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

// Advisor finds changes that would start a waiting workload sooner. It simulates the cluster with each of them.
type Advisor struct {
	Config   *v1alpha1.Config
	Snapshot func(now time.Time) *simulate.ClusterSnapshot
	// Now also measures how long the simulations take.
	Now func() time.Time
}

const (
	// advisorShare is the part of one processor core that the simulations use at most.
	advisorShare = 0.25
	// maxAdviceTime is how long all simulations for one workload compute at most.
	maxAdviceTime = 5 * time.Second
	// minGain is how much sooner a change has to let the workload start.
	minGain = time.Minute
)

// Advise returns the forecast without a change, followed by the changes that would start a gang sooner. The changes that harm
// other workloads least come first, and among equals the ones with the earliest start.
// When ctx is done, it returns what it has found so far.
func (a *Advisor) Advise(ctx context.Context, in overview.Input, id snapshot.GangID) ([]overview.Change, error) {
	deadline := a.Now().Add(time.Duration(float64(maxAdviceTime) / advisorShare))
	s := a.Snapshot(a.Now())
	before, err := a.simulate(ctx, deadline, s, candidate{}, id)
	if err != nil {
		return nil, err
	}
	none := before.change(id)
	var changes []overview.Change
	try := func(c candidate) (helps bool, err error) {
		if errors.Is(ctx.Err(), context.Canceled) {
			return false, nil
		}
		after, err := a.simulate(ctx, deadline, s, c, id)
		change := after.change(id)
		if err != nil || change.Start.IsZero() || !none.Start.IsZero() && none.Start.Sub(change.Start) < minGain {
			return false, err
		}
		change.Name, change.Setting, change.Where, change.Needs = c.name, strings.Join(c.commands, " && "), c.where, c.needs
		change.Wait, change.Delayed = change.Start.Sub(s.Time), delays(in.Snapshot, id, before.starts, after.starts)
		changes = append(changes, change)
		return true, nil
	}
	for _, alternatives := range candidatesFor(in, s, id) {
		for _, c := range alternatives {
			if helps, err := try(c); err != nil {
				return nil, err
			} else if helps {
				break
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b overview.Change) int {
		return cmp.Or(cmp.Compare(overview.HarmOf(a), overview.HarmOf(b)), a.Start.Compare(b.Start))
	})
	return append([]overview.Change{none}, changes...), nil
}

// outcome is what a simulation has found out about a gang.
type outcome struct {
	starts map[snapshot.GangID]snapshot.StartEstimate
	// hourly is what the gang costs while it runs.
	hourly snapshot.Dollars
	// losses has the workloads that lose pods to the gang, and launched describes the nodes that are bought for it.
	losses   []simulate.Loss
	launched []string
	// lost is what the workloads that stop have to lose at that time. counted has those that it includes.
	lost    overview.LostWork
	counted map[snapshot.GangID]bool
}

func (o *outcome) change(id snapshot.GangID) overview.Change {
	c := overview.Change{Start: o.starts[id].At, Hourly: o.hourly, Lost: o.lost, Launched: strings.Join(o.launched, ", ")}
	for _, l := range o.losses {
		if c.Evicted = append(c.Evicted, l.Victim); l.Whole {
			c.Stopped = append(c.Stopped, l.Victim)
		}
	}
	return c
}

// observe records the steps of a plan that are taken for a gang.
func (o *outcome) observe(s *snapshot.Snapshot, p *plan.Plan, id snapshot.GangID) {
	o.losses = simulate.AddLosses(o.losses, s, p, map[snapshot.GangID]bool{id: true})
	for _, l := range o.losses {
		if g := s.Gang(l.Victim.GangID()); l.Whole && g != nil && !o.counted[g.ID] {
			o.countStop(s, g)
		}
	}
	for _, step := range p.Steps {
		if step, is := step.(plan.CreateCapacityRequest); is && step.Gang.GangID() == id {
			o.launched = append(o.launched, step.Nodes())
		}
	}
}

func (o *outcome) countStop(s *snapshot.Snapshot, g *snapshot.Gang) {
	longest, cost := ledger.WorkAtRisk(s, g)
	o.counted[g.ID] = true
	o.lost = overview.LostWork{
		Longest: max(o.lost.Longest, longest), Cost: o.lost.Cost + cost,
		StopsService: o.lost.StopsService || g.Serves(), MayNotComeBack: o.lost.MayNotComeBack || !g.ComesBack(),
	}
}

// simulate runs a cluster with a change until nothing more is known to happen, the deadline has passed, or ctx is done. It pauses after
// each step to stay within advisorShare.
func (a *Advisor) simulate(
	ctx context.Context, deadline time.Time, s *simulate.ClusterSnapshot, c candidate, id snapshot.GangID,
) (out outcome, err error) {
	began := a.Now()
	w, err := c.world(s, a.Config)
	if err != nil {
		return out, err
	}
	out.counted = map[snapshot.GangID]bool{}
	f := simulate.NewForecast(w)
	f.OnlyKnownEnds = true
	f.Applied = func(p *plan.Plan) { out.observe(w.Decided(), p, id) }
	for more := true; more; {
		if more, err = f.Step(); err != nil {
			return out, fmt.Errorf("simulate the cluster: %w", err)
		}
		if out.hourly == 0 && !f.Estimates()[id].At.IsZero() {
			after := w.Snapshot()
			out.hourly = overview.HourlyCharge(billing.NewTariff(after), after.Gang(id))
		}
		pause := time.Duration(float64(a.Now().Sub(began)) * (1/advisorShare - 1))
		if a.Now().Add(pause).After(deadline) || !clock.Sleep(ctx, pause) {
			break // What is not known by now stays unknown.
		}
		began = a.Now()
	}
	out.starts = f.Estimates()
	return out, nil
}

// delays returns the other gangs that start later after a change, the longest delay first.
func delays(
	s *snapshot.Snapshot, id snapshot.GangID, before, after map[snapshot.GangID]snapshot.StartEstimate,
) (delayed []overview.Delay) {
	for _, g := range s.Gangs {
		was, is := before[g.ID].At, after[g.ID].At
		switch {
		case g.ID == id || was.IsZero():
		case is.IsZero():
			delayed = append(delayed, overview.Delay{Workload: g.Ref()})
		case is.Sub(was) >= minGain:
			delayed = append(delayed, overview.Delay{Workload: g.Ref(), By: is.Sub(was)})
		}
	}
	slices.SortStableFunc(delayed, func(a, b overview.Delay) int { return cmp.Compare(b.By, a.By) })
	return delayed
}
