package simulate

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/state"
)

// workload is a Deployment or StatefulSet.
type workload struct {
	kind       string
	owner      *metav1.PartialObjectMetadata
	replicaSet *metav1.PartialObjectMetadata // the ReplicaSet of a Deployment; nil elsewhere
	replicas   int
	template   corev1.PodTemplateSpec
}

// controller returns the owner of the pods and its kind.
func (m *workload) controller() (*metav1.PartialObjectMetadata, string) {
	if m.replicaSet != nil {
		return m.replicaSet, state.ReplicaSet
	}
	return m.owner, m.kind
}

// PutWorkload creates a Deployment or StatefulSet. Its controller creates the pods.
func (w *World) PutWorkload(kind string, o metav1.ObjectMeta, replicas int, pods corev1.PodTemplateSpec) {
	m := &workload{kind: kind, owner: &metav1.PartialObjectMetadata{ObjectMeta: o}, replicas: replicas, template: pods}
	w.setMetadata(&m.owner.ObjectMeta, kind)
	if kind == state.Deployment {
		m.replicaSet = &metav1.PartialObjectMetadata{
			ObjectMeta: metav1.ObjectMeta{
				Namespace:       o.Namespace,
				Name:            o.Name + "-1",
				OwnerReferences: controlledBy(m.owner, kind),
			},
		}
		w.setMetadata(&m.replicaSet.ObjectMeta, state.ReplicaSet)
	}
	w.workloads = append(w.workloads, m)
	w.notifyWorkload(m)
	w.Reconcile()
}

func (w *World) notifyWorkload(m *workload) {
	w.cache.Owners(m.kind).OnAdd(m.owner, false)
	if m.replicaSet != nil {
		w.cache.Owners(state.ReplicaSet).OnAdd(m.replicaSet, false)
	}
}

// objects returns what the API server has of a workload.
func (m *workload) objects() []runtime.Object {
	if m.replicaSet != nil {
		return []runtime.Object{
			&appsv1.Deployment{ObjectMeta: m.owner.ObjectMeta}, &appsv1.ReplicaSet{ObjectMeta: m.replicaSet.ObjectMeta},
		}
	}
	return []runtime.Object{&appsv1.StatefulSet{ObjectMeta: m.owner.ObjectMeta}}
}

func controlledBy(o metav1.Object, kind string) []metav1.OwnerReference {
	return []metav1.OwnerReference{
		{
			APIVersion: appsv1.SchemeGroupVersion.String(),
			Kind:       kind,
			Name:       o.GetName(),
			UID:        o.GetUID(),
			Controller: new(true),
		},
	}
}

// createMissingPods creates the missing pods of a workload. A StatefulSet replaces a terminating pod when its name is
// free.
func (w *World) createMissingPods(m *workload) {
	creator, kind := m.controller()
	have, names := 0, map[string]bool{}
	for _, p := range values(w.podsOf[creator.GetUID()]) {
		if !terminated(p) {
			names[p.Name] = true
			if p.DeletionTimestamp == nil {
				have++
			}
		}
	}
	for k := 1; have < m.replicas && (k <= m.replicas || m.replicaSet != nil); k++ {
		name := fmt.Sprintf("%s-%d", creator.Name, k)
		if names[name] {
			continue
		}
		p := &corev1.Pod{ObjectMeta: *m.template.ObjectMeta.DeepCopy(), Spec: *m.template.Spec.DeepCopy()}
		p.Namespace, p.Name, p.OwnerReferences = creator.Namespace, name, controlledBy(creator, kind)
		if !w.createPod(p) {
			return
		}
		have++
	}
}
