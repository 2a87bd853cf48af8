package controlplane

import (
	"fmt"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

const (
	// maxCreatedPods limits the pods that exist at once, not counting the snapshot's pods. Each pod needs about
	// 12 KB of memory, and the manager simulates alongside its other work.
	maxCreatedPods = 2 * ray.MaxPods
	// maxCreatedMiB limits the total size of these pods, because even a template of one megabyte is copied for each pod.
	maxCreatedMiB = 32
)

// podLimit keeps a simulation from using up the memory of its process.
type podLimit struct {
	pods       int
	tooMany    error // This is the error when there are more pods than that.
	checksSize bool

	restored int   // This counts the pods from the snapshot, which are exempt.
	exceeded error // See Overload.
}

func defaultPodLimit() podLimit {
	return podLimit{
		pods:       maxCreatedPods,
		tooMany:    fmt.Errorf("workloads create more than %d pods, which is too many for a simulation", maxCreatedPods),
		checksSize: true,
	}
}

// LimitPods sets how many pods the controllers may have at once, and the error that Overload returns beyond that. It
// also lifts the limit on their size, so it is only for callers that write the pod templates themselves.
func (a *APIServer) LimitPods(pods int, tooMany error) {
	a.limit.pods, a.limit.tooMany, a.limit.checksSize = pods, tooMany, false
}

// Overload returns an error if the controllers have stopped creating pods because the simulation has become too large.
// Its results are wrong from then on.
func (a *APIServer) Overload() error { return a.limit.exceeded }

// ClearOverload lets the controllers try again to create pods.
func (a *APIServer) ClearOverload() { a.limit.exceeded = nil }

// createPod creates a pod for a controller, either now or after the earlier pods that are waiting for PodInterval. It returns false if the
// simulation has become too large.
func (a *APIServer) createPod(p *corev1.Pod) bool {
	return a.createPodOf(metav1.GetControllerOfNoCopy(p).UID, p)
}

// createPodOf is like createPod, but the pod takes its turn among the pods of an owner that need not be its controller.
func (a *APIServer) createPodOf(owner types.UID, p *corev1.Pod) bool {
	return a.pacer.delay(owner, p) || a.admitPod(p)
}

// admitPod stores a new pod, unless the simulation has become too large.
func (a *APIServer) admitPod(p *corev1.Pod) bool {
	state.TrimPodSpec(&p.Spec)
	l := &a.limit
	switch created := store.Count[*corev1.Pod](a.Objects) - l.restored; {
	case l.exceeded != nil:
	case created >= l.pods:
		l.exceeded = l.tooMany
	case l.checksSize && created*memorySize(p) > maxCreatedMiB<<20:
		l.exceeded = fmt.Errorf("workloads create more than %d MiB of pods, which is too much for a simulation", maxCreatedMiB)
	default:
		a.putPod(p)
	}
	return l.exceeded == nil
}

// memorySize estimates the bytes that a pod needs in memory.
func memorySize(p *corev1.Pod) int {
	const perItem = 400 // A container or volume needs this much, however short its encoding is.
	return p.Size() + perItem*(len(p.Spec.Containers)+len(p.Spec.InitContainers)+len(p.Spec.Volumes))
}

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
	// Without workers, the error is about an invalid annotation. The scheduling status reports that.
	if workers, err := ray.WorkersOf(rc); workers != nil {
		return err
	}
	return nil
}
