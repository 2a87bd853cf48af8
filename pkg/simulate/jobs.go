package simulate

import (
	"fmt"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// PutJob creates a Job. The Job controller creates its pods.
func (w *World) PutJob(j *batchv1.Job) {
	w.setMetadata(&j.ObjectMeta, "job")
	w.jobs[keyOf(j)] = j
	w.cache.Jobs().OnAdd(j, false)
	for range min(ptr.Deref(j.Spec.Parallelism, 1), ray.MaxPods) {
		if !w.createJobPod(j) {
			return
		}
	}
}

func (w *World) createJobPod(j *batchv1.Job) bool {
	p := &corev1.Pod{ObjectMeta: *j.Spec.Template.ObjectMeta.DeepCopy(), Spec: *j.Spec.Template.Spec.DeepCopy()}
	p.Namespace, p.Name = j.Namespace, fmt.Sprintf("%s-%d", j.Name, w.serial+1)
	p.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: batchv1.SchemeGroupVersion.String(), Kind: "Job", Name: j.Name, UID: j.UID, Controller: new(true)},
	}
	return w.createPod(p)
}

// replacePod creates another pod if a Job has lost one, or an owner that is only known from a snapshot. The Job
// controller does not wait until the deleted pod is gone, unless spec.podReplacementPolicy says so.
func (w *World) replacePod(lost *corev1.Pod) {
	owner := metav1.GetControllerOf(lost)
	if owner != nil && w.owners[owner.UID] != nil {
		if w.cache.Kinds().End(w.owners[owner.UID]) == nil {
			w.replaceOwnedPod(lost)
		}
		return
	}
	if owner == nil || owner.Kind != "Job" {
		w.replaceAppPod(lost)
		return
	}
	if j := w.jobs[types.NamespacedName{Namespace: lost.Namespace, Name: owner.Name}]; j != nil && j.UID == owner.UID {
		w.createJobPod(j)
	}
}

// CompleteJob lets all pods of a Job succeed. The TTL controller deletes the Job at once, as with
// ttlSecondsAfterFinished 0.
func (w *World) CompleteJob(namespace, name string) error {
	key := types.NamespacedName{Namespace: namespace, Name: name}
	j := w.jobs[key]
	if j == nil {
		return fmt.Errorf("complete job %s: not found", key)
	}
	delete(w.jobs, key)
	w.deleted[j.UID] = w.Now
	for _, p := range values(w.podsOf[j.UID]) {
		done := p.DeepCopy()
		done.Status.Phase = corev1.PodSucceeded
		w.PutPod(done)
		w.removePod(done)
	}
	w.cache.Jobs().OnDelete(j)
	return nil
}

// boundPods returns how many pods of a Job have a node and are not being deleted.
func (w *World) boundPods(namespace, name string) (n int) {
	if j := w.jobs[types.NamespacedName{Namespace: namespace, Name: name}]; j != nil {
		for _, p := range w.podsOf[j.UID] {
			if p.Spec.NodeName != "" && p.DeletionTimestamp == nil {
				n++
			}
		}
	}
	return n
}
