package simulate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// createOwner creates a PodGroup of KAI Scheduler, or a workload of a kind with roles. Its operator is assumed to
// create all pods at once, also those that start later, and to replace those that are deleted.
func (w *World) createOwner(u *unstructured.Unstructured) error {
	what := strings.ToLower(u.GetKind()) + "/" + u.GetName()
	layout, sets, err := w.cache.Kinds().PodSets(u)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", what, err)
	case layout == nil:
		return fmt.Errorf("%s cannot be simulated: its kind has no roles in workloadKinds of the configuration", what)
	case layout.Gangs*podsIn(sets) > ray.MaxPods:
		return fmt.Errorf("%s: a workload may have at most %d pods; got %d",
			what, ray.MaxPods, layout.Gangs*podsIn(sets))
	case w.ownerNamed(u.GetKind(), keyOf(u)) != nil:
		return fmt.Errorf("%s exists already; change metadata.name to simulate another one like it", keyOf(u))
	}
	m := metav1.ObjectMeta{Name: u.GetName()}
	w.setMetadata(&m, strings.ToLower(u.GetKind()))
	u = w.cache.Kinds().Trim(u)
	u.SetUID(m.UID)
	u.SetCreationTimestamp(m.CreationTimestamp)
	u.SetResourceVersion(m.ResourceVersion)
	w.owners[m.UID] = u
	w.notifyOwner(u)
	for gang := range layout.Gangs {
		w.createGangPods(u, layout, sets, gang)
	}
	return nil
}

func podsIn(sets []kinds.PodSet) (n int) {
	for _, s := range sets {
		n += s.Pods
	}
	return n
}

func (w *World) createGangPods(u *unstructured.Unstructured, layout *kinds.Layout, sets []kinds.PodSet, gang int) {
	controller := metav1.NewControllerRef(u, u.GroupVersionKind())
	for role, set := range sets {
		for k := range set.Pods {
			p := set.Pod(k)
			p.Name = fmt.Sprintf("%s-%s-%d", u.GetName(), set.Name, k)
			if layout.HasLeaders {
				p = set.Pod(k + role)
				p.Name = fmt.Sprintf("%s-%d-%d", u.GetName(), gang, k+role)
			}
			p.Namespace, p.OwnerReferences = u.GetNamespace(), []metav1.OwnerReference{*controller}
			if w.pods[keyOf(p)] != nil { // of another kind of workload with the same name
				p.Name += fmt.Sprintf("-%d", w.serial)
			}
			if !w.createPod(p) {
				return
			}
			if layout.HasLeaders && role == 0 {
				controller = metav1.NewControllerRef(p, corev1.SchemeGroupVersion.WithKind("Pod"))
			}
		}
	}
}

func (w *World) notifyOwner(u *unstructured.Unstructured) {
	w.cache.SetWatchState(u.GroupVersionKind().GroupKind(), state.Watched)
	w.cache.Objects().OnAdd(u, false)
}

func (w *World) sortedOwners() (all []*unstructured.Unstructured) {
	for _, uid := range slices.Sorted(maps.Keys(w.owners)) {
		all = append(all, w.owners[uid])
	}
	return all
}

func (w *World) ownerNamed(kind string, name types.NamespacedName) *unstructured.Unstructured {
	for _, u := range w.sortedOwners() {
		if u.GetKind() == kind && keyOf(u) == name {
			return u
		}
	}
	return nil
}

// restoreUnstructured adds an object of a snapshot whose kind has no Go type.
func (w *World) restoreUnstructured(u *unstructured.Unstructured) {
	switch {
	case u.GetKind() == v1alpha1.BufferKind:
		w.buffers[keyOf(u)] = u
	case isTopology(u):
		w.constant = append(w.constant, u)
	default:
		w.owners[u.GetUID()] = u
	}
}

// restoreOwner adds an owner of a snapshot file that was decoded into a Go type.
func (w *World) restoreOwner(o runtime.Object, m *metav1.ObjectMeta) {
	u := &unstructured.Unstructured{}
	u.SetGroupVersionKind(o.GetObjectKind().GroupVersionKind())
	u.SetNamespace(m.Namespace)
	u.SetName(m.Name)
	u.SetUID(m.UID)
	u.SetLabels(m.Labels)
	u.SetAnnotations(m.Annotations)
	u.SetOwnerReferences(m.OwnerReferences)
	w.owners[m.UID] = u
}

// removeOwner deletes what createOwner has created. Its pods go at once, because a successor needs their names.
func (w *World) removeOwner(u *unstructured.Unstructured) {
	delete(w.owners, u.GetUID())
	for _, p := range values(w.podsOf[u.GetUID()]) {
		for _, worker := range values(w.podsOf[p.UID]) {
			w.removePod(worker)
		}
		w.removePod(p)
	}
	w.cache.Objects().OnDelete(u)
}

// replaceOwnedPod creates a pod like one that an operator has lost. A new leader gets new workers.
func (w *World) replaceOwnedPod(lost *corev1.Pod) {
	like := func(p *corev1.Pod) *corev1.Pod {
		m := p.ObjectMeta.DeepCopy()
		delete(m.Annotations, v1alpha1.GPUGroupsAnnotation)
		out := &corev1.Pod{Spec: *p.Spec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
			Namespace:       m.Namespace,
			Name:            fmt.Sprintf("%s-%d", m.Name, w.serial+1),
			Labels:          m.Labels,
			Annotations:     m.Annotations,
			OwnerReferences: m.OwnerReferences,
		}}
		out.Spec.NodeName = ""
		return out
	}
	p := like(lost)
	w.PutPod(p)
	for _, old := range values(w.podsOf[lost.UID]) {
		worker := like(old)
		worker.OwnerReferences = []metav1.OwnerReference{
			*metav1.NewControllerRef(p, corev1.SchemeGroupVersion.WithKind("Pod")),
		}
		w.PutPod(worker)
	}
}

// withoutOtherKinds separates the objects of kinds that the configuration does not describe.
func withoutOtherKinds(config *v1alpha1.Config, objects []runtime.Object) (known []runtime.Object, others []string) {
	table := kinds.BuiltIn().With(config.WorkloadKinds)
	for _, o := range objects {
		if u, is := o.(*unstructured.Unstructured); is && !table.IsGang(u.GroupVersionKind().GroupKind()) {
			others = append(others, strings.ToLower(u.GetKind())+"/"+u.GetName())
			continue
		}
		known = append(known, o)
	}
	return known, others
}
