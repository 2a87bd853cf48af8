package simulate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/trial"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/lint"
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

// namespaceWarnings warns about a Ray workload that the webhook would leave to kube-scheduler. The simulated cluster has no
// kube-scheduler, and gives such pods to capmgr in every namespace.
func namespaceWarnings(config *v1alpha1.Config, o store.Object) []string {
	namespace := cmp.Or(o.GetNamespace(), corev1.NamespaceDefault)
	switch o.(type) {
	case *rayv1.RayCluster, *rayv1.RayJob, *rayv1.RayService:
		namesScheduler := len(lint.OtherSchedulers(o, nil)) > 0
		if !namesScheduler && !config.Ray.Schedules(namespace) {
			return []string{fmt.Sprintf("capmgr would leave it to kube-scheduler, which ignores queues. "+
				"This result applies only if an administrator adds %.63q to ray.namespaces in the configuration", namespace)}
		}
	}
	return nil
}

// nameOtherSchedulers corrects the status of the workloads that lack pods because their templates name another scheduler. The
// scheduler never sees these pods, so its status says that they have not been created.
func nameOtherSchedulers(t *trial.Trial, config *v1alpha1.Config, objects []runtime.Object) {
	for _, o := range objects {
		top, is := o.(store.Object)
		others := lint.OtherSchedulers(o, config.SchedulerNames)
		if !is || len(others) == 0 {
			continue
		}
		named, _ := top.DeepCopyObject().(store.Object)
		controlplane.DefaultName(named)
		ref := snapshot.ObjectRef{Kind: store.Kind(named), Namespace: named.GetNamespace(), Name: named.GetName()}
		for k := range t.Workloads {
			if w := &t.Workloads[k]; w.Workload == ref.String() && w.Reason == plan.GangIncomplete {
				w.Reason = plan.Misconfigured
				w.Message = message.Format("it has pods with the schedulerName %.60q, which capmgr does not schedule", others[0])
				w.Advice = message.Format("Set schedulerName to %s in all of its pod templates", config.SchedulerNames[0])
			}
		}
	}
}
