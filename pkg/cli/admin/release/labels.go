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

// reservedGroups returns the GPU groups that are held by KAI Scheduler's reservation pods.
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

// removeGPUGroupLabel removes the GPU group label from a pod that KAI's binder would otherwise delete. A pod whose GPU is held
// by a reservation pod keeps the label, so that the binder keeps that GPU reserved.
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
