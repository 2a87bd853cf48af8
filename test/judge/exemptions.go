package judge

import (
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file has the exceptions that the manual makes to the limits of a queue.

// keptFor is how long a place is kept after its pods are gone.
const keptFor = 30 * time.Minute

// loss is a pod that has stopped.
type loss struct {
	*pod
	// from is the last view in which it ran.
	from                   *view
	stoppedAt, goneAt      time.Time
	isByCapmgr, isReplaced bool
	// earlier has the losses that were not yet replaced when the pod stopped.
	earlier []*loss
}

func (l *loss) isReplaceableBy(p *pod) bool {
	return !l.isReplaced && p.belongsTo(l.workload.GetUID()) && (p.MilliGPU > 0) == (l.MilliGPU > 0)
}

// isMoving reports whether capmgr has recently stopped a pod in order to start it elsewhere. The node of a victim goes to another pod instead.
func (l *loss) isMoving(now *view) bool {
	hasArrived := func(p *pod) bool { return l.from.byUID[p.UID] == nil || !l.from.byUID[p.UID].isBound() }
	isOpen := l.isByCapmgr && !l.isReplaced && now.Now.Sub(l.stoppedAt) < keptFor
	return isOpen && !slices.ContainsFunc(now.podsOn(l.Spec.NodeName), hasArrived)
}

// forgetLosses lets each new pod replace a lost one, and drops the losses for which no successor was created in time.
func (j *Limits) forgetLosses() {
	for _, p := range only(j.now.pods, func(p *pod) bool { return p.isNew }) {
		if k := slices.IndexFunc(j.losses, func(l *loss) bool { return l.isReplaceableBy(p) }); k >= 0 {
			j.losses[k].isReplaced = true
		}
	}
	j.losses = slices.DeleteFunc(j.losses, func(l *loss) bool {
		job, _ := j.now.Object(l.workload.GetUID()).(*rayv1.RayJob)
		waitsWithoutPods := job != nil && job.Spec.Suspend && l.isByCapmgr && !l.isReplaced
		if j.before.byUID[l.UID] != nil || waitsWithoutPods {
			l.goneAt = j.now.Now
		}
		end := l.goneAt.Add(keptFor)
		isSuccessor := func(p *pod) bool { return p.waits() && l.isReplaceableBy(p) && !p.CreationTimestamp.After(end) }
		return j.now.Now.After(end) && !slices.ContainsFunc(j.now.pods, isSuccessor)
	})
}

func (j *Limits) lossesOf(s *step) []*loss {
	return only(j.losses, func(l *loss) bool { return l.belongsTo(s.workload) && !l.isReplaced })
}

// restoresLoss reports whether a step gives a workload its lost pods back, which no limit of its queue may prevent. A job that capmgr has
// stopped on a sound node is new work.
func (j *Limits) restoresLoss(s *step) bool {
	return slices.ContainsFunc(j.lossesOf(s), func(l *loss) bool { return hasVersions(l.workload) || !l.isByCapmgr || !l.isOnSoundNode() })
}

// lostAbove returns the lost pods of a workload that may return above a limit, because it was not capmgr that took their room. Either the
// queue was above the limit at the time of the loss, or the limit has changed since, or another scheduler has started work there.
func (j *Limits) lostAbove(s *step, queue string, most float64, of func(*pod) float64) (lost []*pod) {
	running := j.now.runningIn(queue)
	for _, l := range j.lossesOf(s) {
		then := l.from.queues[queue]
		wasAbove := l.usedBefore(queue, most, of) > most
		hasChanged := then != nil && !equality.Semantic.DeepEqual(then.Spec.Resources, j.now.queues[queue].Spec.Resources)
		addedByOthers := only(running, func(p *pod) bool { return p.Spec.SchedulerName == corev1.DefaultSchedulerName && !l.from.runs(p) })
		if wasAbove || hasChanged || total(running, of)-total(addedByOthers, of) <= most+rounding/2 {
			lost = append(lost, l.pod)
		}
	}
	return lost
}

// usedBefore returns what a queue used just before a loss. That includes the earlier losses that may return because it was above its limit.
func (l *loss) usedBefore(queue string, most float64, of func(*pod) float64) float64 {
	used := total(l.from.runningIn(queue), of)
	for _, e := range l.earlier {
		if !e.isByCapmgr && e.from.isIn(e.queue, queue) && total(e.from.runningIn(queue), of) > most {
			used += of(e.pod)
		}
	}
	return used
}

// runs reports whether a pod was running in this view.
func (v *view) runs(p *pod) bool { return v.byUID[p.UID] != nil && v.byUID[p.UID].runs() }

func (v *view) runningIn(queue string) []*pod {
	return only(v.pods, func(p *pod) bool { return p.runs() && v.isIn(p.queue, queue) })
}

func (j *Limits) isExempt(l limit, s *step) bool {
	if len(s.requests) == 0 && j.mayStart(s) {
		return true
	}
	// The pods that other queues have started at the same time may have come before the step, or after it.
	newOfOthers := only(j.now.pods, func(p *pod) bool { return p.isNew && !j.now.isIn(p.queue, l.queue) })
	// A queue is about to pay the share of their terminating pods too, with or without the step.
	leaving := only(j.now.pods, func(p *pod) bool { return p.leavesInTime(j.now.Now) && !j.now.isIn(p.queue, l.queue) })
	for _, leftOut := range [][]*pod{nil, newOfOthers, leaving, slices.Concat(newOfOthers, leaving)} {
		if j.addsNothing(l, s, leftOut) {
			return true
		}
	}
	with, without := j.charges(l.queue, []*step{s}, nil), j.charges(l.queue, nil, nil)
	for _, r := range j.now.requests {
		isUnused := !slices.ContainsFunc(r.machines, func(m *machine) bool { return len(m.pods) > 0 })
		if r.workload == s.workload && !r.isNew && isUnused && len(s.requests) > 0 {
			with = append(with, j.now.ordered(r)...) // An earlier purchase has used this part of the credit.
		}
	}
	credit := j.credit(l.queue, s)
	addsNoMore := func(m measure) bool { return m.sum(credit) > 0 && m.sum(with)-m.sum(without) <= m.sum(credit)+rounding }
	return addsNoMore(l.measure) || j.restoresLoss(s) && addsNoMore(dollars) || j.helpsRunningGPUs(s)
}

// addsNothing reports whether a queue pays no more with a step than without it, if some pods are left out. Without it, its victims would run.
func (j *Limits) addsNothing(l limit, s *step, leftOut []*pod) bool {
	return l.sum(j.charges(l.queue, []*step{s}, leftOut)) <= l.sum(j.charges(l.queue, nil, leftOut))+j.savedByVictims(l, s)+rounding
}

// savedByVictims returns how much less a queue pays because capmgr is stopping work of the step's queue that the step outranks.
func (j *Limits) savedByVictims(l limit, s *step) (saved float64) {
	isVictim := func(p *pod) bool {
		outranksIt := func(own *pod) bool { return own.priority() > p.priority() }
		isItsStop := func(stop *loss) bool {
			return stop.UID == p.UID && stop.isByCapmgr && !stop.isReplaced && !s.pods[0].workload.GetCreationTimestamp().After(stop.from.Now)
		}
		return p.isLeaving && p.queue == s.queue && slices.ContainsFunc(s.pods, outranksIt) && slices.ContainsFunc(j.losses, isItsStop)
	}
	stays := func(p *pod) bool { return p.runs() && j.now.isIn(p.queue, l.queue) }
	wouldStay := func(p *pod) bool { return stays(p) || isVictim(p) }
	for _, m := range j.now.machines {
		saved += l.measure(m.chargeFor(wouldStay, (*pod).runs, m.staysAnyway)) - l.measure(m.chargeFor(stays, (*pod).runs, m.staysAnyway))
	}
	return saved
}

// leavesInTime reports whether a pod is terminating, and is not stuck.
func (p *pod) leavesInTime(now time.Time) bool {
	return p.isLeaving && (p.DeletionTimestamp == nil || now.Sub(p.DeletionTimestamp.Time) < time.Minute)
}

// mayStart reports whether pods use only nodes that are paid for anyway, or whether capmgr has bought nodes or stopped victims for them.
func (j *Limits) mayStart(s *step) bool {
	isBilled := func(p *pod) bool { return p.machine != nil && !p.machine.staysAnyway }
	followsVictim := func(p *pod) bool {
		return slices.ContainsFunc(j.losses, func(l *loss) bool {
			return l.isByCapmgr && l.Spec.NodeName == p.Spec.NodeName && !l.belongsTo(s.workload) && !p.workload.GetCreationTimestamp().After(l.from.Now)
		})
	}
	wasBought := func(p *pod) bool {
		return p.machine != nil && slices.ContainsFunc(j.before.requests, func(r *request) bool {
			isForIt := r.workload == s.workload || r.Spec.Gang.ReplacesNode() && len(j.lossesOf(s)) > 0
			return isForIt && slices.ContainsFunc(r.machines, func(m *machine) bool { return m.ID == p.machine.ID })
		})
	}
	return j.IsDelayed || !slices.ContainsFunc(s.pods, isBilled) ||
		slices.ContainsFunc(s.pods, followsVictim) || slices.ContainsFunc(s.pods, wasBought)
}

// helpsRunningGPUs reports whether a step adds only something like a head or a submitter, on nodes without GPUs, to work that holds GPUs.
func (j *Limits) helpsRunningGPUs(s *step) bool {
	return !slices.ContainsFunc(s.pods, func(p *pod) bool { return p.machine != nil && p.machine.group.GPUs > 0 }) &&
		!slices.ContainsFunc(s.requests, func(r *request) bool { return measure(gpus).sum(j.now.ordered(r)) > 0 }) &&
		slices.ContainsFunc(j.before.pods, func(p *pod) bool { return p.belongsTo(s.workload) && p.runs() && p.MilliGPU > 0 })
}

// credit returns what a queue has paid for the nodes of the pods that a step replaces. The first successor of several pods has to pay for a
// whole node, so their neighbors from the same queue count too.
func (j *Limits) credit(queue string, s *step) (all []charge) {
	replaced := j.predecessors(s)
	for _, l := range j.lossesOf(s) {
		replaced = append(replaced, l.pod)
	}
	isOwn := func(p *pod) bool { return j.now.isIn(p.queue, queue) }
	seen := map[string]bool{}
	for _, p := range replaced {
		if m := p.machine; m != nil && !seen[m.ID] {
			seen[m.ID], all = true, append(all, m.chargeFor(isOwn, (*pod).runs, false))
		}
	}
	return all
}

// predecessors returns the running pods that a step replaces, because their node is about to go or their version is rolled out.
func (j *Limits) predecessors(s *step) []*pod {
	if len(s.requests) > 0 && s.requests[0].Spec.Gang.ReplacesNode() {
		return j.now.movingWith(s.name)
	}
	own := only(j.now.pods, func(p *pod) bool { return p.belongsTo(s.workload) })
	return only(own, func(p *pod) bool {
		isNewer := func(other *pod) bool {
			return hasVersions(p.workload) && other.controller.GetCreationTimestamp().After(p.controller.GetCreationTimestamp().Time)
		}
		return p.runs() && !p.isNew && p.machine != nil && (!p.machine.isUsable() || slices.ContainsFunc(own, isNewer))
	})
}

// leftBehind returns the pods that are still on the nodes from which a step moves others.
func (j *Limits) leftBehind(s *step) (pods []*pod) {
	for _, l := range j.lossesOf(s) {
		if len(s.requests) == 0 && l.isMoving(j.now) {
			pods = append(pods, j.now.podsOn(l.Spec.NodeName)...)
		}
	}
	return pods
}

func (v *view) podsOn(node string) []*pod {
	return only(v.pods, func(p *pod) bool { return p.isBound() && p.Spec.NodeName == node })
}

// movingWith returns the pods of a node, and the other pods of the jobs that have to restart with them.
func (v *view) movingWith(node string) []*pod {
	there := v.podsOn(node)
	return only(v.pods, func(p *pod) bool {
		return slices.ContainsFunc(there, func(o *pod) bool { return o == p || p.belongsTo(o.workload.GetUID()) && !hasVersions(p.workload) })
	})
}

// hasVersions reports whether a workload is a service whose new version starts beside the old one.
func hasVersions(workload metav1.Object) bool {
	switch workload.(type) {
	case *appsv1.Deployment, *rayv1.RayService:
		return true
	}
	return false
}
