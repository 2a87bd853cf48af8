package judge

import (
	"fmt"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/utils/ptr"
)

const (
	// returnTime is enough for a lost pod to get a new node.
	returnTime = 15 * time.Minute
	// leavingTime is how long a deleted pod stays on a node that hangs, unless so many hang that capmgr keeps them.
	leavingTime = 25 * time.Minute
)

// place is what a workload that has worked is owed after a loss.
type place struct {
	lostAt time.Time
	// goneAt is when the first lost pods had terminated, but no later than leavesUntil. Later losses do not prolong the place.
	goneAt, leavesUntil time.Time
	// had is the number of GPUs that it held.
	had float64
	// wasOnSpot is true if capmgr had chosen Spot nodes for it.
	wasOnSpot bool
	// hasLostNode is true if the loss was not a failure of its program. Only then does a spent monthly budget not hold it back.
	hasLostNode bool
	// perGPU is the cheapest charge for one GPU among the pods that it had.
	perGPU charge
	// ranOn has the IDs of the instances on which the lost pods ran.
	ranOn []string
	// overtaken says who has taken its room in a limit at overtakenAt.
	overtaken   string
	overtakenAt time.Time
	// unservedSince is since when nothing has been on its way, although the cloud and the queues have been in order.
	unservedSince time.Time
}

func (j *Guarantees) checkPlace(w *workload, steps []*step, isByCapmgr bool) {
	switch {
	case w.hasEnded():
		w.place, w.workingSince = nil, time.Time{}
	case w.missing() <= 0:
		w.place = nil
		j.track(&w.workingSince, !w.workingSince.IsZero() || total(only(w.pods, (*pod).isReady), gpusOf) >= w.minimum())
	case !w.workingSince.IsZero():
		w.place, w.workingSince, w.restarts = j.placeAfterLoss(w, isByCapmgr), time.Time{}, w.restarts+1
	}
	// A preemption shows only when its beneficiary starts. A job may also fail just after it has lost an elastic worker to one.
	if w.place != nil && w.place.lostAt.Sub(w.preemptedAt) < time.Minute {
		w.place = nil
	}
	p := w.place
	if p == nil {
		return
	}
	if !slices.ContainsFunc(w.pods, func(p *pod) bool { return p.isLeaving }) {
		p.leavesUntil = time.Time{}
	} else if !j.now.Now.After(p.leavesUntil) {
		p.goneAt = j.now.Now
	}
	isServed := slices.ContainsFunc(j.now.requests, func(r *request) bool { return r.workload == w.GetUID() })
	for _, s := range steps {
		if text := j.overtakes(s, w, isServed); text != "" && p.overtaken == "" && j.since(p.goneAt) < keptFor {
			p.overtaken, p.overtakenAt = text, j.now.Now
		}
	}
	mayWait := w.awaitsMoreThanItHad() || !p.hasLostNode && j.mayLackBudget(w)
	j.track(&p.unservedSince, !isServed && !mayWait && j.health.obstacleAt.Before(p.goneAt.Add(-2*time.Hour)))
	switch {
	case j.since(p.overtakenAt) > returnTime:
		j.violated(KeepsPlace, "waiting work takes the place of lost pods", "%s still lacks %g GPUs, %s after %s",
			w.GetName(), w.missing(), formatDuration(j.since(p.overtakenAt)), p.overtaken)
	case j.since(p.unservedSince) > time.Hour && p.overtaken == "":
		j.violated(KeepsPlace, "lost pods are not replaced", "%s has lacked %g GPUs for %s, and is %s",
			w.GetName(), w.missing(), formatDuration(j.since(p.unservedSince)), w.status.Reason)
	}
}

// awaitsMoreThanItHad reports whether the retry of a job that ran with some of its workers waits for room for all of them, or the
// last attempt of a job on Spot nodes for room for on-demand ones.
func (w *workload) awaitsMoreThanItHad() bool {
	job, isJob := w.Object.(*rayv1.RayJob)
	isHeldBack := w.status.Reason == "BudgetExceeded" || w.isAtLimit()
	if !isJob || !isHeldBack || ptr.Deref(job.Status.Failed, 0) == 0 {
		return false
	}
	needed := workerGPUs(job.Spec.RayClusterSpec, func(g *rayv1.WorkerGroupSpec) *int32 { return g.Replicas })
	isLastAttempt := ptr.Deref(job.Status.Failed, 0) >= ptr.Deref(job.Spec.BackoffLimit, 0)
	return needed > w.place.had || isLastAttempt && w.place.wasOnSpot
}

// placeAfterLoss returns nil for a job other than a RayJob that has failed by itself within its first hour.
func (j *Guarantees) placeAfterLoss(w *workload, isByCapmgr bool) *place {
	isSound := func(p *pod) bool { return p.isOnSoundNode() && j.now.byUID[p.UID] != nil }
	failedByItself := !isByCapmgr && count(w.stopped, isSound) == len(w.stopped) && !slices.ContainsFunc(w.pods, (*pod).runs)
	if _, isRayJob := w.Object.(*rayv1.RayJob); !isRayJob && failedByItself && j.since(w.workingSince) < time.Hour {
		return nil
	}
	var kept *place
	lost := only(w.stopped, func(p *pod) bool { return p.machine != nil && p.MilliGPU > 0 })
	for _, p := range lost {
		c := charge{p.machine.group, 1 / float64(p.machine.group.GPUs), p.machine.IsReserved}
		if kept == nil || dollars(c) < dollars(kept.perGPU) {
			kept = &place{lostAt: j.now.Now, goneAt: j.now.Now, had: total(w.stopped, gpusOf) + total(only(w.pods, (*pod).runs), gpusOf), perGPU: c}
			kept.hasLostNode = slices.ContainsFunc(w.stopped, isLosingNode)
			kept.wasOnSpot, kept.leavesUntil = p.isOnSpotUnasked(), j.now.Now.Add(leavingTime)
		}
	}
	for _, p := range lost {
		kept.ranOn = append(kept.ranOn, p.machine.ID)
	}
	return kept
}

// overtakes describes a step that leaves too little of a limit for the lost pods of a workload. It returns "" for any other step.
func (j *Guarantees) overtakes(s *step, w *workload, isServed bool) string {
	k := slices.IndexFunc(j.workloads, func(other *workload) bool { return other.GetUID() == s.workload })
	isOwnLoss := func(l *loss) bool { return l.belongsTo(s.workload) } // Replacements have no order among each other.
	if k < 0 || s.workload == w.GetUID() || slices.ContainsFunc(j.limits.losses, isOwnLoss) || j.hadBoughtBy(s, w.place.lostAt) {
		return ""
	}
	if j.mayStop(j.workloads[k], 0, w, w.missing()) {
		j.health.obstacleAt = j.now.Now
		return ""
	}
	for _, q := range j.now.path(w.queue) {
		most := q.Spec.Resources.GPU.Limit
		if j.now.isIn(s.queue, q.Name) && total(s.pods, gpusOf) > 0 && most >= 0 && j.now.gpusIn(q.Name)+w.missing() > most {
			return fmt.Sprintf("%s took its room among the %g GPUs of queue %s", s.name, most, q.Name)
		}
	}
	needed := w.place.perGPU
	needed.share *= w.missing()
	limits := j.now.limitsOf(w.queue)
	if j.now.freeGPUsOn(w.place.ranOn) < w.missing() { // The cluster already pays for the nodes that wait for the pods.
		limits = append(limits, j.now.clusterLimits()...)
	}
	for _, l := range limits {
		with, without := l.sum(j.limits.charges(l.queue, []*step{s}, nil)), l.sum(j.limits.charges(l.queue, nil, nil))
		if !isServed && with > without+rounding && with+l.measure(needed) > l.most+rounding {
			return fmt.Sprintf("%s took its room among the %g %s of %s", s.name, l.most, l.unit, ownerName(l.queue))
		}
	}
	return ""
}

// hadBoughtBy reports whether a step only starts pods, on nodes that were launched for its workload by some time.
func (j *Guarantees) hadBoughtBy(s *step, t time.Time) bool {
	wasBought := func(p *pod) bool {
		if p.machine == nil {
			return false
		}
		m := j.before.machine(p.machine.ID)
		return m != nil && m.request != nil && m.request.workload == s.workload && !m.Launched.After(t)
	}
	pods := only(s.pods, holdsGPUs)
	return len(s.requests) == 0 && len(pods) > 0 && count(pods, wasBought) == len(pods)
}

func (v *view) gpusIn(queue string) float64 {
	return total(only(v.pods, func(p *pod) bool { return p.runs() && v.isIn(p.queue, queue) }), gpusOf)
}

// freeGPUsOn returns the GPUs of some instances that are usable, and on which no pod runs.
func (v *view) freeGPUsOn(instances []string) float64 {
	return total(only(v.machines, func(m *machine) bool { return m.isUsable() && slices.Contains(instances, m.ID) }), func(m *machine) float64 {
		return float64(m.group.GPUs) - total(only(m.pods, (*pod).runs), gpusOf)
	})
}
