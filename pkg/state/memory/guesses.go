package memory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxWorkerLosses limits how many losses are remembered for one job.
const maxWorkerLosses = 8

// NetRefusal says why the API server has refused the safety net of a RayJob, and when capmgr tries again.
type NetRefusal struct {
	Until   time.Time `json:"until"`
	Message string    `json:"message"`
}

// ruleOutGuesses makes the workers of a RayJob without a safety net fragile, so that the job is suspended instead of losing one. If it
// cannot be suspended, the loss of a worker at least leaves it a chance.
func (r *Gang) ruleOutGuesses(g *snapshot.Gang, isBefore func(time.Time) bool) {
	if isBefore(r.NetRefusal.Until) {
		g.Ray.Net.Obstacle = cmp.Or(g.Ray.Net.Obstacle, "the API server refuses a higher backoffLimit ("+r.NetRefusal.Message+")")
	} else {
		r.NetRefusal = NetRefusal{}
	}
	if g.Ray.Net.IsUsed {
		g.Ray.FirstRun = r.FirstRun
	}
	mayLoseWorkers := g.MayStartShort() || (g.AllowsGuesses() && !g.Ray.NeedsAllPodsToStart)
	if mayLoseWorkers || g.FailsIfStopped() {
		return
	}
	needsIdleWorkers := g.Ray.NeedsAllPodsToStart || (g.Ray.Net.IsUsed && !followsDemand(g))
	for _, p := range g.RunningWorkers() {
		isBusy := !g.Ray.NeedsAllPodsToStart && g.MayBeBusy(p)
		if isBusy || (needsIdleWorkers && !g.Group(p.Group).Workers.HasDeclaredMinimum) {
			p.RayWork.IsFragile = true
		}
	}
}

// recordFirstRun remembers what a job has while capmgr guesses about it, so that it gets no less if it has to run again.
func (c *gangChange) recordFirstRun() {
	g := c.before
	if c.after.Ray.Net.Guess == "" || g.Ray.Net.IsUsed || g.Ray.NeedsAllPodsToStart {
		return
	}
	run := snapshot.FirstRun{Workers: map[string]int{}}
	for _, p := range g.RunningWorkers() {
		if w := g.Group(p.Group).Workers; run.Workers[p.Group] < w.DesiredReplicas*w.Hosts {
			run.Workers[p.Group]++
		}
		n := c.previous.Node(p.Node)
		run.HadSpot = run.HadSpot || (n != nil && c.previous.IsSpot(n))
	}
	var known snapshot.FirstRun
	if r := c.allGangs[g.ID]; r != nil {
		known = r.FirstRun
	}
	for group, pods := range known.Workers {
		run.Workers[group] = max(run.Workers[group], pods)
	}
	if run.HadSpot = run.HadSpot || known.HadSpot; run.HadSpot != known.HadSpot || !maps.Equal(run.Workers, known.Workers) {
		c.UpdateGang(g.ID, func(r *Gang) { r.FirstRun = run })
	}
}

// recordWorkerLosses remembers from which jobs a plan takes busy workers.
func (m *Memory) recordWorkerLosses(p *plan.Plan) {
	for _, guess := range p.Guesses {
		if guess.Kind == snapshot.TakenWorker {
			m.UpdateGang(guess.Job.GangID(), func(r *Gang) {
				kept := r.WorkerLosses[max(0, len(r.WorkerLosses)+1-maxWorkerLosses):]
				r.WorkerLosses = append(slices.Clone(kept), p.Now)
			})
		}
	}
}

// setEarlierLosses marks the workers that may be repeating lost tasks. They are the youngest, and would otherwise be taken every time.
//
// Ray spares the retries of a task only if its owner already knows of the node's preemption when the task fails (see
// TaskManager::RetryTaskIfPossible). The head learns of a killed node only from missed health checks, and a worker that gets SIGTERM may
// first move its own deadline, so no way of ending a pod ensures that.
func (r *Gang) setEarlierLosses(g *snapshot.Gang) {
	if r.WorkerLosses == nil || !g.RunsRayJob() || g.Ray.NeedsAllPodsToStart {
		r.WorkerLosses = nil
		return
	}
	for _, p := range g.RunningWorkers() {
		if !p.IsIdleRayNode() {
			p.RayWork.EarlierLosses, _ = slices.BinarySearchFunc(r.WorkerLosses, p.Started, time.Time.Compare)
		}
	}
}
