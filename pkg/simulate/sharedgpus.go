package simulate

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// admitSharing prepares a new pod that shares GPUs as the webhook does.
func (w *World) admitSharing(p *corev1.Pod) {
	if !w.WebhookStopped && sharing.IsRequested(p.Annotations) {
		metav1.SetMetaDataAnnotation(&p.ObjectMeta, v1alpha1.VisibleGPUsAnnotation, "")
		p.Spec.Tolerations = append(slices.Clip(p.Spec.Tolerations), corev1.Toleration{
			Key:      v1alpha1.GPUResource,
			Operator: corev1.TolerationOpExists,
		})
	}
}

// shareGPUs gives a pod its shared GPUs, and creates their holders, as the executor does.
func (w *World) shareGPUs(a plan.Assignment, p *corev1.Pod) {
	if len(a.GPUGroups) == 0 {
		return
	}
	metav1.SetMetaDataAnnotation(&p.ObjectMeta, v1alpha1.GPUGroupsAnnotation, strings.Join(a.GPUGroups, ","))
	for _, group := range a.GPUGroups {
		holder := sharing.HolderConfig{Namespace: w.Config.LeaderElection.Namespace}.Holder(group, a.Node)
		if w.pods[keyOf(holder)] == nil {
			w.PutPod(holder)
		}
	}
}

// deleteUnusedHolders deletes the holders of GPUs that are no longer shared, as the executor does.
func (w *World) deleteUnusedHolders() {
	for _, holder := range w.cache.UnusedGPUHolders() {
		w.deletePod(w.pods[keyOf(holder)], w.Now)
	}
}
