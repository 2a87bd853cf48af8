// Package webhook is capmgr's mutating admission webhook. It sets the scheduler name and the queue label on the pods that
// KubeRay creates, and suspends RayJobs until they are admitted. Optionally, it also sets the scheduler name on the pods of
// other workloads that have a queue label.
//
// The webhook fails open and is not a security boundary. The scheduler takes a gang's queue from its owners and their pod
// templates, regardless of the label on a pod.
package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"gomodules.xyz/jsonpatch/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// These are the URL paths at which the handlers are served.
const (
	PodsPath    = "/pods"
	JobsPath    = "/jobs"
	RayJobsPath = "/rayjobs"
)

// QueueFor returns the queue of a workload in a namespace, given the queue that its labels name. It may be nil.
type QueueFor func(namespace, named string) string

// or falls back to a default queue. The pods of a namespace that two queues claim must still reach capmgr, which says what is wrong.
func (f QueueFor) or(namespace, named, fallback string) string {
	if f == nil {
		return cmp.Or(named, fallback)
	}
	return cmp.Or(f(namespace, named), named, fallback)
}

// SchedulerSetter sets the scheduler name and the queue label on the pods of Ray objects that belong to a queue.
type SchedulerSetter struct {
	GetOwner      GetOwner
	SchedulerName string
	// DefaultQueue is the queue for owners without a queue label. If it is empty, their pods are not changed.
	DefaultQueue string
	QueueFor     QueueFor
	Ray          v1alpha1.RayConfiguration
}

// Pods handles the creation of pods that a RayCluster controls.
func (s *SchedulerSetter) Pods() admission.Handler {
	return handler(func(ctx context.Context, namespace string, p *corev1.Pod) ([]jsonpatch.Operation, error) {
		queue, cluster, err := s.queueOf(ctx, namespace, p, &p.Spec, "RayCluster")
		if err == nil && cluster == nil && isControlledByCluster(p) && s.mayTake(namespace, &p.Spec) {
			// KubeRay can create a pod just after its cluster was deleted. capmgr leaves that pod pending until it is collected, whereas
			// kube-scheduler would start it, or have the autoscaler add a node, outside all limits.
			return s.patch("", &metav1.ObjectMeta{}, &p.Spec, ""), nil
		}
		if queue == "" || err != nil {
			return nil, err
		}
		return append(s.patch("", &p.ObjectMeta, &p.Spec, queue), keepOffOtherGPUs(p, cluster)...), nil
	})
}

// Jobs handles the creation of the submitter Jobs that a RayJob controls.
func (s *SchedulerSetter) Jobs() admission.Handler {
	return handler(func(ctx context.Context, namespace string, j *batchv1.Job) ([]jsonpatch.Operation, error) {
		queue, _, err := s.queueOf(ctx, namespace, j, &j.Spec.Template.Spec, "RayJob")
		if queue == "" || err != nil {
			return nil, err
		}
		return s.patch("/spec/template", &j.Spec.Template.ObjectMeta, &j.Spec.Template.Spec, queue), nil
	})
}

// queueOf returns the object that controls o, and its queue. The queue is "" if the pods of o are not scheduled by capmgr.
func (s *SchedulerSetter) queueOf(
	ctx context.Context, namespace string, o metav1.Object, spec *corev1.PodSpec, kind string,
) (queue string, owner *unstructured.Unstructured, err error) {
	if !s.mayTake(namespace, spec) {
		return "", nil, nil
	}
	owner, err = s.GetOwner.controllerOf(ctx, namespace, o, kind)
	if owner == nil {
		return "", nil, err
	}
	settings, err := s.GetOwner.settingsOf(ctx, namespace, owner)
	return s.QueueFor.or(namespace, settings.Queue, s.DefaultQueue), owner, err
}

// mayTake reports whether a Ray pod names capmgr, or names no other scheduler in a namespace that capmgr schedules.
func (s *SchedulerSetter) mayTake(namespace string, spec *corev1.PodSpec) bool {
	isDefault := spec.SchedulerName == "" || spec.SchedulerName == corev1.DefaultSchedulerName
	return spec.SchedulerName == s.SchedulerName || isDefault && s.Ray.Schedules(namespace)
}

// patch returns the patch for the pod or template at a JSON pointer.
func (s *SchedulerSetter) patch(
	at string, m *metav1.ObjectMeta, spec *corev1.PodSpec, queue string,
) (patch []jsonpatch.Operation) {
	if spec.SchedulerName != s.SchedulerName {
		patch = append(patch, jsonpatch.NewOperation("add", at+"/spec/schedulerName", s.SchedulerName))
	}
	if m.Labels[v1alpha1.QueueLabel] == queue {
		return patch
	}
	if m.Labels == nil {
		if at != "" { // A template may have no metadata at all.
			patch = append(patch, jsonpatch.NewOperation("add", at+"/metadata", withoutLabels(m)))
		}
		patch = append(patch, jsonpatch.NewOperation("add", at+"/metadata/labels", map[string]string{}))
	}
	return append(patch, jsonpatch.NewOperation("add", at+"/metadata/labels/kai.scheduler~1queue", queue))
}

// withoutLabels returns the name and the annotations of a template that has no labels, as metadata for a patch.
func withoutLabels(m *metav1.ObjectMeta) map[string]any {
	out := map[string]any{}
	if m.Name != "" {
		out["name"] = m.Name
	}
	if len(m.Annotations) > 0 {
		out["annotations"] = m.Annotations
	}
	return out
}

// handler returns an admission handler that responds with the patch from mutate. Unlike a re-encoded object, a patch preserves
// the fields that this version of capmgr does not know.
func handler[T any](
	mutate func(ctx context.Context, namespace string, o *T) ([]jsonpatch.Operation, error),
) admission.Handler {
	return admission.HandlerFunc(func(ctx context.Context, r admission.Request) admission.Response {
		o := new(T)
		if err := json.Unmarshal(r.Object.Raw, o); err != nil {
			return admission.Errored(http.StatusBadRequest, fmt.Errorf("decode object: %w", err))
		}
		patch, err := mutate(ctx, r.Namespace, o)
		switch {
		case err != nil:
			return admission.Errored(http.StatusInternalServerError, err)
		case len(patch) == 0:
			return admission.Allowed("")
		}
		return admission.Patched("", patch...)
	})
}
