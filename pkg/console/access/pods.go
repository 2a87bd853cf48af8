package access

import (
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// podSet is a template, and how many pods of it a workload needs at least.
type podSet struct {
	*corev1.PodTemplateSpec
	count int64
}

// onlyLabels returns a set without pods, for labels that a controller copies to pods.
func onlyLabels(labels map[string]string) podSet {
	return podSet{&corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}}, 0}
}

func podSetsOf(object runtime.Object, table kinds.Table) []podSet {
	switch o := object.(type) {
	case *corev1.Pod:
		return []podSet{{&corev1.PodTemplateSpec{ObjectMeta: o.ObjectMeta, Spec: o.Spec}, 1}}
	case *appsv1.Deployment:
		return []podSet{{&o.Spec.Template, int64(ptr.Deref(o.Spec.Replicas, 1))}}
	case *appsv1.StatefulSet:
		return []podSet{{&o.Spec.Template, int64(ptr.Deref(o.Spec.Replicas, 1))}}
	case *batchv1.Job:
		return jobPods(&o.Spec)
	case *batchv1.CronJob:
		return append(jobPods(&o.Spec.JobTemplate.Spec), onlyLabels(o.Spec.JobTemplate.Labels))
	case *rayv1.RayCluster:
		return rayPods(&o.Spec)
	case *rayv1.RayJob:
		return rayPods(o.Spec.RayClusterSpec)
	case *rayv1.RayService:
		return rayPods(&o.Spec.RayClusterSpec)
	case *unstructured.Unstructured:
		return rolePods(o, table)
	}
	return nil
}

// rolePods returns nothing for an invalid object, about which the simulation says more.
func rolePods(u *unstructured.Unstructured, table kinds.Table) []podSet {
	layout, roles, err := table.PodSets(u)
	if err != nil || layout == nil {
		return nil
	}
	sets := []podSet{onlyLabels(layout.Labels)}
	for k := range roles {
		sets = append(sets, podSet{&roles[k].Template, int64(roles[k].Min)})
	}
	return sets
}

func jobPods(spec *batchv1.JobSpec) []podSet {
	parallelism := ptr.Deref(spec.Parallelism, 1)
	return []podSet{{&spec.Template, int64(min(parallelism, ptr.Deref(spec.Completions, parallelism)))}}
}

func rayPods(spec *rayv1.RayClusterSpec) []podSet {
	if spec == nil {
		return nil
	}
	sets := []podSet{{&spec.HeadGroupSpec.Template, 1}, onlyLabels(spec.HeadGroupSpec.Labels)}
	for k := range spec.WorkerGroupSpecs {
		g := &spec.WorkerGroupSpecs[k]
		count := int64(ptr.Deref(g.MinReplicas, 0)) * int64(max(1, g.NumOfHosts))
		if ptr.Deref(g.Suspend, false) {
			count = 0
		}
		sets = append(sets, podSet{&g.Template, count}, onlyLabels(g.Labels))
	}
	return sets
}
