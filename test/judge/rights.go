package judge

import (
	"cmp"
	"math"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// This file says who may stop whom. It knows GPUs, equal weights and the priority classes that capmgr installs.

const (
	defaultPriority        = 50
	nonPreemptiblePriority = 100
)

var priorities = map[string]int{"train": defaultPriority, "build-preemptible": 75, "build": nonPreemptiblePriority, "inference": 125}

// Install says that capmgr was installed at some time. Ray workloads that are older have never agreed to preemption.
func (j *Guarantees) Install(now time.Time) { j.installedAt = now }

func (w *workload) priority() int { return cmp.Or(priorities[w.priorityClass], defaultPriority) }

func (j *Guarantees) isPreemptible(w *workload) bool {
	_, isRayService := w.Object.(*rayv1.RayService)
	predatesCapmgr := (isRayService || w.isRayJob()) && w.priorityClass == "" && w.GetCreationTimestamp().Time.Before(j.installedAt)
	return w.priority() < nonPreemptiblePriority && !predatesCapmgr
}

// workingIn returns the GPUs of a queue's running pods, apart from those of workloads that have ended.
func (v *view) workingIn(queue string) float64 {
	return total(only(v.pods, func(p *pod) bool { return p.runs() && !hasEnded(p.workload) && v.isIn(p.queue, queue) }), gpusOf)
}

// borrowedBy returns how many GPUs a queue uses beyond its quota. That is negative if some of the quota is left.
func (v *view) borrowedBy(q *queuev2.Queue) float64 { return v.workingIn(q.Name) - gpuQuotaOf(q) }

// gpuQuotaOf leaves out the part of a quota that the queue's limits do not let it use.
func gpuQuotaOf(q *queuev2.Queue) float64 {
	r := ptr.Deref(q.Spec.Resources, queuev2.QueueResources{})
	if r.CPU.Limit == 0 || r.Memory.Limit == 0 {
		return 0
	}
	return min(orInfinity(r.GPU.Quota), gpuLimitOf(q))
}

func gpuLimitOf(q *queuev2.Queue) float64 {
	return orInfinity(ptr.Deref(q.Spec.Resources, queuev2.QueueResources{}).GPU.Limit)
}

func orInfinity(amount float64) float64 {
	if amount < 0 {
		return math.Inf(1)
	}
	return amount
}

// quotasCover reports whether all of some queues have the quota for more GPUs.
func (v *view) quotasCover(queues []*queuev2.Queue, gpus float64) bool {
	return !slices.ContainsFunc(queues, func(q *queuev2.Queue) bool { return v.borrowedBy(q)+gpus > rounding })
}

// branch returns a queue and its ancestors, up to but not including the first one that it shares with another queue.
func (v *view) branch(queue, other string) []*queuev2.Queue {
	return only(v.path(queue), func(q *queuev2.Queue) bool { return !v.isIn(other, q.Name) })
}

// mayStop reports whether a workload that needs some GPUs may stop a victim which has lost, or has just been deprived of, some GPUs. Beyond
// the quotas, a fair share can never leave the taker with more borrowed GPUs than the victim's side had.
func (j *Guarantees) mayStop(w *workload, needed float64, victim *workload, lost float64) bool {
	v := j.now
	mine, theirs := v.branch(w.queue, victim.queue), v.branch(victim.queue, w.queue)
	switch {
	case w == victim:
		return false
	case v.queues[victim.queue] == nil:
		return true
	case !j.isPreemptible(victim):
		return false
	case w.queue == victim.queue:
		return w.priority() > victim.priority()
	case len(mine) == 0 || len(theirs) == 0:
		return false
	case j.ownsModelOf(w, needed, victim):
		return true
	}
	borrowed := v.borrowedBy(theirs[len(theirs)-1]) + lost
	return borrowed > rounding && (v.quotasCover(mine, needed) || v.borrowedBy(mine[len(mine)-1])+needed <= borrowed)
}

// mayMove reports whether a workload that needs some GPUs may have a victim restarted on other nodes.
func (j *Guarantees) mayMove(w *workload, needed float64, victim *workload, lost float64) bool {
	v := j.now
	isEntitled := v.quotasCover(v.path(w.queue), needed) || !v.quotasCover(v.branch(victim.queue, ""), lost)
	return w != victim && j.isPreemptible(victim) && w.priority() >= victim.priority() && isEntitled
}

// minRuntimeOf returns the longest minimum runtime that may protect the work of a queue.
func (v *view) minRuntimeOf(queue string) (longest time.Duration) {
	for _, q := range v.path(queue) {
		if d := q.Spec.ReclaimMinRuntime; d != nil {
			longest = max(longest, d.Duration)
		}
		if d := q.Spec.PreemptMinRuntime; d != nil {
			longest = max(longest, d.Duration)
		}
	}
	return longest
}

// hasIdlePolicy reports whether somebody has allowed capmgr to stop the idle work of a queue.
func (v *view) hasIdlePolicy(queue string) bool {
	policies := []*v1alpha1.IdlePolicy{v.Config.Defaults.IdlePolicy}
	for _, q := range v.path(queue) {
		annotated, _ := v1alpha1.ParseIdlePolicyAnnotation(q.Annotations[v1alpha1.IdlePolicyAnnotation]) // An invalid policy stops nothing.
		policies = append(policies, annotated, v.Config.Queues[q.Name].IdlePolicy)
	}
	return slices.ContainsFunc(policies, func(p *v1alpha1.IdlePolicy) bool {
		return p != nil && (p.Action == v1alpha1.IdleReclaim || p.Action == v1alpha1.IdleReclaimWhenNeeded)
	})
}

func (j *Guarantees) isIdle(w *workload) bool { return j.IsIdle != nil && j.IsIdle(w.GetName()) }
