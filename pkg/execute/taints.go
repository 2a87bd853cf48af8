package execute

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// SetDrainingTaint adds or removes the taint that keeps new pods off a node whose instance is about to be terminated.
func SetDrainingTaint(ctx context.Context, kube kubernetes.Interface, node string, draining bool) error {
	return setTaint(ctx, kube, node, corev1.Taint{
		Key:    v1alpha1.DrainingTaint,
		Effect: corev1.TaintEffectNoSchedule,
	}, draining)
}

// setTaint adds or removes a taint of capmgr. The patch replaces the whole list of taints and is guarded by the
// resource version, because other controllers write the list as well.
func setTaint(ctx context.Context, kube kubernetes.Interface, node string, taint corev1.Taint, present bool) error {
	const maxConflicts = 5
	nodes := kube.CoreV1().Nodes()
	for range maxConflicts {
		n, err := nodes.Get(ctx, node, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("get node %s: %w", node, err)
		}
		taints := slices.DeleteFunc(slices.Clone(n.Spec.Taints), func(t corev1.Taint) bool {
			return t.Key == taint.Key
		})
		if present {
			taints = append(taints, taint)
		}
		data, err := json.Marshal(map[string]any{
			"metadata": map[string]any{"resourceVersion": n.ResourceVersion},
			"spec":     map[string]any{"taints": taints},
		})
		if err != nil {
			return fmt.Errorf("encode taints of node %s: %w", node, err)
		}
		_, err = nodes.Patch(ctx, node, types.MergePatchType, data, metav1.PatchOptions{})
		if err == nil || apierrors.IsNotFound(err) {
			return nil
		}
		if !apierrors.IsConflict(err) {
			return fmt.Errorf("patch taints of node %s: %w", node, err)
		}
	}
	return fmt.Errorf("patch taints of node %s: %d conflicts in a row", node, maxConflicts)
}
