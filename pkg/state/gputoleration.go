package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
)

// withGPUToleration returns a pod that does not exist yet with the toleration that EKS and GKE are going to add if it requests GPUs. Their
// admission plugin ExtendedResourceToleration does this, so many templates leave the toleration out.
func withGPUToleration(p *corev1.Pod) *corev1.Pod {
	hasOwn := slices.ContainsFunc(p.Spec.Tolerations, func(t corev1.Toleration) bool {
		return t.Key == v1alpha1.GPUResource && t.Operator == corev1.TolerationOpExists &&
			(t.Effect == "" || t.Effect == corev1.TaintEffectNoSchedule)
	})
	if hasOwn || fit.Requests(p).MilliGPU == 0 {
		return p
	}
	p = new(*p)
	p.Spec.Tolerations = append(slices.Clip(p.Spec.Tolerations), corev1.Toleration{
		Key: v1alpha1.GPUResource, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule,
	})
	return p
}
