package simulate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// Create creates an object as a user would. Its controllers create the pods.
func (w *World) Create(o runtime.Object) error {
	accessor, err := meta.Accessor(o)
	if err != nil {
		return fmt.Errorf("create %T: %w", o, err)
	}
	if accessor.GetName() == "" && accessor.GetGenerateName() == "" {
		return errors.New("metadata.name: required")
	}
	if accessor.GetName() == "" {
		accessor.SetName(accessor.GetGenerateName() + "new")
	}
	if accessor.GetNamespace() == "" {
		accessor.SetNamespace(corev1.NamespaceDefault)
	}
	if err := checkSize(o); err != nil {
		return fmt.Errorf("%s: %w", accessor.GetName(), err)
	}
	accessor.SetUID("")
	accessor.SetResourceVersion("")
	accessor.SetCreationTimestamp(metav1.Time{})
	return w.putNew(types.NamespacedName{Namespace: accessor.GetNamespace(), Name: accessor.GetName()}, o)
}

// putNew adds an object, unless one of its kind has that name.
func (w *World) putNew(name types.NamespacedName, o runtime.Object) error {
	exists := false
	switch o := o.(type) {
	case *corev1.Pod:
		exists = w.pods[name] != nil
		if !exists {
			w.PutPod(o)
		}
	case *batchv1.Job:
		exists = w.jobs[name] != nil
		if !exists {
			w.PutJob(o)
		}
	case *schedulingv1beta1.PodGroup:
		exists = w.podGroups[name] != nil
		if !exists {
			w.PutPodGroup(o)
		}
	case *rayv1.RayCluster:
		exists = w.rayClusters[name] != nil
		if !exists {
			w.PutRayCluster(o)
		}
	case *rayv1.RayJob:
		exists = w.rayJobs[name] != nil
		if !exists {
			w.suspendUntilAdmitted(o)
			w.PutRayJob(o)
		}
	case *rayv1.RayService:
		exists = w.hasRayService(name)
		if !exists {
			w.createRayService(o)
		}
	case *appsv1.Deployment:
		w.PutWorkload(state.Deployment, o.ObjectMeta, int(ptr.Deref(o.Spec.Replicas, 1)), o.Spec.Template)
	case *appsv1.StatefulSet:
		w.PutWorkload(state.StatefulSet, o.ObjectMeta, int(ptr.Deref(o.Spec.Replicas, 1)), o.Spec.Template)
	case *unstructured.Unstructured:
		return w.createOwner(o)
	default:
		return fmt.Errorf("%T cannot be simulated", o)
	}
	if exists {
		return fmt.Errorf("%s exists already; change metadata.name to simulate another one like it", name)
	}
	return nil
}

// suspendUntilAdmitted suspends a new RayJob as the webhook does.
func (w *World) suspendUntilAdmitted(j *rayv1.RayJob) {
	settings := ray.SettingsOf([]metav1.Object{j}, ray.Templates(j.Spec.RayClusterSpec))
	if w.Config.Webhook != nil && !j.Spec.Suspend &&
		j.Spec.ShutdownAfterJobFinishes && len(j.Spec.ClusterSelector) == 0 &&
		w.cache.StartsSuspended(settings.Queue, settings.Annotations) {
		j.Spec.Suspend = true
		metav1.SetMetaDataAnnotation(&j.ObjectMeta, v1alpha1.SuspensionAnnotation,
			string(snapshot.SuspendedUntilAdmitted))
	}
}

func (w *World) hasRayService(name types.NamespacedName) bool {
	return slices.ContainsFunc(w.constant, func(o runtime.Object) bool {
		s, is := o.(*rayv1.RayService)
		return is && keyOf(s) == name
	})
}

// createRayService creates a RayService and, as KubeRay does, its first RayCluster with its labels and annotations.
func (w *World) createRayService(s *rayv1.RayService) {
	w.setMetadata(&s.ObjectMeta, "rayservice")
	rc := &rayv1.RayCluster{Spec: *s.Spec.RayClusterSpec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
		Namespace:   s.Namespace,
		Name:        s.Name + "-new",
		Labels:      maps.Clone(s.Labels),
		Annotations: maps.Clone(s.Annotations),
		OwnerReferences: []metav1.OwnerReference{
			*metav1.NewControllerRef(s, rayv1.GroupVersion.WithKind("RayService")),
		},
	}}
	s.Status.PendingServiceStatus.RayClusterName = rc.Name
	w.constant = append(w.constant, s)
	w.cache.RayServices().OnAdd(s, false)
	w.PutRayCluster(rc)
}

// ofOtherSchedulers names the workloads whose pods capmgr does not schedule.
func ofOtherSchedulers(config *v1alpha1.Config, objects []runtime.Object) (names []string) {
	add := func(name string, spec *corev1.PodSpec) {
		if !slices.Contains(config.SchedulerNames, spec.SchedulerName) {
			names = append(names, name+" (another scheduler)")
		}
	}
	for _, o := range objects {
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
			_, sets, _ := kinds.BuiltIn().With(config.WorkloadKinds).PodSets(o) // it has been created
			for k := range sets {
				add("role "+sets[k].Name+" of "+strings.ToLower(o.GetKind())+"/"+o.GetName(), &sets[k].Template.Spec)
			}
		}
	}
	return names
}
