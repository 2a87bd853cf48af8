package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// reclaimTime is how long a workload may wait for its quota, apart from minimum runtimes. It covers a wait for cheaper nodes, and then a
// purchase that fails.
const reclaimTime = 90 * time.Minute

// checkOwners objects if the workloads that wait in a queue are all within its quota, and could have the GPUs of borrowers. If only some of
// them could, the others may rightly go first.
func (j *Guarantees) checkOwners() {
	waiting := only(j.workloads, (*workload).waits)
	for _, w := range j.workloads {
		isOwed := w.waits() && j.couldReclaim(w) &&
			!slices.ContainsFunc(waiting, func(other *workload) bool { return other != w && other.queue == w.queue && !j.couldReclaim(other) })
		j.track(&w.owedSince, isOwed)
		if j.since(w.owedSince) <= reclaimTime {
			continue
		}
		var protection time.Duration
		for name := range j.now.queues {
			protection = max(protection, j.now.minRuntimeOf(name))
		}
		if j.since(w.owedSince) > reclaimTime+protection {
			j.violated(OwnQuota, "an owner waits behind borrowers", "%s has waited for %s within the quota of queue %s, while others borrow GPUs that it could use",
				w.GetName(), formatDuration(j.since(w.owedSince)), w.queue)
		}
	}
}

// couldReclaim reports whether nothing but borrowed GPUs keeps a workload from starting.
func (j *Guarantees) couldReclaim(w *workload) bool {
	v, needed := j.now, w.fullDemand()
	path := v.path(w.queue)
	isHindered := len(path) == 0 || w.mayBeBroken() || j.mayLackBudget(w) || j.health.hasSlip || j.hasNodesOnTheWay(w)
	if isHindered || !v.quotasCover(path[:1], total(needed, identity)) {
		return false
	}
	victims := j.borrowersFor(w, total(needed, identity))
	if len(victims) == 0 {
		return false
	}
	exceeds := func(q *queuev2.Queue) bool {
		freed := total(only(victims, func(p *pod) bool { return v.isIn(p.queue, q.Name) }), gpusOf)
		return v.gpusIn(q.Name)-freed+total(needed, identity) > gpuLimitOf(q)
	}
	return !slices.ContainsFunc(path, exceeds) && fitInto(j.roomFor(w, victims), needed)
}

func identity(x float64) float64 { return x }

// borrowersFor returns the pods of the jobs that a workload may certainly stop, one after the other, for its quota.
func (j *Guarantees) borrowersFor(w *workload, needed float64) (victims []*pod) {
	v := j.now
	jobs := only(j.workloads, func(other *workload) bool {
		return other.isRayJob() && !other.workingSince.IsZero() && j.isPreemptible(other)
	})
	slices.SortStableFunc(jobs, func(a, b *workload) int { return cmp.Compare(a.minimum(), b.minimum()) })
	for _, job := range jobs {
		mine, theirs := v.branch(w.queue, job.queue), v.branch(job.queue, w.queue)
		if len(theirs) == 0 || !v.quotasCover(mine, needed) {
			continue
		}
		rival := theirs[len(theirs)-1]
		pods := only(job.pods, func(p *pod) bool { return p.runs() && holdsGPUs(p) })
		borrowed := v.borrowedBy(rival) - total(only(victims, func(p *pod) bool { return v.isIn(p.queue, rival.Name) }), gpusOf)
		isCoveredByQuota := total(pods, gpusOf) > 2*borrowed && v.gpusOfNoUseTo(w, rival) >= borrowed
		mayBeProtected := slices.ContainsFunc(pods, func(p *pod) bool { return v.isNamed(p.model) && !v.isOpenTo(w, p.model) })
		if (borrowed > 0 && !isCoveredByQuota && !mayBeProtected) || v.isModelBorrower(w, pods, victims, rival) {
			victims = append(victims, pods...)
		}
	}
	return victims
}

// suits reports whether a node has enough GPUs for some pod of a workload, and the labels that its pods select.
func (w *workload) suits(n *corev1.Node) bool {
	selectsOthers := func(selector labels.Set) bool { return !selector.AsSelector().Matches(labels.Set(n.Labels)) }
	fits := func(gpus float64) bool { return gpus <= gpusOfNode(n) }
	return slices.ContainsFunc(w.fullDemand(), fits) && !slices.ContainsFunc(w.selectors(), selectsOthers)
}

// selectors returns the node selectors of a workload's pods with GPUs. A suspended RayJob has them only in its templates.
func (w *workload) selectors() (all []labels.Set) {
	for _, p := range only(w.pods, func(p *pod) bool { return p.MilliGPU > 0 }) {
		all = append(all, p.Spec.NodeSelector)
	}
	if job, isJob := w.Object.(*rayv1.RayJob); isJob && w.isRayJob() && len(all) == 0 {
		for k := range job.Spec.RayClusterSpec.WorkerGroupSpecs {
			all = append(all, job.Spec.RayClusterSpec.WorkerGroupSpecs[k].Template.Spec.NodeSelector)
		}
	}
	return all
}

// gpusOfNoUseTo returns the GPUs that a queue uses on nodes that do not suit a workload.
func (v *view) gpusOfNoUseTo(w *workload, q *queuev2.Queue) (gpus float64) {
	for _, n := range v.Nodes {
		if !w.suits(n) {
			gpus += total(only(v.podsOn(n.Name), func(p *pod) bool { return p.runs() && v.isIn(p.queue, q.Name) }), gpusOf)
		}
	}
	return gpus
}

// roomFor returns the GPUs that a workload could use on each node once some pods are gone. It leaves out Spot nodes, which it may avoid, and
// all bought nodes unless its queue could pay for it on the dearest of them.
func (j *Guarantees) roomFor(w *workload, gone []*pod) map[string]float64 {
	v, room := j.now, map[string]float64{}
	needed := total(w.fullDemand(), identity)
	for _, n := range v.Nodes {
		k := slices.IndexFunc(v.machines, func(m *machine) bool { return m.Node != nil && m.Node.Name == n.Name })
		if !(Instance{Node: n}).isUsable() || !w.suits(n) || !v.isOpenTo(w, modelOfNode(n)) || k >= 0 && !j.mayUse(w, v.machines[k], needed) {
			continue
		}
		room[n.Name] = gpusOfNode(n) - total(only(v.podsOn(n.Name), func(p *pod) bool { return p.runs() && !slices.Contains(gone, p) }), gpusOf)
	}
	return room
}

func (j *Guarantees) mayUse(w *workload, m *machine, gpus float64) bool {
	needed := charge{group: m.group, share: math.Ceil(gpus / float64(max(1, m.group.GPUs)))}
	return !m.group.IsSpot && !m.IsOutdated && !slices.ContainsFunc(j.now.limitsOf(w.queue), func(l limit) bool {
		return l.sum(j.limits.charges(l.queue, nil, nil))+l.measure(needed) > l.most
	})
}

func gpusOfNode(n *corev1.Node) float64 {
	gpus := n.Status.Allocatable[v1alpha1.GPUResource]
	return float64(gpus.Value())
}
