package judge

import (
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// workload is a top owner with what has happened to it.
type workload struct {
	metav1.Object
	queue, priorityClass string
	status               Status
	// pods has its pods, and stopped those that have stopped running since the view before.
	pods, stopped []*pod

	// hasStarted is true if any of its pods has ever had a node.
	hasStarted bool
	// workingSince is zero unless its minimum has been ready, and has kept its nodes since.
	workingSince time.Time
	// startedAt is when its newest pod got a node, and restarts counts how often it has lost its minimum.
	startedAt time.Time
	restarts  int
	// owedSince is since when it has waited for GPUs that others borrow.
	owedSince time.Time
	// preemptedAt is when capmgr last stopped some of its pods for work that had the right to them.
	preemptedAt time.Time
	// place is nil unless it waits for pods that it has lost.
	place *place
	// disturbance says what capmgr has done to the RayCluster with the name attempt.
	disturbance, attempt string
	// ownFailures counts the pods that a Job has lost without capmgr's doing.
	ownFailures  int
	failedStarts failedStarts

	moves      []time.Time
	mostPods   int
	quietStops int
	// stalledSince is since when one of its pods has had a node without being ready, and stalled adds up such time until all are ready.
	stalledSince time.Time
	stalled      time.Duration
	// hasCrashed is true from the end of a pod whose containers kept restarting until the workload has worked for a while.
	hasCrashed bool
	// isResting is true for an idle RayCluster whose head runs, and whose queue would take back any worker that it got.
	isResting bool
	// ignoredSince is since when it has waited although no other work is in its way.
	ignoredSince time.Time
}

func (j *Guarantees) updateWorkloads() {
	j.workloads = slices.DeleteFunc(j.workloads, func(w *workload) bool {
		w.Object, w.pods, w.stopped = j.now.Object(w.GetUID()), nil, nil
		return w.Object == nil
	})
	for _, p := range j.now.pods {
		w := j.workloadOf(p)
		if w == nil && !p.isLeaving && p.queue != "" {
			w = &workload{Object: p.workload, queue: p.queue, priorityClass: p.priorityClass()}
			j.workloads = append(j.workloads, w)
		}
		if w != nil {
			w.pods, w.hasStarted = append(w.pods, p), w.hasStarted || p.isBound()
		}
		if w != nil && p.isNew {
			w.startedAt = j.now.Now
		}
	}
	for _, p := range j.now.stoppedSince(j.before) {
		if w := j.workloadOf(p); w != nil {
			w.stopped = append(w.stopped, p)
		}
	}
	for _, w := range j.workloads {
		_, isCluster := w.Object.(*rayv1.RayCluster)
		w.isResting = isCluster && slices.ContainsFunc(w.pods, (*pod).runs) && j.isIdle(w) && j.now.hasIdlePolicy(w.queue)
	}
}

func (j *Guarantees) workloadOf(p *pod) *workload {
	uid := p.workload.GetUID()
	if k := slices.IndexFunc(j.workloads, func(w *workload) bool { return w.GetUID() == uid }); k >= 0 {
		return j.workloads[k]
	}
	return nil
}

// minimum returns the GPUs that the workload needs. For kinds without a spec, these are the GPUs of all pods of its oldest version.
func (w *workload) minimum() float64 {
	var spec *rayv1.RayClusterSpec
	switch o := w.Object.(type) {
	case *rayv1.RayJob:
		spec = o.Spec.RayClusterSpec
	case *rayv1.RayService:
		spec = &o.Spec.RayClusterSpec
	case *rayv1.RayCluster:
		spec = &o.Spec
	case *batchv1.Job:
		return gpusOfJob(o)
	}
	if spec == nil {
		return total(only(w.pods, func(p *pod) bool {
			return p.controller == w.pods[0].controller && (!p.isLeaving || !hasVersions(w.Object))
		}), gpusOf)
	}
	return workerGPUs(spec, func(g *rayv1.WorkerGroupSpec) *int32 { return g.MinReplicas })
}

func workerGPUs(spec *rayv1.RayClusterSpec, replicas func(*rayv1.WorkerGroupSpec) *int32) (gpus float64) {
	for k := range spec.WorkerGroupSpecs {
		g := &spec.WorkerGroupSpecs[k]
		each := g.Template.Spec.Containers[0].Resources.Limits[v1alpha1.GPUResource]
		gpus += float64(ptr.Deref(replicas(g), 0)*max(1, g.NumOfHosts)) * float64(each.Value())
	}
	return gpus
}

// missing returns the GPUs of its minimum that the workload does not hold.
func (w *workload) missing() float64 { return w.minimum() - total(only(w.pods, (*pod).runs), gpusOf) }

// isAtLimit reports whether the status of a workload says that it waits at a quota, or at a limit on GPUs or nodes.
func (w *workload) isAtLimit() bool {
	return w.status.Reason == "WaitingForQuota" || w.status.Reason == "ScalingLimitReached"
}

// waits reports whether a workload lacks GPUs of its minimum, and is neither over nor left without them for being idle.
func (w *workload) waits() bool {
	return w.missing() > 0 && !w.hasEnded() && !w.isResting && (w.isRayJob() || slices.ContainsFunc(w.pods, (*pod).waits))
}

// leastDemand returns the GPUs that a workload needs for its minimum or, if it has that, for one more pod.
func (w *workload) leastDemand() float64 {
	if pods := only(w.pods, func(p *pod) bool { return p.MilliGPU > 0 }); len(pods) > 0 && (w.missing() <= 0 || hasVersions(w.Object)) {
		return gpusOf(pods[0])
	}
	return w.missing()
}

// fullDemand returns the GPUs of each pod that a workload may need in order to start. A RayJob may have to start with all its workers.
func (w *workload) fullDemand() (sizes []float64) {
	job, isJob := w.Object.(*rayv1.RayJob)
	if !isJob || slices.ContainsFunc(w.pods, holdsGPUs) {
		return sizesOf(only(w.pods, func(p *pod) bool { return p.waits() && p.MilliGPU > 0 }))
	}
	for k := range job.Spec.RayClusterSpec.WorkerGroupSpecs {
		g := &job.Spec.RayClusterSpec.WorkerGroupSpecs[k]
		each := g.Template.Spec.Containers[0].Resources.Limits[v1alpha1.GPUResource]
		pods := max(ptr.Deref(g.MinReplicas, 0), ptr.Deref(g.Replicas, 0)) * max(1, g.NumOfHosts)
		sizes = append(sizes, slices.Repeat([]float64{float64(each.Value())}, int(pods))...)
	}
	return sizes
}

func (w *workload) isRayJob() bool {
	job, isJob := w.Object.(*rayv1.RayJob)
	return isJob && job.Spec.RayClusterSpec != nil
}

func (w *workload) hasEnded() bool { return hasEnded(w.Object) }

func hasEnded(workload metav1.Object) bool {
	if job, isJob := workload.(*batchv1.Job); isJob {
		return hasJobFailed(job)
	}
	job, isJob := workload.(*rayv1.RayJob)
	return isJob && rayv1.IsJobDeploymentTerminal(job.Status.JobDeploymentStatus)
}

func (p *pod) isReady() bool {
	return p.runs() && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

func (p *pod) hasRestarted() bool {
	return slices.ContainsFunc(p.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.RestartCount > 0 })
}

// mayBeBroken reports whether the last attempt of a workload has not worked, so that it may have to pause. A container without a readiness
// probe is ready until it crashes.
func (w *workload) mayBeBroken() bool { return w.stalled > 0 || w.hasCrashed }

func (p *pod) isStalled() bool { return p.runs() && !p.isReady() }

func (p *pod) isOnSpotUnasked() bool {
	return p.machine != nil && p.machine.group.IsSpot && p.Spec.NodeSelector["karpenter.sh/capacity-type"] != v1alpha1.CapacityTypeSpot
}

// isOnSoundNode is false if the pod's node has failed or is about to go.
func (p *pod) isOnSoundNode() bool { return p.machine == nil || p.machine.isUsable() }
