package release

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// reservedGroups returns the groups of shared GPUs that reservation pods of KAI Scheduler hold.
func (r *Release) reservedGroups(ctx context.Context) (map[string]bool, error) {
	list := &corev1.PodList{}
	if err := r.Client.List(ctx, list, client.InNamespace(sharing.ReservationNamespace)); err != nil {
		return nil, fmt.Errorf("list the pods in namespace %s: %w", sharing.ReservationNamespace, err)
	}
	reserved := map[string]bool{}
	for k := range list.Items {
		if p := &list.Items[k]; p.DeletionTimestamp == nil {
			reserved[sharing.ReservedGroup(p)] = true
		}
	}
	return reserved, nil
}

// removeGPUGroupLabel removes the label for which KAI's binder would delete a pod. A pod on the GPU of a reservation
// pod keeps it, so that the binder keeps that GPU.
func removeGPUGroupLabel(reserved map[string]bool) undoFunc {
	return func(u *unstructured.Unstructured) ([]string, error) {
		labels := u.GetLabels()
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: labels, Annotations: u.GetAnnotations()}}
		if !sharing.EndedByKAI(pod, reserved) {
			return nil, nil
		}
		delete(labels, v1alpha1.GPUGroupLabel)
		u.SetLabels(labels)
		return []string{"label " + v1alpha1.GPUGroupLabel}, nil
	}
}
