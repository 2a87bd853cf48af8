package simulate

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/owners"
)

// withoutOtherKinds filters out the objects whose kind the configuration does not describe, and returns their names separately.
func withoutOtherKinds(config *v1alpha1.Config, objects []runtime.Object) (known []runtime.Object, others []string) {
	table := kinds.BuiltIn().With(config.WorkloadKinds)
	for _, o := range objects {
		if u, is := o.(*unstructured.Unstructured); is && !table.IsGang(u.GroupVersionKind().GroupKind()) {
			others = append(others, strings.ToLower(u.GetKind())+"/"+u.GetName())
			continue
		}
		known = append(known, o)
	}
	return known, others
}

// ofOtherSchedulers names the workloads whose pods capmgr does not schedule.
func ofOtherSchedulers(config *v1alpha1.Config, objects []runtime.Object) (names []string) {
	for _, o := range objects {
		top, _ := o.(metav1.Object)
		add := func(name string, spec *corev1.PodSpec) {
			handedOver := config.Webhook.SchedulesByQueueLabel() && owners.HasQueue(top.GetLabels()) && owners.LeavesSchedulerOpen(spec)
			if !handedOver && !slices.Contains(config.SchedulerNames, spec.SchedulerName) {
				names = append(names, name+" (another scheduler)")
			}
		}
		switch o := o.(type) {
		case *corev1.Pod:
			add("pod/"+o.Name, &o.Spec)
		case *batchv1.Job:
			add("job/"+o.Name, &o.Spec.Template.Spec)
		case *appsv1.Deployment:
			add("deployment/"+o.Name, &o.Spec.Template.Spec)
		case *appsv1.StatefulSet:
			add("statefulset/"+o.Name, &o.Spec.Template.Spec)
		case *unstructured.Unstructured:
			_, sets, _ := kinds.BuiltIn().With(config.WorkloadKinds).PodSets(o) // Create has checked the object.
			for k := range sets {
				add("role "+sets[k].Name+" of "+strings.ToLower(o.GetKind())+"/"+o.GetName(), &sets[k].Template.Spec)
			}
		}
	}
	return names
}
