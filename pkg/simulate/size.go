package simulate

import (
	"fmt"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// maxCreatedPods limits the pods that exist at once in a simulation, beside those of its snapshot. Each of them needs
// about 12 KB of memory, and the manager simulates beside its other work.
const maxCreatedPods = 2 * ray.MaxPods

// maxCreatedMiB limits the size of these pods together, because a template of one megabyte is copied for each pod.
const maxCreatedMiB = 32

// maxTracePods replaces both limits for a trace. It runs in a command of its own, and may have a large backlog.
const maxTracePods = 1_000_000

// checkSize returns an error for a workload with more pods than capmgr schedules. It names the field.
func checkSize(o runtime.Object) error {
	var field string
	var pods int32
	switch o := o.(type) {
	case *batchv1.Job:
		field, pods = "spec.parallelism", ptr.Deref(o.Spec.Parallelism, 1)
	case *appsv1.Deployment:
		field, pods = "spec.replicas", ptr.Deref(o.Spec.Replicas, 1)
	case *appsv1.StatefulSet:
		field, pods = "spec.replicas", ptr.Deref(o.Spec.Replicas, 1)
	case *rayv1.RayCluster:
		return checkWorkers(o)
	case *rayv1.RayService:
		return checkWorkers(&rayv1.RayCluster{Spec: o.Spec.RayClusterSpec})
	case *rayv1.RayJob:
		if o.Spec.RayClusterSpec != nil {
			return checkWorkers(&rayv1.RayCluster{Spec: *o.Spec.RayClusterSpec})
		}
	}
	if pods > ray.MaxPods {
		return fmt.Errorf("%s: a workload may have at most %d pods; got %d", field, ray.MaxPods, pods)
	}
	return nil
}

func checkWorkers(rc *rayv1.RayCluster) error {
	// otherwise an annotation is invalid, which the scheduling status says
	if workers, err := ray.WorkersOf(rc); workers != nil {
		return err
	}
	return nil
}

// createPod creates a pod for a controller. It returns false if the simulation has too many: the clock then stops with
// an error.
func (w *World) createPod(p *corev1.Pod) bool {
	const perItem = 400 // bytes in memory of a container or volume, however short its encoding is
	state.TrimPodSpec(&p.Spec)
	size := p.Size() + perItem*(len(p.Spec.Containers)+len(p.Spec.InitContainers)+len(p.Spec.Volumes))
	switch created := len(w.pods) - w.restoredPods; {
	case w.tooLarge != nil:
	case w.replaysTrace && created >= maxTracePods:
		w.tooLarge = fmt.Errorf("the jobs have more than %d pods at once; simulate a shorter trace", maxTracePods)
	case w.replaysTrace:
		w.PutPod(p)
	case created >= w.maxPods:
		w.tooLarge = fmt.Errorf("workloads create more than %d pods, which is too many for a simulation",
			maxCreatedPods)
	case created*size > maxCreatedMiB<<20:
		w.tooLarge = fmt.Errorf("workloads create more than %d MiB of pods, which is too much for a simulation",
			maxCreatedMiB)
	default:
		w.PutPod(p)
	}
	return w.tooLarge == nil
}
