package invariants

import (
	"cmp"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/dra"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// objects holds the objects of the API server at one point in time.
type objects struct {
	*World

	pods        map[types.NamespacedName]*corev1.Pod
	rayClusters map[types.NamespacedName]*rayv1.RayCluster
	rayJobs     []*rayv1.RayJob
	queues      map[string]*queuev2.Queue
	gpuNodes    map[string]*v1alpha1.GPUNode
	devices     map[string]int              // devices counts, for each node, the devices that a DRA driver announces.
	owners      map[types.UID]metav1.Object // owners holds the owners whose labels name the queue of their pods.

	// steps has the steps of the plan that is being applied, if there is one.
	steps []plan.Step

	readmitted []snapshot.GangID // readmitted has the running gangs that the last plan has moved to another queue.
}

func (w *World) list() *objects {
	all := &objects{
		World: w, pods: make(map[types.NamespacedName]*corev1.Pod, store.Count[*corev1.Pod](w.Objects)),
		rayClusters: map[types.NamespacedName]*rayv1.RayCluster{}, queues: map[string]*queuev2.Queue{},
		gpuNodes: map[string]*v1alpha1.GPUNode{}, devices: map[string]int{}, owners: map[types.UID]metav1.Object{},
	}
	if w.lastPlan != nil {
		all.readmitted = w.lastPlan.Readmitted
	}
	for _, o := range w.Objects.Objects() {
		switch o := o.(type) {
		case *corev1.Pod:
			all.pods[types.NamespacedName{Namespace: o.Namespace, Name: o.Name}] = o
		case *rayv1.RayCluster:
			all.rayClusters[types.NamespacedName{Namespace: o.Namespace, Name: o.Name}], all.owners[o.UID] = o, o
		case *rayv1.RayJob:
			all.rayJobs, all.owners[o.UID] = append(all.rayJobs, o), o
		case *queuev2.Queue:
			all.queues[o.Name] = o
		case *v1alpha1.GPUNode:
			all.gpuNodes[o.Name] = o
		case *resourcev1.ResourceSlice:
			all.devices[ptr.Deref(o.Spec.NodeName, "")] += len(o.Spec.Devices)
		case *appsv1.Deployment, *appsv1.ReplicaSet, *appsv1.StatefulSet, *unstructured.Unstructured:
			all.owners[o.GetUID()] = o
		}
	}
	return all
}

// controllerOf returns "" unless an object exists and has a controller.
func (w *World) controllerOf(uid types.UID) types.UID {
	if o := store.ByUID[store.Object](w.Objects, uid); o != nil && metav1.GetControllerOfNoCopy(o) != nil {
		return metav1.GetControllerOfNoCopy(o).UID
	}
	return ""
}

// requestsOf is like fit.Requests, which is too slow to call for every pod after every plan. Stored pods are never modified.
func (w *World) requestsOf(p *corev1.Pod) snapshot.Resources {
	r, isKnown := w.requests[p]
	if !isKnown {
		if len(w.requests) > 4*store.Count[*corev1.Pod](w.Objects) { // Most entries are of pods that have changed since.
			clear(w.requests)
		}
		r = fit.Requests(p)
		w.requests[p] = r
	}
	return r
}

// withDevices returns a node with the GPUs of its ResourceSlice.
func (w *objects) withDevices(n *corev1.Node) *corev1.Node {
	if gpus := w.devices[n.Name]; gpus > 0 {
		return dra.WithGPUs(n, int64(gpus))
	}
	return n
}

// ownerQueue returns the queue in the labels of the top owner of an object, or "".
func (w *objects) ownerQueue(o metav1.Object) string {
	ref := metav1.GetControllerOfNoCopy(o)
	if ref == nil || w.owners[ref.UID] == nil {
		return ""
	}
	return cmp.Or(w.ownerQueue(w.owners[ref.UID]), ray.Queue(w.owners[ref.UID].GetLabels()))
}

// isOfEndedAttempt reports whether a pod only waits for the garbage collector, because its RayJob has been suspended or has a new cluster.
func (w *objects) isOfEndedAttempt(p *corev1.Pod) bool {
	cluster := types.NamespacedName{Namespace: p.Namespace, Name: p.Labels[ray.ClusterLabel]}
	for _, job := range w.rayJobs {
		if job.Namespace != p.Namespace || !strings.HasPrefix(cluster.Name, job.Name+"-") {
			continue
		}
		if job.Spec.Suspend || (job.Status.RayClusterName != "" && w.rayClusters[cluster] == nil) {
			return true
		}
	}
	return false
}

// isWorkerToDelete reports whether KubeRay has been told to delete a pod. It does so only after it has created the pods that are due.
func (w *objects) isWorkerToDelete(p *corev1.Pod) bool {
	rc := w.rayClusters[types.NamespacedName{Namespace: p.Namespace, Name: p.Labels[ray.ClusterLabel]}]
	return rc != nil && slices.ContainsFunc(rc.Spec.WorkerGroupSpecs, func(g rayv1.WorkerGroupSpec) bool {
		return slices.Contains(g.ScaleStrategy.WorkersToDelete, p.Name)
	})
}
