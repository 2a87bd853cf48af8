package ray

import (
	"maps"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// DecodeJobWithoutPods converts a RayJob without its pod templates. A suspension does not depend on them, and they may be huge or unreadable.
func DecodeJobWithoutPods(u *unstructured.Unstructured) (*rayv1.RayJob, error) {
	spec, _ := u.Object["spec"].(map[string]any)
	object, spec := maps.Clone(u.Object), maps.Clone(spec)
	delete(spec, "rayClusterSpec")
	delete(spec, "submitterPodTemplate")
	object["spec"] = spec
	return DecodeJob(&unstructured.Unstructured{Object: object})
}

// CanSuspend reports whether capmgr can safely suspend and resume a RayJob with this spec.
func CanSuspend(j *rayv1.RayJob) bool { return SuspensionObstacle(j) == "" }

// SuspensionObstacle says why capmgr cannot suspend a RayJob, and what to change. It returns "" if capmgr can.
//
// KubeRay suspends only jobs with shutdownAfterJobFinishes, so capmgr sets that field for as long as the suspension lasts. That must never
// make the spec invalid, because KubeRay does not look at a job again once it has rejected it.
func SuspensionObstacle(j *rayv1.RayJob) string {
	strategy := ptr.Deref(j.Spec.DeletionStrategy, rayv1.DeletionStrategy{})
	switch {
	case len(j.Spec.ClusterSelector) > 0:
		return "it has a clusterSelector; use rayClusterSpec instead"
	case j.Spec.ShutdownAfterJobFinishes:
		return ""
	case len(strategy.DeletionRules) > 0:
		return "it has deletionRules; use shutdownAfterJobFinishes and ttlSecondsAfterFinished instead"
	case deletesNothing(strategy.OnSuccess) || deletesNothing(strategy.OnFailure): //nolint:staticcheck // KubeRay still validates them
		return "its deletionStrategy has the policy DeleteNone; remove the deletionStrategy"
	case j.Spec.SubmissionMode == rayv1.InteractiveMode:
		return "nothing would submit it again in InteractiveMode; use another submissionMode"
	case j.Annotations[v1alpha1.SetShutdownAnnotation] == "false":
		return "it has the annotation " + v1alpha1.SetShutdownAnnotation + "; remove that, or set shutdownAfterJobFinishes"
	case isResetByArgoCD(j), ownerOf(j, "shutdownAfterJobFinishes") != "":
		return "a GitOps tool keeps shutdownAfterJobFinishes false; remove that field from the manifest"
	}
	return ""
}

func deletesNothing(p *rayv1.DeletionPolicy) bool {
	return p != nil && ptr.Deref(p.Policy, "") == rayv1.DeleteNone
}

// isResetByArgoCD reports whether Argo CD applies a manifest that spells out the default. The object itself does not show that, because
// KubeRay drops the field when it adds its finalizer.
func isResetByArgoCD(j *rayv1.RayJob) bool {
	isTracked := j.Annotations[argoTrackingAnnotation] != "" || j.Labels["app.kubernetes.io/instance"] != ""
	return isTracked && strings.Contains(j.Annotations[corev1.LastAppliedConfigAnnotation], `"shutdownAfterJobFinishes":false`)
}

// SetSuspend changes the spec of a RayJob as capmgr does when it suspends or resumes the job.
func SetSuspend(j *rayv1.RayJob, suspend bool) {
	j.Spec.Suspend = suspend
	switch {
	case suspend && !j.Spec.ShutdownAfterJobFinishes:
		j.Spec.ShutdownAfterJobFinishes = true
		metav1.SetMetaDataAnnotation(&j.ObjectMeta, v1alpha1.AddedShutdownAnnotation, "true")
	case !suspend && j.Annotations[v1alpha1.AddedShutdownAnnotation] != "":
		// The user may have added a time to live in the meantime, which is valid only with the field.
		j.Spec.ShutdownAfterJobFinishes = j.Spec.TTLSecondsAfterFinished > 0
		delete(j.Annotations, v1alpha1.AddedShutdownAnnotation)
	}
}
