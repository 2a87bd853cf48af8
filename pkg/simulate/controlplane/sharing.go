package controlplane

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// admitSharing prepares a new pod that shares GPUs, as capmgr's webhook does.
func admitSharing(p *corev1.Pod) {
	if sharing.IsRequested(p.Annotations) {
		metav1.SetMetaDataAnnotation(&p.ObjectMeta, v1alpha1.VisibleGPUsAnnotation, "")
		p.Spec.Tolerations = append(slices.Clip(p.Spec.Tolerations), corev1.Toleration{
			Key:      v1alpha1.GPUResource,
			Operator: corev1.TolerationOpExists,
		})
	}
}

// holderCollector deletes the holders of GPUs that are no longer shared. capmgr's executor does that outside of any
// plan.
type holderCollector struct {
	passive

	api    *APIServer
	unused func() []*corev1.Pod
}

func (h *holderCollector) resync() {
	for _, holder := range h.unused() {
		h.api.deletePod(store.Get[*corev1.Pod](h.api.Objects, holder.Namespace, holder.Name), h.api.Now)
	}
}
