package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
)

// This file compares a rightful stop with other victims. It need not find the best ones, so it tries only a few jobs, and only on nodes
// that are as good as those which were used.

const (
	maxCandidates = 10
	// muchMore is how many times the loss of other victims a stop must have cost, besides one GPU-hour.
	muchMore = 4
	// maxHardship is the most that an earlier restart adds to the lost time of a victim.
	maxHardship = day
)

// candidate is a job that was running when another workload was stopped.
type candidate struct {
	*workload
	name string
	pods []*pod
	// loss is in GPU-hours, and includes the hardship of its earlier restarts.
	loss float64
}

func gpusOfCandidate(c candidate) float64 { return total(c.pods, gpusOf) }

// candidatesBeside returns the jobs that capmgr could have stopped as easily as a victim, those that lose least first.
func (j *Guarantees) candidatesBeside(victim *workload) (all []candidate) {
	for _, w := range j.workloads {
		pods := only(w.pods, func(p *pod) bool { return p.runs() && holdsGPUs(p) })
		isUntouched := len(w.stopped) == 0 && !w.workingSince.IsZero() && !w.hasEnded() && len(pods) > 0
		isProtected := !j.isPreemptible(w) || j.since(w.startedAt) <= j.now.minRuntimeOf(w.queue)
		if isUntouched && !isProtected && w.isRayJob() && w.priority() <= victim.priority() {
			loss := w.lostTimeAt(j.now.Now) + time.Duration(w.restarts)*maxHardship
			all = append(all, candidate{w, w.GetName(), pods, total(pods, gpusOf) * loss.Hours()})
		}
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.loss, b.loss) })
	return all[:min(len(all), maxCandidates)]
}

func (w *workload) lostTimeAt(now time.Time) time.Duration {
	worked := now.Sub(w.workingSince)
	return min(worked, cmp.Or(w.checkpointInterval(), worked)) + time.Minute
}

// checkChoice objects if a whole job was stopped needlessly, or instead of borrowed work. It only measures a loss that is too high.
func (j *Guarantees) checkChoice(s *stop, takers []*workload) {
	w := s.victim
	takers = only(takers, func(taker *workload) bool { return len(s.started[taker]) > 0 })
	own := s.after.queues[w.queue]
	wasForNewNodes := slices.ContainsFunc(s.startedBy(takers), s.isOnNewNode) || s.wasExchange(j.now)
	if !s.isWhole || own == nil || w.Object == nil || !w.isRayJob() || j.isIdle(w) || wasForNewNodes {
		return
	}
	isForOtherQueues := !slices.ContainsFunc(takers, func(taker *workload) bool { return taker.queue == w.queue })
	isMove := !s.isPreemption()
	borrowed := s.after.borrowedBy(own) + total(s.pods, gpusOf)
	leavesTooLittle := isForOtherQueues && !isMove && s.after.borrowedBy(own) < -rounding
	loss := total(s.pods, gpusOf) * s.lostTime.Hours()
	least := loss

	for set := range subsetsOf(only(s.others, func(c candidate) bool { return c.queue == w.queue || isMove })) {
		gpus := total(set, gpusOfCandidate)
		switch {
		case !s.mayAllBeStopped(set, takers) || !s.wouldDo(set, takers):
		case len(set) == 0:
			j.violated(OwnQuota, "a stop is needless", "%s was stopped, although the work that has started did not need its GPUs", w.GetName())
			return
		case leavesTooLittle && gpus <= borrowed, isForOtherQueues && !isMove && s.keepsModelQuota(set):
			j.violated(OwnQuota, "a queue loses its quota", "%s was stopped, which took queue %s below its quota, although stopping %s would have done",
				w.GetName(), w.queue, namesOf(set))
			return
		case gpus <= total(s.pods, gpusOf):
			least = min(least, total(set, func(c candidate) float64 { return c.loss }))
		}
	}
	if loss > muchMore*least+1 {
		j.AvoidableLoss += loss - least
		j.Timeline.Add(j.now.Now, "%s has lost %.0f GPU-hours, although other victims would have lost %.0f", w.GetName(), loss, least)
	}
}

// mayAllBeStopped reports whether each queue would still have borrowed when the last of its jobs in a set was stopped.
func (s *stop) mayAllBeStopped(set []candidate, takers []*workload) bool {
	for _, c := range set {
		sameQueue := only(set, func(other candidate) bool { return other.queue == c.queue })
		gone := total(sameQueue, gpusOfCandidate) - gpusOfCandidate(sameQueue[len(sameQueue)-1])
		if c.queue == s.victim.queue {
			gone -= total(s.pods, gpusOf)
		}
		for _, taker := range takers {
			theirs := s.after.branch(c.queue, taker.queue)
			mayReclaim := len(theirs) > 0 && s.hasBorrowed(c, theirs[len(theirs)-1], gone) &&
				s.after.quotasCover(s.after.path(taker.queue), total(s.started[taker], gpusOf)) &&
				!slices.ContainsFunc(s.after.models, func(m modelRules) bool {
					return total(c.pods, m.gpusOf) > 0 && !s.after.modelQuotasCover(m, s.after.path(taker.queue), total(s.started[taker], gpusOf))
				})
			if outranks := taker.queue == c.queue && taker.priority() > c.priority(); !outranks && !mayReclaim {
				return false
			}
		}
	}
	return true
}

// hasBorrowed reports whether the side of a job still borrows GPUs, in total or of the job's model, once some more of them have gone.
func (s *stop) hasBorrowed(c candidate, side *queuev2.Queue, gone float64) bool {
	return s.after.borrowedBy(side) > gone || slices.ContainsFunc(s.after.models, func(m modelRules) bool {
		return m.covers(sharedModel(slices.Concat(c.pods, s.pods))) && s.after.modelBorrowedBy(m, side) > gone
	})
}

// wouldDo reports whether the pods that some workloads have started would have fitted, and been within their limits, if a set of other jobs
// had been stopped instead of the victim.
func (s *stop) wouldDo(set []candidate, takers []*workload) bool {
	started, freed := s.startedBy(takers), []*pod(nil)
	for _, c := range set {
		freed = append(freed, c.pods...)
	}
	room := map[string]float64{}
	for _, p := range started {
		room[p.Spec.NodeName] += gpusOf(p)
	}
	for _, p := range s.pods {
		room[p.Spec.NodeName] = max(0, room[p.Spec.NodeName]-gpusOf(p))
	}
	for _, p := range freed {
		if slices.ContainsFunc(started, p.isOnNodeLike) {
			room[p.Spec.NodeName] += gpusOf(p)
		}
	}
	isExceeded := func(q *queuev2.Queue) bool {
		within := func(pods []*pod) float64 {
			return total(only(pods, func(p *pod) bool { return s.after.isIn(p.queue, q.Name) }), gpusOf)
		}
		needsVictims := within(freed) < min(within(s.pods), within(started))
		hasScalingLimit := slices.ContainsFunc(s.after.limitsOf(s.victim.queue), func(l limit) bool { return l.queue == q.Name })
		staying := s.after.gpusIn(q.Name) + within(s.moving()) + within(s.pods) - within(freed)
		return needsVictims && hasScalingLimit || within(started) > 0 && staying+within(started) > gpuLimitOf(q)
	}
	return fitInto(room, sizesOf(started)) && !s.neededModelRoom(started, freed) && !slices.ContainsFunc(s.after.path(s.victim.queue), isExceeded)
}

// isOnNodeLike reports whether a pod is on a node of the same group as another pod, which works and is not outdated.
func (p *pod) isOnNodeLike(other *pod) bool {
	if p.machine == nil || other.machine == nil {
		return p.machine == other.machine && p.model == other.model
	}
	return p.machine.group.Name == other.machine.group.Name && p.machine.isUsable() && !p.machine.IsOutdated
}

func sizesOf(pods []*pod) (sizes []float64) {
	for _, p := range pods {
		sizes = append(sizes, gpusOf(p))
	}
	return sizes
}

// fitInto reports whether pods with some numbers of GPUs fit into the free GPUs of some nodes.
func fitInto(free map[string]float64, sizes []float64) bool {
	var room []float64
	for _, gpus := range free {
		room = append(room, gpus)
	}
	slices.Sort(room)
	for _, size := range slices.Backward(slices.Sorted(slices.Values(sizes))) {
		k := slices.IndexFunc(room, func(gpus float64) bool { return gpus >= size })
		if k < 0 {
			return false
		}
		room[k] -= size
	}
	return true
}

// subsetsOf yields all subsets of some items, beginning with the empty one and those of the first items.
func subsetsOf[T any](items []T) func(func([]T) bool) {
	return func(yield func([]T) bool) {
		for members := range 1 << len(items) {
			var subset []T
			for k, item := range items {
				if members&(1<<k) != 0 {
					subset = append(subset, item)
				}
			}
			if !yield(subset) {
				return
			}
		}
	}
}

func namesOf(set []candidate) string {
	var names []string
	for _, c := range set {
		names = append(names, c.name)
	}
	return strings.Join(names, " and ")
}
