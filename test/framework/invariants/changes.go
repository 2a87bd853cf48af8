package invariants

import (
	"errors"
	"fmt"
	"slices"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
)

// LimitQueue sets the limit of a queue, in GPUs or CPU cores.
func (w *World) LimitQueue(name, what string, limit float64) error {
	if what != "gpus" && what != "cpus" {
		return fmt.Errorf("limit queue %s: unknown resource %q", name, what)
	}
	return update(w, "", name, w.PutQueue, func(q *queuev2.Queue) {
		if what == "gpus" {
			q.Spec.Resources.GPU.Limit = limit
		} else {
			q.Spec.Resources.CPU.Limit = limit * 1000
		}
	})
}

// ChangePod updates a pod.
func (w *World) ChangePod(namespace, name string, change func(*corev1.Pod)) error {
	return update(w, namespace, name, w.PutPod, change)
}

// ChangeRayCluster updates a RayCluster.
func (w *World) ChangeRayCluster(namespace, name string, change func(*rayv1.RayCluster)) error {
	return update(w, namespace, name, w.PutRayCluster, change)
}

// ChangeRayJob updates a RayJob. KubeRay does not copy the change to an existing RayCluster.
func (w *World) ChangeRayJob(namespace, name string, change func(*rayv1.RayJob)) error {
	return update(w, namespace, name, w.PutRayJob, change)
}

// DeleteGPUHolders deletes the pods that hold shared GPUs, as an administrator might do by mistake.
func (w *World) DeleteGPUHolders() (err error) {
	for _, p := range w.Pods() {
		if p.Namespace == w.Config.LeaderElection.Namespace && p.Labels[v1alpha1.GPUGroupLabel] != "" {
			err = errors.Join(err, w.DeletePod(p.Namespace, p.Name))
		} else if p.Annotations[v1alpha1.GPUGroupsAnnotation] != "" {
			w.lostHolder[p.UID] = true
		}
	}
	return err
}

func update[T metav1.Object](w *World, namespace, name string, put, change func(T)) error {
	for _, o := range w.ClusterSnapshot().Objects {
		if found, is := o.(T); is && found.GetNamespace() == namespace && found.GetName() == name {
			found, _ = o.DeepCopyObject().(T)
			change(found)
			put(found)
			return nil
		}
	}
	return fmt.Errorf("update %s/%s: not found", namespace, name)
}

// LoseNode lets Kubernetes notice that the kubelet of a node has stopped. The node lifecycle controller taints the node, and deletes its
// pods later. The pods remain until the node is deleted or its kubelet is back.
func (w *World) LoseNode(name string) error {
	return w.ChangeNode(name, func(n *corev1.Node) { controlplane.MarkUnreachable(n, w.Now) })
}

// RecoverNode makes a node Ready again.
func (w *World) RecoverNode(name string) error {
	return w.ChangeNode(name, func(n *corev1.Node) {
		setReady(n, corev1.ConditionTrue, w.Now)
		n.Spec.Taints = slices.DeleteFunc(n.Spec.Taints, func(t corev1.Taint) bool {
			return t.Key == corev1.TaintNodeUnreachable
		})
	})
}

func setReady(n *corev1.Node, status corev1.ConditionStatus, at time.Time) {
	for k := range n.Status.Conditions {
		if c := &n.Status.Conditions[k]; c.Type == corev1.NodeReady {
			c.Status, c.LastTransitionTime = status, metav1.NewTime(at)
		}
	}
}
