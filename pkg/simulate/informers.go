package simulate

import (
	"cmp"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/state"
)

// startInformers delivers all objects to a cache, and from then on every change. Volumes go to the informers of the fit
// check, unless those are nil.
func startInformers(c *state.Cache, fitInformers informers.SharedInformerFactory, objects *store.Store) {
	c.PodGroups() // Asking for the handler tells the cache that the API server serves this kind.
	c.Owners(state.DaemonSet).OnAdd(daemonSet, true)
	objects.Watch(func(before, after store.Object) {
		if fitInformers != nil {
			updateVolumes(fitInformers, before, after)
		}
		switch h := handlerFor(c, cmp.Or(after, before)); {
		case h == nil:
		case before == nil:
			h.OnAdd(after, false)
		case after == nil:
			h.OnDelete(before)
		default:
			h.OnUpdate(before, after)
		}
	})
}

// updateVolumes passes a change of a volume or its claim on to the informers that kube-scheduler's plugins read.
func updateVolumes(factory informers.SharedInformerFactory, before, after store.Object) {
	var objects cache.Store
	switch cmp.Or(after, before).(type) {
	case *corev1.PersistentVolume:
		objects = factory.Core().V1().PersistentVolumes().Informer().GetStore()
	case *corev1.PersistentVolumeClaim:
		objects = factory.Core().V1().PersistentVolumeClaims().Informer().GetStore()
	default:
		return
	}
	// These calls fail only for objects without metadata.
	if after == nil {
		_ = objects.Delete(before)
	} else {
		_ = objects.Update(after)
	}
}

// handlerFor returns the event handler for the kind of an object. It returns nil for the kinds that only the fit check
// reads.
func handlerFor(c *state.Cache, o store.Object) cache.ResourceEventHandler {
	switch o := o.(type) {
	case *corev1.Pod:
		return c.Pods()
	case *corev1.Node:
		return c.Nodes()
	case *corev1.PersistentVolumeClaim:
		return c.PersistentVolumeClaims()
	case *corev1.PodTemplate:
		return c.PodTemplates()
	case *queuev2.Queue:
		return c.Queues()
	case *v1alpha1.CapacityRequest:
		return c.CapacityRequests()
	case *v1alpha1.GPUNode:
		return c.GPUNodes()
	case *batchv1.Job:
		return c.Jobs()
	case *policyv1.PodDisruptionBudget:
		return c.PodDisruptionBudgets()
	case *schedulingv1.PriorityClass:
		return c.PriorityClasses()
	case *schedulingv1beta1.PodGroup:
		return c.PodGroups()
	case *rayv1.RayCluster:
		return c.RayClusters()
	case *rayv1.RayJob:
		return c.RayJobs()
	case *rayv1.RayService:
		return c.RayServices()
	case *rayv1.RayCronJob:
		return c.RayCronJobs()
	case *resourcev1.DeviceClass:
		return c.DeviceClasses()
	case *resourcev1.DeviceTaintRule:
		return c.DeviceTaintRules()
	case *resourcev1.ResourceSlice:
		return c.ResourceSlices()
	case *resourcev1.ResourceClaim:
		return c.ResourceClaims()
	case *resourcev1.ResourceClaimTemplate:
		return c.ResourceClaimTemplates()
	case *appsv1.DaemonSet, *appsv1.Deployment, *appsv1.ReplicaSet, *appsv1.StatefulSet:
		return c.Owners(store.Kind(o))
	case *unstructured.Unstructured:
		return unstructuredHandler(c, o.GroupVersionKind().GroupKind())
	}
	return nil
}

func unstructuredHandler(c *state.Cache, kind schema.GroupKind) cache.ResourceEventHandler {
	switch {
	case kind.Kind == v1alpha1.BufferKind:
		return c.CapacityBuffers()
	case kind == state.TopologyKind.GroupKind():
		return c.Topologies()
	}
	c.SetWatchState(kind, state.Watched) // The real manager starts a watch when it first meets the kind.
	return c.Objects()
}
