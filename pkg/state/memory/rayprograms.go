package memory

import (
	"cmp"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// groupRetry is how long a placement group counts as pending after the head has stopped reporting it. Ray Train removes a group that is not
// ready in time, and creates it again seconds later.
const groupRetry = time.Minute

// setRayProgram completes what the head says about a gang's program with what it said earlier.
func (r *Gang) setRayProgram(g *snapshot.Gang, now time.Time, isBefore func(time.Time) bool) {
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerNone {
		return
	}
	r.followReplacements(g, now, isBefore)
	if g.Ray.Program.ToleratesLoss {
		r.forgetDependencies()
	} else {
		restored := r.keepLastAnswer(g)
		r.overlookHelpers(g, now, isBefore)
		r.setFragile(g, restored)
		r.setAwaitedGroup(g, now, isBefore)
		r.noteWorkers(g)
	}
	r.setHeldUp(g, now, isBefore)
	r.startWithGroup(g, isBefore)
	r.ruleOutGuesses(g, isBefore)
	r.setEarlierLosses(g)
}

// forgetDependencies is for a program that tolerates the loss of workers. It needs at most one in each group.
func (r *Gang) forgetDependencies() {
	r.IsFragile, r.AwaitsGroupSince, r.AwaitedReplicas, r.LastAnswer = false, time.Time{}, nil, nil
	for _, n := range r.NeededReplicas {
		if n > 1 {
			r.NeededReplicas = nil
		}
	}
}

// helperTime is how long actors without GPUs have to live before they count as a part of the program's main work.
const helperTime = 5 * time.Minute

// overlookHelpers keeps short-lived actors from deciding which nodes a RayJob gets. Their own workers stay fragile while they live.
func (r *Gang) overlookHelpers(g *snapshot.Gang, now time.Time, isBefore func(time.Time) bool) {
	program := &g.Ray.Program
	switch {
	case !g.RunsRayJob() || !g.HasRunningPods() || r.IsFragile:
		r.HelpersSince = time.Time{}
	case program.HasOnlyHelpers && !program.IsFragile: // They wait for a worker, so their life has not begun.
		r.HelpersSince = time.Time{}
	case program.HasOnlyHelpers:
		r.HelpersSince = cmp.Or(r.HelpersSince, now)
	case g.RayAnswers():
		r.HelpersSince = time.Time{}
	}
	if isBefore(r.HelpersSince.Add(helperTime)) {
		program.IsFragile = false
	}
}

// setFragile assumes the worst for the workers of a fragile program about which the head has said nothing, as after a restart of capmgr.
func (r *Gang) setFragile(g *snapshot.Gang, restored map[*snapshot.Pod]bool) {
	program := &g.Ray.Program
	mayGoOn := g.RunsRayJob() || (!program.IsReported && g.HasRunningPods())
	r.IsFragile = program.IsFragile || (r.IsFragile && mayGoOn)
	program.IsFragile = r.IsFragile
	if !r.IsFragile || g.Ray.NeedsAllPodsToStart {
		return
	}
	for _, p := range g.RunningWorkers() {
		isKnown := program.IsReported && (p.RayNode != nil || restored[p] || g.RayAnswers())
		if !isKnown && !p.IsIdleRayNode() {
			p.RayWork.IsFragile = true
		}
	}
}

// setAwaitedGroup follows the placement group that the gang's next workers are for.
func (r *Gang) setAwaitedGroup(g *snapshot.Gang, now time.Time, isBefore func(time.Time) bool) {
	if reported := firstBatches(g); reported != nil {
		r.AwaitedReplicas, r.groupGoneAt = reported, time.Time{}
	} else if r.AwaitedReplicas != nil && g.RayAnswers() {
		if r.groupGoneAt = cmp.Or(r.groupGoneAt, now); !isBefore(r.groupGoneAt.Add(groupRetry)) {
			r.AwaitedReplicas = nil
		}
	}
	if r.AwaitedReplicas == nil || !g.HasRunningPods() || hasReplicas(g, r.AwaitedReplicas) {
		r.AwaitedReplicas, r.AwaitsGroupSince, r.groupGoneAt = nil, time.Time{}, time.Time{}
		return
	}
	r.AwaitsGroupSince = cmp.Or(r.AwaitsGroupSince, now)
	g.Ray.Program.AwaitsGroupSince = r.AwaitsGroupSince
	for _, grp := range g.Groups {
		if w, n := grp.Workers, r.AwaitedReplicas[grp.Name]; w != nil && w.DemandBatches == nil && n > 0 {
			w.DemandBatches = []snapshot.Batch{{To: min(n, w.UserMaxReplicas)}}
		}
	}
	if g.RunsRayJob() && !g.BlockedSince(g.RunningWorkers()).IsZero() {
		r.NeededReplicas = r.AwaitedReplicas
	}
}

// noteWorkers remembers how many workers a fragile RayJob has, so that it is resumed with as many. Those that come and go with the demand
// count only if they are fragile. The numbers only grow, because a job loses its workers one by one when it is stopped.
func (r *Gang) noteWorkers(g *snapshot.Gang) {
	if !g.RunsRayJob() || !r.IsFragile || !slices.ContainsFunc(g.Members, (*snapshot.Pod).IsFragile) {
		return
	}
	pods := map[string]int{}
	for _, p := range g.RunningWorkers() {
		if p.IsFragile() || !followsDemand(g) {
			pods[p.Group]++
		}
	}
	needed, gain := map[string]int{}, 0
	for _, grp := range g.Groups {
		if pods[grp.Name] > grp.Min {
			needed[grp.Name] = grp.Workers.ReplicasFor(pods[grp.Name])
		}
		gain += needed[grp.Name] - r.NeededReplicas[grp.Name]
	}
	if gain > 0 {
		r.NeededReplicas = needed
	}
}

// followsDemand reports whether the number of a gang's workers depends on what its program asks for.
func followsDemand(g *snapshot.Gang) bool {
	return g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay || g.Ray.Opportunistic
}

// firstBatches returns the size to which each worker group has to grow before any waiting work can start, or nil if no group has one.
func firstBatches(g *snapshot.Gang) map[string]int {
	replicas := map[string]int{}
	for _, grp := range g.Groups {
		if w := grp.Workers; w != nil && len(w.DemandBatches) > 0 && w.DemandBatches[0].From == 0 {
			replicas[grp.Name] = w.DemandBatches[0].To
		}
	}
	if len(replicas) == 0 {
		return nil
	}
	return replicas
}

func hasReplicas(g *snapshot.Gang, replicas map[string]int) bool {
	running := map[string]int{}
	for _, p := range g.RunningWorkers() {
		running[p.Group]++
	}
	return !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool {
		return grp.Workers != nil && running[grp.Name] < replicas[grp.Name]*grp.Workers.Hosts
	})
}

// programStart is how long capacity is held until the program of a resumed RayJob asks for its placement group.
const programStart = 10 * time.Minute

// startWithGroup raises the minimum of a stopped RayJob to what its program needs. The job would otherwise come back with too few workers,
// and take them from the next job that has too few.
func (r *Gang) startWithGroup(g *snapshot.Gang, isBefore func(time.Time) bool) {
	switch {
	case r.NeededReplicas == nil || !g.RunsRayJob():
		r.NeededReplicas, r.StartsWithGroup = nil, false
	case !g.HasRunningPods():
		r.StartsWithGroup = true
	case r.StartsWithGroup:
		started := g.Members[0].Started
		r.StartsWithGroup = !hasReplicas(g, r.NeededReplicas) && (started.IsZero() || isBefore(started.Add(programStart)))
	}
	for k, grp := range g.Groups {
		if r.StartsWithGroup && grp.Workers != nil {
			raiseMinimum(g, &g.Groups[k], r.NeededReplicas[grp.Name])
		}
	}
}

// raiseMinimum makes a worker group start with some replicas. Ray's autoscaler creates workers only for a running program, so these are
// expected pods until then.
func raiseMinimum(g *snapshot.Gang, grp *snapshot.Subgroup, replicas int) {
	w, isAutoscaled := grp.Workers, g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay
	pods := min(replicas, allowedReplicas(g, w)) * w.Hosts
	if pods <= grp.Min {
		return
	}
	if isAutoscaled && !g.Suspended {
		for range pods - grp.Min {
			expected := *grp.Template
			expected.Expected = true
			grp.Expected = append(grp.Expected, &expected)
		}
	}
	grp.Min, grp.Desired, g.Ray.Program.StartsWithGroup = pods, max(pods, grp.Desired), true
}

// allowedReplicas returns how many replicas a worker group could have without capmgr.
func allowedReplicas(g *snapshot.Gang, w *snapshot.WorkerGroup) int {
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerRay {
		return w.UserMaxReplicas
	}
	return max(w.AskedReplicas(), w.DesiredReplicas)
}
