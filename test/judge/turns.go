package judge

import (
	"cmp"
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// mayWaitForItsTurn reports whether a pause, a spent monthly budget, or other work that uses up a limit or the nodes, may be the reason
// why a workload waits. Room may be held for the work before it, so everything counts that waits within the same limit.
func (j *Guarantees) mayWaitForItsTurn(w *workload) bool {
	v := j.now
	if len(v.path(w.queue)) == 0 {
		return false
	}
	isFull := func(q *queuev2.Queue) bool {
		most := gpuLimitOf(q)
		if !j.isPreemptible(w) {
			most = min(most, gpuQuotaOf(q))
		}
		return v.gpusIn(q.Name) > 0 && v.gpusIn(q.Name)+total(j.demandIn(q.Name), identity) > most
	}
	if slices.ContainsFunc(v.path(w.queue), isFull) || j.mayLackBudget(w) || j.isPaused(w) || j.waitsForNamedModel(w) {
		return true
	}
	if len(v.Groups) == 0 {
		return v.gpusIn("") > 0 && !fitInto(j.roomFor(w, nil), j.demandIn(""))
	}
	return slices.ContainsFunc(v.limitsOf(w.queue), func(l limit) bool { return j.isUsedUp(l, j.limits.charges(l.queue, nil, nil)) }) ||
		slices.ContainsFunc(v.clusterLimits(), func(l limit) bool { return j.isUsedUp(l, v.clusterCharges()) })
}

// isPaused reports whether a workload, its queue or an ancestor has a pause.
func (j *Guarantees) isPaused(w *workload) bool {
	hasPause := func(o metav1.Object) bool {
		value, isSet := o.GetAnnotations()[v1alpha1.PausedAnnotation]
		return isSet && value != "false"
	}
	return hasPause(w) || slices.ContainsFunc(j.now.path(w.queue), func(q *queuev2.Queue) bool { return hasPause(q) })
}

// demandIn returns the GPUs of each pod that waits in a queue, or in the cluster if the queue is empty.
func (j *Guarantees) demandIn(queue string) (sizes []float64) {
	for _, w := range j.workloads {
		if j.now.isIn(w.queue, queue) && (w.waits() || slices.ContainsFunc(w.pods, (*pod).waits)) {
			sizes = append(sizes, w.fullDemand()...)
		}
	}
	return sizes
}

// isUsedUp reports whether some charges leave too little of a limit for the pods that wait within it. These would take the cheapest
// on-demand nodes that suit them, unless purchases are failing.
func (j *Guarantees) isUsedUp(l limit, charges []charge) bool {
	needed := l.sum(charges)
	for _, size := range j.demandIn(l.queue) {
		suitable := only(j.now.Groups, func(g Group) bool { return float64(g.GPUs) >= size && !g.IsSpot && !j.now.isNamed(g.GPUModel) })
		if len(suitable) == 0 {
			continue
		}
		slices.SortFunc(suitable, func(a, b Group) int { return cmp.Compare(a.Price, b.Price) })
		if j.since(j.health.attemptFailedAt) < returnTime && !j.health.attemptFailedAt.IsZero() {
			slices.Reverse(suitable)
		}
		needed += l.measure(charge{group: &suitable[0], share: math.Ceil(size / float64(max(1, suitable[0].GPUs)))})
	}
	return l.sum(charges) > 0 && needed > l.most
}
