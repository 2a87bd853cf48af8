package simulate

import (
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// This file contains typed shorthands for Put, Delete and the queries of package store. Tests use them to script a World.

// Pods returns all pods, sorted by namespace and name.
func (w *World) Pods() []*corev1.Pod { return store.List[*corev1.Pod](w.Objects) }

// Nodes returns all nodes, sorted by name.
func (w *World) Nodes() []*corev1.Node { return store.List[*corev1.Node](w.Objects) }

// Node returns a node by name, or nil.
func (w *World) Node(name string) *corev1.Node { return store.Get[*corev1.Node](w.Objects, "", name) }

// Requests returns all CapacityRequests, sorted by namespace and name.
func (w *World) Requests() []*v1alpha1.CapacityRequest {
	return store.List[*v1alpha1.CapacityRequest](w.Objects)
}

// OpenRequests returns the CapacityRequests that are neither Failed nor Released.
func (w *World) OpenRequests() []*v1alpha1.CapacityRequest { return store.Select(w.Objects, isOpen) }

// PutQueue creates or replaces a queue.
func (w *World) PutQueue(o *queuev2.Queue) { w.Put(o) }

// PutNode creates or replaces a node.
func (w *World) PutNode(o *corev1.Node) { w.Put(o) }

// PutPod creates or replaces a pod.
func (w *World) PutPod(o *corev1.Pod) { w.Put(o) }

// PutPodGroup creates or replaces a PodGroup.
func (w *World) PutPodGroup(o *schedulingv1beta1.PodGroup) { w.Put(o) }

// PutPodTemplate creates or replaces a PodTemplate.
func (w *World) PutPodTemplate(o *corev1.PodTemplate) { w.Put(o) }

// PutBudget creates or replaces a PodDisruptionBudget.
func (w *World) PutBudget(o *policyv1.PodDisruptionBudget) { w.Put(o) }

// PutJob creates or replaces a Job.
func (w *World) PutJob(o *batchv1.Job) { w.Put(o) }

// PutRayJob creates or replaces a RayJob.
func (w *World) PutRayJob(o *rayv1.RayJob) { w.Put(o) }

// PutRayCluster creates or replaces a RayCluster, and lets all controllers catch up.
func (w *World) PutRayCluster(o *rayv1.RayCluster) {
	w.Put(o)
	w.Reconcile()
}

// PutBuffer creates or replaces a CapacityBuffer. Its UID follows from its name alone.
func (w *World) PutBuffer(u *unstructured.Unstructured) {
	u.SetUID(types.UID("buffer-" + u.GetName()))
	w.Objects.Load(u)
}

// PutTopology creates or replaces a Topology.
func (w *World) PutTopology(u *unstructured.Unstructured) { w.Objects.Load(u) }

// ChangeNode updates a node.
func (w *World) ChangeNode(name string, change func(*corev1.Node)) error {
	return update(w, "", name, change)
}

// AllowEvictions sets how many evictions a PodDisruptionBudget allows.
func (w *World) AllowEvictions(namespace, name string, n int32) error {
	return update(w, namespace, name, func(b *policyv1.PodDisruptionBudget) { b.Status.DisruptionsAllowed = n })
}

// ReportGPUs replaces what capmgr-agent reports about the GPUs of a node.
func (w *World) ReportGPUs(node string, report v1alpha1.GPUNodeReport) error {
	return with(w, "", node, func(*corev1.Node) {
		w.Put(&v1alpha1.GPUNode{ObjectMeta: metav1.ObjectMeta{Name: node}, GPUNodeReport: report})
	})
}

// DeleteQueue deletes a queue.
func (w *World) DeleteQueue(name string) error {
	return with(w, "", name, func(q *queuev2.Queue) { w.Delete(q) })
}

// DeletePriorityClass deletes a PriorityClass.
func (w *World) DeletePriorityClass(name string) error {
	return with(w, "", name, func(class *schedulingv1.PriorityClass) { w.Delete(class) })
}

// DeleteRayCluster deletes a RayCluster. The garbage collector deletes its pods and CapacityRequests later.
func (w *World) DeleteRayCluster(namespace, name string) error {
	return with(w, namespace, name, func(rc *rayv1.RayCluster) { w.Delete(rc) })
}

// DeletePod deletes a pod with the grace period of its spec. Its controller creates another one.
func (w *World) DeletePod(namespace, name string) error {
	return with(w, namespace, name, func(p *corev1.Pod) {
		w.TerminatePod(p, w.Now, controlplane.GracePeriod(p))
		w.Reconcile()
	})
}

// DeletePodWithin deletes a pod with another grace period, as kubectl delete --grace-period does.
func (w *World) DeletePodWithin(namespace, name string, gracePeriod time.Duration) error {
	return with(w, namespace, name, func(p *corev1.Pod) {
		w.TerminatePod(p, w.Now, gracePeriod)
		w.Reconcile()
	})
}

// with looks up an object and passes it to use. It returns an error if the object does not exist.
func with[T store.Object](w *World, namespace, name string, use func(T)) error {
	o, err := controlplane.Lookup[T](w.APIServer, namespace, name)
	if err == nil {
		use(o)
	}
	return err
}

// update replaces an object with a changed copy.
func update[T store.Object](w *World, namespace, name string, change func(T)) error {
	return with(w, namespace, name, func(o T) {
		o, _ = o.DeepCopyObject().(T)
		change(o)
		w.Put(o)
	})
}
