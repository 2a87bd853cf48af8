package simulate

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// kaiScheduler is the scheduler name that KubeRay writes with batchScheduler.name=kai-scheduler.
const kaiScheduler = "kai-scheduler"

// PutRayCluster creates or replaces a RayCluster. KubeRay reconciles its pods.
func (w *World) PutRayCluster(rc *rayv1.RayCluster) {
	w.putRayCluster(rc)
	w.Reconcile()
}

func (w *World) putRayCluster(rc *rayv1.RayCluster) {
	old := w.rayClusters[keyOf(rc)]
	if old != nil {
		rc.UID, rc.CreationTimestamp = old.UID, old.CreationTimestamp
	}
	w.setMetadata(&rc.ObjectMeta, "raycluster")
	w.rayClusters[keyOf(rc)] = rc
	notify(w.cache.RayClusters(), old, rc)
}

// DeleteRayCluster deletes a RayCluster. The garbage collector deletes its pods and CapacityRequests later.
func (w *World) DeleteRayCluster(namespace, name string) error {
	key := types.NamespacedName{Namespace: namespace, Name: name}
	rc := w.rayClusters[key]
	if rc == nil {
		return fmt.Errorf("delete raycluster %s: not found", key)
	}
	delete(w.rayClusters, key)
	w.cache.RayClusters().OnDelete(rc)
	w.deleted[rc.UID] = w.Now
	return nil
}

// Reconcile lets KubeRay and the controllers of other workloads create and delete pods, and capmgr the holders of
// shared GPUs.
func (w *World) Reconcile() {
	w.deleteUnusedHolders()
	for _, m := range w.workloads {
		w.createMissingPods(m)
	}
	if w.KubeRayStopped {
		return
	}
	for _, rc := range values(w.rayClusters) {
		w.reconcile(rc)
	}
}

func (w *World) reconcile(rc *rayv1.RayCluster) {
	stopped := ray.Suspended(rc)
	head := 1
	if stopped {
		head = 0
	}
	w.reconcileGroup(rc, ray.HeadGroup, rc.Spec.HeadGroupSpec.Template, head, nil)
	if checkWorkers(rc) != nil {
		return // capmgr schedules none of its workers
	}
	for i := range rc.Spec.WorkerGroupSpecs {
		g := &rc.Spec.WorkerGroupSpecs[i]
		want := int(ptr.Deref(g.Replicas, 0))
		want = max(want, int(ptr.Deref(g.MinReplicas, 0)))
		if g.MaxReplicas != nil {
			want = min(want, int(*g.MaxReplicas))
		}
		want *= max(1, int(g.NumOfHosts))
		if stopped || g.Suspend != nil && *g.Suspend {
			want = 0
		}
		w.reconcileGroup(rc, g.GroupName, g.Template, want, g.ScaleStrategy.WorkersToDelete)
	}
}

// reconcileGroup deletes the pods in workersToDelete, then creates or deletes pods until their number is right. It
// deletes pending pods first, then the youngest.
func (w *World) reconcileGroup(
	rc *rayv1.RayCluster, group string, template corev1.PodTemplateSpec, want int, named []string,
) {
	var have []*corev1.Pod
	for _, p := range values(w.podsOf[rc.UID]) {
		if p.Labels[ray.GroupLabel] != group {
			continue
		}
		if terminated(p) {
			w.deletePod(p, w.Now) // KubeRay replaces terminated workers
			continue
		}
		if slices.Contains(named, p.Name) {
			w.deletePod(p, w.Now)
			continue
		}
		have = append(have, p)
	}
	slices.SortFunc(have, func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(bound(a), bound(b)), a.CreationTimestamp.Compare(b.CreationTimestamp.Time),
			cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	for len(have) > want {
		w.deletePod(have[len(have)-1], w.Now)
		have = have[:len(have)-1]
	}
	for k := 1; len(have) < want; k++ {
		name := fmt.Sprintf("%s-%s-worker-%d", rc.Name, group, k)
		if group == ray.HeadGroup {
			name = rc.Name + "-head"
			if w.pods[types.NamespacedName{Namespace: rc.Namespace, Name: name}] != nil {
				return // the pod of a deleted RayCluster has the name; KubeRay retries
			}
		}
		if w.pods[types.NamespacedName{Namespace: rc.Namespace, Name: name}] == nil {
			p := workerPod(rc, group, name, template)
			if w.WebhookStopped {
				p.Spec.SchedulerName = corev1.DefaultSchedulerName
			}
			if !w.createPod(p) {
				return
			}
			have = append(have, p)
		}
	}
}

// bound returns a sort key that places pods with a node first.
func bound(p *corev1.Pod) string {
	if p.Spec.NodeName != "" {
		return "a"
	}
	return "b"
}

func workerPod(rc *rayv1.RayCluster, group, name string, template corev1.PodTemplateSpec) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: *template.ObjectMeta.DeepCopy(), Spec: *template.Spec.DeepCopy()}
	p.Namespace, p.Name = rc.Namespace, name
	labels := map[string]string{"ray.io/cluster": rc.Name, ray.GroupLabel: group}
	if queue := rc.Labels[v1alpha1.QueueLabel]; queue != "" {
		labels[v1alpha1.QueueLabel] = queue
	}
	maps.Copy(labels, p.Labels)
	p.Labels = labels
	p.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: rayv1.GroupVersion.String(),
		Kind:       "RayCluster",
		Name:       rc.Name,
		UID:        rc.UID,
		Controller: new(true),
	}}
	if p.Spec.SchedulerName == "" {
		p.Spec.SchedulerName = kaiScheduler
	}
	return p
}
