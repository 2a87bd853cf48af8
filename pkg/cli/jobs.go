package cli

import (
	"cmp"
	"context"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// isGang reports whether the pods of a Job start together, so that the Job has a status. The pods of other Jobs
// are scheduled one by one.
func isGang(j *batchv1.Job) bool {
	ref := metav1.GetControllerOf(j)
	return ref != nil && ref.Kind == "RayJob" || j.Annotations[v1alpha1.BatchMinMemberAnnotation] != "" ||
		j.Annotations[v1alpha1.StatusAnnotation] != ""
}

// ofJob returns the status of a Job, of the RayJob that created it, or of the pods of a Job that is not a gang.
func ofJob(ctx context.Context, c cluster, namespace, name string) (plan.Status, error) {
	j, err := get(ctx, c, namespace, name, &batchv1.Job{})
	if err != nil {
		return plan.Status{}, err
	}
	if ref := metav1.GetControllerOf(j); ref != nil && ref.Kind == "RayJob" {
		return ofRayJob(ctx, c, namespace, ref.Name)
	}
	for _, end := range j.Status.Conditions { // The annotation is not updated after the Job has ended.
		if end.Status == corev1.ConditionTrue && (end.Type == batchv1.JobComplete || end.Type == batchv1.JobFailed) {
			return plan.Status{}, errFinished("job "+namespace+"/"+name, string(end.Type))
		}
	}
	kind := batchv1.SchemeGroupVersion.WithKind("Job")
	if isGang(j) {
		v, err := storedWithWarning(ctx, c, kind, j, []types.UID{j.UID})
		if err != nil {
			err = cmp.Or(checkScheduler("job "+namespace+"/"+name, "spec.template.spec", &j.Spec.Template.Spec), err)
		}
		return v, err
	}
	return ofController(ctx, c, kind, j, j.Spec.Selector, map[types.UID]bool{j.UID: true})
}
