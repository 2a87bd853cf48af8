// Package playground keeps a simulated cluster running while a person edits its configuration and manifests.
package playground

import (
	"cmp"
	"context"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/ledger"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
	"github.com/capmgr/capmgr/pkg/simulate/replay"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// Playground is a World that runs indefinitely while a person changes it. Nodes take the expected time to boot, and
// gangs end when they are expected to. It is not safe for concurrent use.
type Playground struct {
	world *simulate.World
	clock *simulate.Clock

	// manifests has the objects of the last call to Sync.
	manifests map[manifestKey]store.Object
	// durations has the runtimes of the jobs that were submitted from a trace, by name.
	durations map[string]time.Duration
	// ended records the gangs that have been ended. A gang exists until its pods have terminated, and must not be ended again in that time.
	ended map[snapshot.GangID]time.Time
	// idle has the workloads whose programs have stopped working.
	idle map[types.NamespacedName]bool
}

// New returns a Playground that starts with a cluster. observe is called after each scheduling cycle.
func New(start *simulate.ClusterSnapshot, observe func(*snapshot.Snapshot, *plan.Plan)) (*Playground, error) {
	w, err := start.NewWorld(start.Config, nil)
	if err != nil {
		return nil, err
	}
	p := &Playground{world: w, durations: map[string]time.Duration{}, ended: map[snapshot.GangID]time.Time{}}
	p.idle = map[types.NamespacedName]bool{}
	p.clock = &simulate.Clock{World: w, BootTime: p.bootTime, Applied: func(done *plan.Plan) { observe(w.Decided(), done) }}
	w.ExpectNodes()
	return p, nil
}

// Now returns the simulated time.
func (p *Playground) Now() time.Time { return p.world.Now }

// Snapshot returns the present state.
func (p *Playground) Snapshot() *simulate.ClusterSnapshot { return p.world.ClusterSnapshot() }

// Ledger returns what has been spent since the Playground began.
func (p *Playground) Ledger() *ledger.Ledger { return p.world.Ledger() }

func (p *Playground) bootTime(g *simulate.Group, _ *simulate.Instance) time.Duration {
	for _, c := range p.world.Config.NodeGroups {
		if c.Name == g.Name {
			return c.ExpectedBootTime.Duration
		}
	}
	return 0 // The group was removed from the configuration.
}

// Submit schedules the jobs of a trace for submission. Their submission times are relative to the current simulated time.
func (p *Playground) Submit(jobs []replay.Job) {
	w := p.world
	for _, j := range jobs {
		p.durations[j.Name] = j.Duration
		p.clock.At(w.Now.Add(j.Submit), func() error {
			return w.Create(j.Manifest(cmp.Or(j.Queue, w.Config.DefaultQueue, "default"), w.Config.SchedulerNames[0]))
		})
	}
}

// CreateAt creates a workload at a later time. Sync does not know about it, and so never deletes it.
func (p *Playground) CreateAt(at time.Time, workload runtime.Object) {
	p.clock.At(at, func() error { return p.world.Create(workload) })
}

// WakeAt runs a scheduling cycle at a later time, even if nothing has happened.
func (p *Playground) WakeAt(at time.Time) { p.clock.At(at, func() error { return nil }) }

// Advance moves the clock forward by d, or by less if ctx is done first. It then estimates when the waiting workloads will
// start, and finishes with a scheduling cycle.
func (p *Playground) Advance(ctx context.Context, d time.Duration) error {
	if err := p.RunUntil(ctx, p.Now().Add(d)); err != nil {
		return err
	}
	estimates, err := p.Snapshot().EstimateStarts(ctx, p.world.Config, nil)
	p.world.SetStartEstimates(estimates)
	return cmp.Or(p.clock.Schedule(), err)
}

// RunUntil moves the clock to the given time. It stops early if ctx is done.
func (p *Playground) RunUntil(ctx context.Context, to time.Time) error {
	for p.Now().Before(to) && ctx.Err() == nil {
		stop := to
		for _, g := range p.world.Snapshot().Gangs {
			stop = timeline.Earliest(stop, p.endOf(g))
		}
		if next := p.clock.Next(); next.IsZero() || !next.Before(stop) {
			p.clock.At(stop, p.endGangs)
		}
		if _, err := p.clock.Step(); err != nil {
			return err
		}
	}
	return nil
}

// endOf returns when a gang will end. It returns zero if the gang is not running, runs until it is deleted, or has already ended.
func (p *Playground) endOf(g *snapshot.Gang) time.Time {
	end := g.ExpectedEnd
	if duration, ofTrace := p.durations[g.Name]; ofTrace && g.Namespace == replay.Namespace {
		end = time.Time{}
		for _, pod := range g.Members {
			if pod.Node != "" && !pod.Terminating {
				end = timeline.Latest(end, pod.Started.Add(duration))
			}
		}
	}
	if g.Deleted || !simulate.MayEnd(g) || p.ended[g.ID].Equal(end) {
		return time.Time{}
	}
	return end
}

func (p *Playground) endGangs() error {
	for _, g := range p.world.Snapshot().Gangs {
		if end := p.endOf(g); !end.IsZero() && !end.After(p.Now()) {
			p.ended[g.ID] = end
			if err := p.world.EndGang(g); err != nil {
				return err
			}
		}
	}
	return nil
}
