package controlplane

import (
	"fmt"
	"maps"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/state"
)

// childJob is a Job that an operator creates for some of its pods, as JobSet does for each replica of a replicated job.
// capmgr learns from it whether the pods survive an eviction, and that they have succeeded even after they are gone.
//
// The generic operator creates the pods in place of the Job controller, because it knows what they have to wait for.
type childJob struct {
	object  *batchv1.Job // This is the latest version. It has no pod template until it is created.
	created bool
}

// readJobTemplate returns the Job that a template describes, without its pod template. A field that cannot be read is left
// out, because only the real operator knows what it accepts.
func readJobTemplate(template map[string]any) *batchv1.Job {
	j := &batchv1.Job{}
	j.Labels, _, _ = unstructured.NestedStringMap(template, "metadata", "labels")
	spec, _ := template["spec"].(map[string]any)
	spec = maps.Clone(spec)
	delete(spec, "template")
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(spec, &j.Spec)
	return j
}

// addChildJob puts slots below a new Job, and returns the slots that get a pod. The Job is complete when each of these pods
// has succeeded once, even if its template asks for more completions.
func addChildJob(template *batchv1.Job, name string, slots []*slot) []*slot {
	pods := int32(len(slots)) //nolint:gosec // A workload has at most ray.MaxPods.
	completions := max(0, min(pods, ptr.Deref(template.Spec.Completions, pods)))
	job, workload := &childJob{object: new(*template)}, slots[0].gang.workload
	job.object.Namespace, job.object.Name = workload.GetNamespace(), name
	job.object.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(workload, workload.GroupVersionKind())}
	job.object.Spec.Completions = &completions
	for _, s := range slots {
		s.job = job
	}
	return slots[:completions]
}

// adopt makes the Job the controller of a new pod. The first pod creates the Job, and becomes its template.
func (j *childJob) adopt(api *APIServer, p *corev1.Pod) {
	if !j.created {
		if api.Objects.Find(j.object) != nil {
			j.object.Name += fmt.Sprintf("-%d", api.Objects.NextVersion())
		}
		template := &j.object.Spec.Template
		template.Labels, template.Annotations, template.Spec = maps.Clone(p.Labels), maps.Clone(p.Annotations), *p.Spec.DeepCopy()
		state.TrimPodSpec(&template.Spec)
		j.created = true
		api.Put(j.object)
	}
	p.OwnerReferences = controlledBy(j.object, batchv1.SchemeGroupVersion)
}

// countSuccess records in the status of the Job that one of its pods has succeeded.
func (j *childJob) countSuccess(api *APIServer) {
	j.object = j.object.DeepCopy()
	status := &j.object.Status
	if status.Succeeded++; status.Succeeded == *j.object.Spec.Completions {
		status.Conditions = []batchv1.JobCondition{
			{Type: batchv1.JobComplete, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(api.Now)},
		}
	}
	api.Put(j.object)
}
