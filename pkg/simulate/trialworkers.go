package simulate

import (
	"cmp"
	"context"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
)

// followWorkers continues a trial whose gangs have started, until their requested workers run or no more can come. The minimum of an
// autoscaled cluster is often just its head, which says nothing about the wait for GPUs or their cost.
func (t *observed) followWorkers(ctx context.Context) error {
	if t.out.Start.IsZero() {
		return nil
	}
	f, ids := t.forecast, t.addShortGangs()
	// Whatever happens after the last worker has started, such as the replacement of a node, is no part of the answer.
	answer := t.out.Clone()
	defer func() { t.out = answer }()
	for slices.ContainsFunc(t.out.Workers, trial.Workers.AreMissing) {
		if ctx.Err() != nil {
			answer.Warnings = append(answer.Warnings, "the simulation ran out of time, so more workers may start later")
			break
		}
		f.scheduleEnds()
		if more, err := f.Clock.Step(); err != nil || !more || f.World.Now.After(f.limit) {
			return err
		}
		s, hasGrown := f.World.Snapshot(), false
		for id := range t.gangs {
			if g := s.Gang(id); g == nil || g.End != nil || g.Deleted {
				return nil
			}
		}
		for k, id := range ids {
			if running, _ := workersOf(s.Gang(id)); running > t.out.Workers[k].Running {
				t.setWorkers(&t.out.Workers[k], id, running)
				hasGrown = true
			}
		}
		if hasGrown {
			t.setCost(s)
			answer = t.out.Clone()
		}
	}
	return nil
}

// addShortGangs adds an entry to Workers for each gang that lacks some, and returns these gangs in the same order.
func (t *observed) addShortGangs() (ids []snapshot.GangID) {
	for _, g := range t.forecast.World.Snapshot().Gangs {
		if running, requested := workersOf(g); t.gangs[g.ID] && running < requested {
			w := trial.Workers{Workload: cmp.Or(g.RootOwner, g.Ref()).String(), Requested: requested, AtStart: running}
			t.setWorkers(&w, g.ID, running)
			ids, t.out.Workers = append(ids, g.ID), append(t.out.Workers, w)
			t.out.RunsNow = t.out.RunsNow && running > 0
		}
	}
	return ids
}

func (t *observed) setWorkers(w *trial.Workers, id snapshot.GangID, running int) {
	w.Running, w.Status = running, message.Text{}
	if running > 0 {
		w.At = t.forecast.World.Now
	}
	if k := slices.IndexFunc(t.statuses, func(s *plan.Status) bool { return s.Gang.GangID() == id }); k >= 0 && w.AreMissing() {
		w.Status = t.statuses[k].Message
	}
}

// workersOf counts the workers of a gang that have nodes, and those that its owner has asked for. Outside Ray, every pod is a worker.
func workersOf(g *snapshot.Gang) (running, requested int) {
	for _, group := range g.Groups {
		existing, bound := 0, 0
		for _, p := range g.Members {
			if p.Group == group.Name && !p.Terminating {
				existing++
				if p.Node != "" {
					bound++
				}
			}
		}
		switch w := group.Workers; {
		case w != nil:
			running, requested = running+bound, requested+w.DesiredReplicas*w.Hosts
		case g.Ray.Cluster.UID == "":
			running, requested = running+bound, requested+existing
		}
	}
	return running, requested
}
