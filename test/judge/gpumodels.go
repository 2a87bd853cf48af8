package judge

import (
	"math"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/models"
)

// This file applies the guarantees to each GPU model that a Queue names.

// modelRules has what the Queues say about one model. A map has no entry for a queue that sets nothing.
type modelRules struct {
	name           string
	quotas, limits map[string]float64
}

// readModelRules leaves out invalid annotations, about which the judge says nothing.
func readModelRules(queues []*queuev2.Queue) (all []modelRules) {
	for _, q := range queues {
		text, isSet := q.Annotations[v1alpha1.GPUModelsAnnotation]
		if !isSet {
			continue
		}
		entries, _ := v1alpha1.ParseGPUModelsAnnotation(text)
		for name, entry := range entries {
			k := slices.IndexFunc(all, func(m modelRules) bool { return strings.EqualFold(m.name, name) })
			if k < 0 {
				k, all = len(all), append(all, modelRules{strings.ToUpper(name), map[string]float64{}, map[string]float64{}})
			}
			if entry.Quota != nil {
				all[k].quotas[q.Name] = orInfinity(*entry.Quota)
			}
			if entry.Limit != nil {
				all[k].limits[q.Name] = orInfinity(*entry.Limit)
			}
		}
	}
	slices.SortFunc(all, func(a, b modelRules) int { return strings.Compare(a.name, b.name) })
	return all
}

func (m modelRules) covers(model string) bool {
	return model == m.name || strings.HasPrefix(model, m.name+"-")
}

func (m modelRules) gpusOf(p *pod) float64 {
	if m.covers(p.model) {
		return gpusOf(p)
	}
	return 0
}

func (m modelRules) limitOf(queue string) float64 {
	if limit, isSet := m.limits[queue]; isSet {
		return limit
	}
	return math.Inf(1)
}

// modelQuotaOf returns infinity for a model that is not divided.
func (v *view) modelQuotaOf(m modelRules, queue string) float64 {
	if len(m.quotas) == 0 {
		return math.Inf(1)
	}
	if quota, isSet := m.quotas[queue]; isSet {
		return quota
	}
	children := only(v.Queues, func(q *queuev2.Queue) bool { return q.Spec.ParentQueue == queue && !v.isIn(queue, q.Name) })
	return total(children, func(q *queuev2.Queue) float64 { return v.modelQuotaOf(m, q.Name) })
}

// modelBorrowedBy is like borrowedBy.
func (v *view) modelBorrowedBy(m modelRules, q *queuev2.Queue) float64 {
	working := only(v.runningIn(q.Name), func(p *pod) bool { return !hasEnded(p.workload) })
	return total(working, m.gpusOf) - v.modelQuotaOf(m, q.Name)
}

// modelQuotasCover is like quotasCover.
func (v *view) modelQuotasCover(m modelRules, queues []*queuev2.Queue, gpus float64) bool {
	return !slices.ContainsFunc(queues, func(q *queuev2.Queue) bool { return v.modelBorrowedBy(m, q)+gpus > rounding })
}

// hasModelRoom reports whether the limits of a queue and its ancestors allow more GPUs of a model.
func (v *view) hasModelRoom(m modelRules, queue string, gpus float64) bool {
	return !slices.ContainsFunc(v.path(queue), func(q *queuev2.Queue) bool {
		return total(v.runningIn(q.Name), m.gpusOf)+gpus > m.limitOf(q.Name)+rounding
	})
}

// isOpenTo reports whether a workload certainly may have the GPUs that it lacks from a model, without borrowing it.
func (v *view) isOpenTo(w *workload, model string) bool {
	if held := w.heldModel(); held != "" && held != model {
		return false
	}
	needed := total(w.fullDemand(), identity)
	return !slices.ContainsFunc(v.models, func(m modelRules) bool {
		return m.covers(model) && (!v.hasModelRoom(m, w.queue, needed) || !v.modelQuotasCover(m, v.path(w.queue), needed))
	})
}

func (v *view) isNamed(model string) bool {
	return slices.ContainsFunc(v.models, func(m modelRules) bool { return m.covers(model) })
}

func modelOfNode(n *corev1.Node) string { return models.OfNode(n.Labels) }

// heldModel returns the model of the GPUs on which a workload other than a service runs, or "" if it has none or several.
func (w *workload) heldModel() string {
	if hasVersions(w.Object) {
		return ""
	}
	return sharedModel(only(w.pods, func(p *pod) bool { return p.runs() && holdsGPUs(p) }))
}

func sharedModel(pods []*pod) string {
	if len(pods) == 0 || slices.ContainsFunc(pods, func(p *pod) bool { return p.model != pods[0].model }) {
		return ""
	}
	return pods[0].model
}

// waitsForNamedModel reports whether a workload can use only one named model, of which other work has some.
func (j *Guarantees) waitsForNamedModel(w *workload) bool {
	model := w.heldModel()
	for _, p := range w.pods {
		if selected := models.OfNode(p.Spec.NodeSelector); selected != "" {
			model = selected
		}
	}
	isInTheWay := func(p *pod) bool { return p.model == model && holdsGPUs(p) && !p.belongsTo(w.GetUID()) }
	return j.now.isNamed(model) && slices.ContainsFunc(j.now.pods, isInTheWay)
}

// checkModels checks the limits for models, and that non-preemptible work stays within their quotas.
func (j *Limits) checkModels(s *step) {
	for _, m := range j.now.models {
		ofNonPreemptible := func(p *pod) float64 {
			// The old cluster of a RayService hands its quota to the new one.
			isReplaced := p.belongsTo(s.workload) && hasVersions(p.workload) && !slices.ContainsFunc(s.pods, p.hasSameController)
			if priorities[p.priorityClass()] >= nonPreemptiblePriority && p.queue != j.now.Config.DefaultQueue && !isReplaced {
				return m.gpusOf(p)
			}
			return 0
		}
		for _, q := range j.now.path(s.queue) {
			j.checkAmount(s, limit{queue: q.Name, unit: m.name + " GPUs", most: m.limitOf(q.Name)}, m.gpusOf)
			j.checkAmount(s, limit{queue: q.Name, unit: "non-preemptible " + m.name + " GPUs", most: j.now.modelQuotaOf(m, q.Name)}, ofNonPreemptible)
		}
	}
}

func (p *pod) hasSameController(other *pod) bool { return p.controller == other.controller }

// ownsModelOf reports whether a workload that needs some GPUs is the owner of a model which a victim has borrowed until just now.
func (j *Guarantees) ownsModelOf(w *workload, needed float64, victim *workload) bool {
	v := j.now
	mine, theirs := v.branch(w.queue, victim.queue), v.branch(victim.queue, w.queue)
	return v.quotasCover(mine, needed) && slices.ContainsFunc(v.models, func(m modelRules) bool {
		rival := theirs[len(theirs)-1]
		hasBorrowed := max(v.modelBorrowedBy(m, rival), j.before.modelBorrowedBy(m, rival)) > rounding
		return hasBorrowed && total(slices.Concat(victim.pods, victim.stopped), m.gpusOf) > 0 && v.modelQuotasCover(m, mine, needed)
	})
}

// isModelBorrower reports whether an owner may certainly stop some pods for their model, after some other victims.
func (v *view) isModelBorrower(w *workload, pods, earlier []*pod, rival *queuev2.Queue) bool {
	return slices.ContainsFunc(v.models, func(m modelRules) bool {
		taken := total(only(earlier, func(p *pod) bool { return v.isIn(p.queue, rival.Name) }), m.gpusOf)
		return m.covers(sharedModel(pods)) && v.isOpenTo(w, sharedModel(pods)) && v.modelBorrowedBy(m, rival)-taken > rounding
	})
}

// checkModelTaker objects if nothing but a borrower of a model has started on GPUs that a victim had within its quota for that model.
func (j *Guarantees) checkModelTaker(s *stop) {
	w := s.victim
	if w.Object == nil {
		return
	}
	takers := only(s.preemptors, func(taker *workload) bool { return len(s.started[taker]) > 0 })
	if len(takers) != 1 || takers[0].queue == w.queue || s.before.queues[w.queue] == nil || j.wasUnlucky(s) || j.isIdle(w) || s.isBack() {
		return
	}
	taker := takers[0]
	// If it needed the victim's room in a limit for pods on other GPUs, its further pods may borrow what the stop has left free.
	if s.hadNoRoomBefore(only(s.started[taker], s.hadOtherGPUs)) {
		return
	}
	for _, m := range s.before.models {
		taken := total(only(s.started[taker], s.isOnItsNodes), m.gpusOf)
		wasOwn := total(s.pods, m.gpusOf) > 0 && s.before.modelBorrowedBy(m, s.before.queues[w.queue]) <= rounding
		borrows := func(v *view, more float64) bool { return !v.modelQuotasCover(m, v.branch(taker.queue, w.queue), more) }
		// The taker may have grown only after other work of its queue had ended.
		hasBorrowed := slices.ContainsFunc(s.afterStarts[taker], func(v *view) bool { return borrows(v, 0) })
		if wasOwn && taken > 0 && borrows(s.before, taken) && hasBorrowed {
			j.violated(OwnQuota, "a borrower takes a model from its owner", "%s was stopped within the %s quota of queue %s, and %s has borrowed its GPUs",
				w.GetName(), m.name, w.queue, taker.GetName())
		}
	}
}

// hadOtherGPUs reports whether a pod has started off the victim's nodes, or on a node that had enough free GPUs for it before the stop.
func (s *stop) hadOtherGPUs(p *pod) bool {
	used := total(only(s.before.pods, func(o *pod) bool { return o.Spec.NodeName == p.Spec.NodeName }), gpusOf)
	return !s.isOnItsNodes(p) || slices.ContainsFunc(s.before.Nodes, func(n *corev1.Node) bool {
		return n.Name == p.Spec.NodeName && used+gpusOf(p) <= gpusOfNode(n)
	})
}

// hadNoRoomBefore is like lackedRoomFor, but leaves out the room that other victims of the same decision have made, because their turn may
// have come later.
func (s *stop) hadNoRoomBefore(pods []*pod) bool {
	return slices.ContainsFunc(s.before.path(s.victim.queue), func(q *queuev2.Queue) bool {
		added := total(only(pods, func(p *pod) bool { return s.before.isIn(p.queue, q.Name) }), gpusOf)
		return added > 0 && s.before.workingIn(q.Name)+added > gpuLimitOf(q)
	})
}

// keepsModelQuota reports whether a set of other victims would have left the victim's queue a quota for a model that the stop has taken.
func (s *stop) keepsModelQuota(set []candidate) bool {
	own := s.after.queues[s.victim.queue]
	return slices.ContainsFunc(s.after.models, func(m modelRules) bool {
		lost, left := total(s.pods, m.gpusOf), s.after.modelBorrowedBy(m, own)
		return lost > 0 && len(m.quotas) > 0 && left < -rounding && total(set, gpusOfCandidate) <= left+lost
	})
}

// neededModelRoom reports whether the limit for a model would have had no room for some pods if other pods had gone in place of the victim.
func (s *stop) neededModelRoom(started, freed []*pod) bool {
	return slices.ContainsFunc(s.after.models, func(m modelRules) bool {
		return slices.ContainsFunc(s.after.path(s.victim.queue), func(q *queuev2.Queue) bool {
			within := func(pods []*pod) float64 {
				return total(only(pods, func(p *pod) bool { return s.after.isIn(p.queue, q.Name) }), m.gpusOf)
			}
			staying := within(s.after.runningIn(q.Name)) + within(s.pods) - within(freed)
			return within(started) > 0 && staying+within(started) > m.limitOf(q.Name)
		})
	})
}

// checkOneModel objects if a training gets a worker whose model differs from that of all the others.
func (j *Guarantees) checkOneModel(w *workload) {
	_, isJob := w.Object.(*batchv1.Job)
	if (!isJob && !w.isRayJob()) || w.GetAnnotations()[v1alpha1.ToleratesWorkerLossAnnotation] == "true" {
		return
	}
	earlier := only(w.pods, func(p *pod) bool { return p.runs() && holdsGPUs(p) && !p.isNew })
	kept := sharedModel(earlier)
	for _, p := range w.pods {
		if p.isNew && holdsGPUs(p) && kept != "" && p.model != "" && p.model != kept && total(earlier, gpusOf) < w.minimum() {
			j.violated(KeepsPlace, "a replacement has another GPU model", "%s runs on %s, and has got a worker on %s", w.GetName(), kept, p.model)
		}
	}
}
