package judge

import (
	"slices"
	"time"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Nobody can see for whom capmgr stops pods. The judge therefore notes who would have had the right, and then watches who gets the GPUs.

const (
	// handoverTime is enough for a workload to get the GPUs of its victims, and handoverWithBoot if it also has to exchange their nodes.
	handoverTime     = 5 * time.Minute
	handoverWithBoot = 30 * time.Minute
)

// stop has the pods with GPUs that capmgr has taken from a working workload by its own choice.
type stop struct {
	victim *workload
	pods   []*pod
	// isWhole is true if the victim has kept no pod.
	isWhole bool
	// lostTime is the work that it has to repeat in that case.
	lostTime time.Duration
	// before and after are the views around the stop.
	before, after *view
	// preemptors and movers have the workloads that had the right to stop the victim, and to move it.
	preemptors, movers []*workload
	// awaited has the preemptors that lacked their minimum.
	awaited []*workload
	// started has the pods with GPUs that each workload has started since.
	started map[*workload][]*pod
	// ordered has the nodes of each purchase that has been made for a preemptor since.
	ordered [][]charge
	// afterStarts has the views after these starts.
	afterStarts map[*workload][]*view
	// wasKeptWaiting is true if the victim has not started again at once.
	wasKeptWaiting bool
	// isForced is true if the victim had lost a node, or was losing one. Such a stop is not judged, but may turn out to be a preemption.
	isForced bool
	// others has the work that could have been stopped instead.
	others []candidate
	// earlier has the stops whose victims had not started again by then.
	earlier []*stop
}

func holdsGPUs(p *pod) bool { return p.isBound() && p.MilliGPU > 0 }

// noteStops begins to watch the stops that have just happened.
func (j *Guarantees) noteStops() {
	for _, w := range j.workloads {
		pods := only(w.stopped, holdsGPUs)
		if len(pods) == 0 || w.hasEnded() || w.workingSince.IsZero() && w.place == nil {
			continue
		}
		if j.isIdle(w) && j.now.hasIdlePolicy(w.queue) {
			w.preemptedAt = j.now.Now
			continue
		}
		isWhole := !slices.ContainsFunc(w.pods, (*pod).runs)
		s := &stop{victim: w, pods: pods, isWhole: isWhole, before: j.before, after: j.now, started: map[*workload][]*pod{}}
		s.afterStarts = map[*workload][]*view{}
		s.isForced = w.workingSince.IsZero() || slices.ContainsFunc(w.stopped, isLosingNode)
		lost := total(only(j.now.stoppedSince(j.before), func(p *pod) bool { return p.queue == w.queue && !hasEnded(p.workload) }), gpusOf)
		for _, other := range j.workloads {
			needed := other.leastDemand()
			if j.mayStop(other, needed, w, lost) {
				s.preemptors = append(s.preemptors, other)
			}
			if j.mayMove(other, needed, w, lost) {
				s.movers = append(s.movers, other)
			}
		}
		s.awaited, s.others, s.lostTime = only(s.preemptors, (*workload).waits), j.candidatesBeside(w), w.lostTimeAt(j.now.Now)
		s.earlier = only(j.stops, func(other *stop) bool { return !other.isBack() })
		j.stops = append(j.stops, s)
	}
}

func isLosingNode(p *pod) bool { return !p.isOnSoundNode() }

// isRenewal reports whether the victim was on a node that it had better leave.
func (s *stop) isRenewal() bool {
	return slices.ContainsFunc(s.pods, func(p *pod) bool {
		return p.machine != nil && (p.machine.IsOutdated || hasVersions(p.workload) && p.isOnSpotUnasked())
	})
}

// followStops notes who has just started, and judges the stops whose outcome is known.
func (j *Guarantees) followStops(steps []*step) {
	j.stops = slices.DeleteFunc(j.stops, func(s *stop) bool {
		age := j.since(s.after.Now)
		for _, step := range steps {
			if pods := only(step.pods, holdsGPUs); len(pods) > 0 && j.workloadOf(pods[0]) != nil && age <= handoverWithBoot {
				w := j.workloadOf(pods[0])
				s.started[w], s.afterStarts[w] = append(s.started[w], pods...), append(s.afterStarts[w], j.now)
			}
			s.notePurchases(step, j.now)
		}
		s.wasKeptWaiting = s.wasKeptWaiting || age >= handoverTime && !s.isBack()
		if s.isPreemption() || j.wasUnlucky(s) {
			s.victim.preemptedAt = s.after.Now
		}
		isOver := age >= handoverWithBoot || age >= handoverTime && s.isBack()
		if isOver && !s.isForced {
			j.judgeStop(s)
		}
		return isOver
	})
}

// notePurchases keeps the nodes that a step orders for a preemptor.
func (s *stop) notePurchases(step *step, now *view) {
	isBuyer := func(w *workload) bool { return w.Object != nil && w.GetUID() == step.workload }
	if len(step.requests) > 0 && slices.ContainsFunc(s.preemptors, isBuyer) {
		for _, r := range step.requests {
			s.ordered = append(s.ordered, now.ordered(r))
		}
	}
}

func (s *stop) startedBy(workloads []*workload) (pods []*pod) {
	for _, w := range workloads {
		pods = append(pods, s.started[w]...)
	}
	return pods
}

// isPreemption reports whether work with the right to stop the victim has started in its place. That work may have used other nodes, and only
// the victim's room in a limit.
func (s *stop) isPreemption() bool {
	started := s.startedBy(s.preemptors)
	hasUsedItsRoom := s.wasKeptWaiting || s.lackedRoomFor(started) || s.neededModelRoom(started, nil) || s.lackedRoomForNodesOf(started)
	return len(started) > 0 && (hasUsedItsRoom || slices.ContainsFunc(started, s.isOnItsNodes))
}

// lackedRoomFor reports whether the limit of one of the victim's queues would have had no room for some pods if the victim had stayed. Work that
// has just lost its nodes keeps its room.
func (s *stop) lackedRoomFor(pods []*pod) bool {
	staying := slices.Clone(s.pods)
	for _, other := range s.earlier {
		if other.isForced {
			staying = append(staying, other.pods...)
		}
	}
	return slices.ContainsFunc(s.after.path(s.victim.queue), func(q *queuev2.Queue) bool {
		isIn := func(p *pod) bool { return s.after.isIn(p.queue, q.Name) }
		added := total(only(pods, isIn), gpusOf)
		return added > 0 && s.after.workingIn(q.Name)+total(only(staying, isIn), gpusOf)+added > gpuLimitOf(q)
	})
}

// lackedRoomForNodesOf is lackedRoomForNodes for the new nodes of some pods.
func (s *stop) lackedRoomForNodesOf(pods []*pod) bool {
	var bought []charge
	isCounted := map[string]bool{}
	for _, p := range only(pods, s.isOnNewNode) {
		if !isCounted[p.machine.ID] {
			isCounted[p.machine.ID], bought = true, append(bought, p.machine.whole())
		}
	}
	return s.lackedRoomForNodes(bought)
}

// lackedRoomForNodes reports whether a limit of the cluster had no room for some new nodes when the victim was stopped. Empty nodes do not
// count, because they could have been terminated instead.
func (s *stop) lackedRoomForNodes(bought []charge) bool {
	var used []charge
	for _, m := range only(s.before.machines, func(m *machine) bool { return len(m.pods) > 0 || m.request != nil }) {
		used = append(used, m.whole())
	}
	return slices.ContainsFunc(s.before.clusterLimits(), func(l limit) bool {
		return l.sum(bought) > 0 && l.sum(used)+l.sum(bought) > l.most+rounding
	})
}

// wasExchange reports whether a node of the victim has been terminated, and a preemptor has ordered nodes for which there had been no room.
// The stop was then needed even if these nodes never came, and the preemptor has started elsewhere.
func (s *stop) wasExchange(now *view) bool {
	hasLostNode := func(p *pod) bool { return p.machine != nil && now.machine(p.machine.ID) == nil }
	return slices.ContainsFunc(s.pods, hasLostNode) && slices.ContainsFunc(s.ordered, s.lackedRoomForNodes)
}

func (s *stop) isOnNewNode(p *pod) bool {
	return p.machine != nil && s.after.machine(p.machine.ID) == nil
}

// moving returns the pods of other workloads that were being moved at the time of the stop. They keep their room within the limits.
func (s *stop) moving() (pods []*pod) {
	for _, other := range s.earlier {
		if other.isBack() && !other.isPreemption() {
			pods = append(pods, other.pods...)
		}
	}
	return pods
}

// isBack reports whether the victim has started again.
func (s *stop) isBack() bool { return len(s.started[s.victim]) > 0 }

func (s *stop) isOnItsNodes(p *pod) bool {
	return slices.ContainsFunc(s.pods, func(stopped *pod) bool { return stopped.Spec.NodeName == p.Spec.NodeName })
}

// isBackOnTheSameNodes reports whether a victim has neither got nor left a node. Packing it onto fewer of its nodes is a move.
func (s *stop) isBackOnTheSameNodes() bool {
	started := s.started[s.victim]
	hasLeft := func(stopped *pod) bool {
		return !slices.ContainsFunc(started, func(p *pod) bool { return p.Spec.NodeName == stopped.Spec.NodeName })
	}
	return s.isBack() && !slices.ContainsFunc(s.pods, hasLeft) && !slices.ContainsFunc(started, func(p *pod) bool { return !s.isOnItsNodes(p) })
}

// hadNodesBoughtForMove reports whether the victim has gone on to nodes that were bought to replace others. Whoever has used its old nodes
// since was not the reason for the stop.
func (s *stop) hadNodesBoughtForMove() bool {
	return slices.ContainsFunc(s.started[s.victim], func(p *pod) bool {
		return p.machine != nil && slices.ContainsFunc(s.before.requests, func(r *request) bool {
			return r.Spec.Gang.ReplacesNode() && slices.ContainsFunc(r.machines, func(m *machine) bool { return m.ID == p.machine.ID })
		})
	})
}

// hasMovedToSave reports whether the victim has gone on from a checkpoint, with all its GPUs and at a lower price. That is a reason of its
// own for a move, whoever has used the old nodes since.
func (s *stop) hasMovedToSave() bool {
	price := func(p *pod) float64 {
		if p.machine == nil {
			return 0
		}
		return dollars(charge{p.machine.group, gpusOf(p) / float64(max(1, p.machine.group.GPUs)), p.machine.IsReserved})
	}
	started := s.started[s.victim]
	paysLess := total(started, gpusOf) >= total(s.pods, gpusOf) && total(started, price) < total(s.pods, price)-rounding
	return paysLess && s.victim.Object != nil && s.victim.checkpointInterval() > 0
}

// wasUnlucky reports whether a workload that had the right to a stop has ended since, or may have been refused its nodes.
func (j *Guarantees) wasUnlucky(s *stop) bool {
	return slices.ContainsFunc(s.awaited, func(w *workload) bool {
		return w.Object == nil || w.hasEnded() || j.health.obstacleAt.After(s.after.Now)
	})
}

func (j *Guarantees) judgeStop(s *stop) {
	isMovedAside := s.isBack() && !s.hadNodesBoughtForMove() && !s.hasMovedToSave() && slices.ContainsFunc(s.startedBy(s.movers), s.isOnItsNodes)
	switch {
	case s.isRenewal() && s.isBack():
	case s.isPreemption():
		j.checkTaker(s)
		j.checkModelTaker(s)
		j.checkChoice(s, s.preemptors)
	case isMovedAside:
		j.checkChoice(s, s.movers)
	case j.wasUnlucky(s):
	case s.victim.Object != nil && !s.isRenewal():
		j.countMove(s)
		j.checkMove(s)
	}
}

// checkMove objects unless a whole workload that was stopped for nobody has gone on elsewhere, from a checkpoint.
func (j *Guarantees) checkMove(s *stop) {
	w, when := s.victim, formatDuration(j.since(s.after.Now))
	if !s.isWhole || hasVersions(w.Object) || w.hasEnded() {
		return
	}
	switch {
	case s.isBackOnTheSameNodes():
		j.violated(OwnQuota, "a stop is needless", "%s is back on its nodes after %s, and no work with a right to them has started", w.GetName(), when)
	case !s.isBack() && !j.health.obstacleAt.After(s.after.Now):
		j.violated(OwnQuota, "work is stopped without a right", "%s was stopped %s ago, and no work with a right to its GPUs has started", w.GetName(), when)
	case w.isRayJob() && w.checkpointInterval() == 0:
		j.violated(DoesNoHarm, "a move destroys unsaved work", "capmgr has restarted %s, which declares no checkpoints", w.GetName())
	}
}

// checkpointInterval returns how much work a workload loses at most, or 0 if it declares no checkpoints.
func (w *workload) checkpointInterval() time.Duration {
	saving, _ := time.ParseDuration(w.GetAnnotations()[v1alpha1.CheckpointTimeAnnotation]) // capmgr ignores invalid values too.
	interval, _ := time.ParseDuration(w.GetAnnotations()[v1alpha1.CheckpointIntervalAnnotation])
	if saving > 0 {
		return saving
	}
	return interval
}
