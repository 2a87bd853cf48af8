package kuberay

import (
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/utils/ptr"
)

// FailJob counts a failed attempt in the status of a RayJob, and reports whether the operator runs the job again on a new RayCluster. It
// follows checkBackoffLimitAndUpdateStatusIfNeeded in KubeRay's rayjob_controller.go.
func FailJob(j *rayv1.RayJob, reason rayv1.JobFailedReason) (isRetried bool) {
	failed := ptr.Deref(j.Status.Failed, 0) + 1
	j.Status.Failed = &failed
	isFinal := reason == rayv1.DeadlineExceeded || reason == rayv1.JobStatusCheckTimeoutExceeded
	if isFinal || failed > ptr.Deref(j.Spec.BackoffLimit, 0) {
		j.Status.JobDeploymentStatus, j.Status.Reason = rayv1.JobDeploymentStatusFailed, reason
		return false
	}
	j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusRetrying
	return true
}
