package ray

import (
	"cmp"
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Settings are the labels and annotations that hold for the gang of a Ray object.
type Settings struct {
	Queue       string
	Labels      map[string]string // for priority and preemptibility
	Annotations map[string]string
}

// templateAnnotations hold for the whole gang if a pod template has them.
var templateAnnotations = []string{
	v1alpha1.StalenessGraceAnnotation, v1alpha1.PreemptionDelayAnnotation,
	v1alpha1.ZonesAnnotation, v1alpha1.InstanceTypesAnnotation,
}

// SettingsOf returns of each setting the first value in owners, and then in pod templates. The object that the user
// created comes first: KubeRay copies its labels and annotations only once, and none of a RayCronJob.
func SettingsOf(owners, templates []metav1.Object) Settings {
	s := Settings{Annotations: map[string]string{}}
	var priority, preemptibility string
	for _, o := range slices.Concat(owners, templates) {
		labels := o.GetLabels()
		s.Queue = cmp.Or(s.Queue, Queue(labels))
		priority = cmp.Or(priority, labels[v1alpha1.RayPriorityClassLabel], labels[v1alpha1.PriorityClassLabel])
		preemptibility = cmp.Or(preemptibility, labels[v1alpha1.PreemptibilityLabel])
	}
	s.Labels = map[string]string{v1alpha1.PriorityClassLabel: priority, v1alpha1.PreemptibilityLabel: preemptibility}
	for _, t := range slices.Backward(templates) {
		for _, key := range templateAnnotations {
			if value := t.GetAnnotations()[key]; value != "" {
				s.Annotations[key] = value
			}
		}
	}
	for _, o := range slices.Backward(owners) {
		maps.Copy(s.Annotations, o.GetAnnotations())
	}
	return s
}

// Templates returns the pod templates of a spec, which may be nil. That of the head is the first.
func Templates(spec *rayv1.RayClusterSpec) []metav1.Object {
	if spec == nil {
		return nil
	}
	templates := []metav1.Object{&spec.HeadGroupSpec.Template}
	for k := range spec.WorkerGroupSpecs {
		templates = append(templates, &spec.WorkerGroupSpecs[k].Template)
	}
	return templates
}
