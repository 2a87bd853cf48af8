package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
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

// AddGPUToleration does to a new pod what the admission plugin ExtendedResourceToleration does.
func AddGPUToleration(p *corev1.Pod) { p.Spec.Tolerations = withGPUToleration(p).Spec.Tolerations }

// LacksGPUToleration reports whether an existing pod proves that its cluster does not add the toleration.
func LacksGPUToleration(p *corev1.Pod) bool {
	requestsGPUs := func(c corev1.Container) bool {
		_, found := c.Resources.Requests[v1alpha1.GPUResource]
		return found
	}
	toleratesAll := func(t corev1.Toleration) bool { return t.Key == "" }
	return slices.ContainsFunc(p.Spec.Containers, requestsGPUs) && !slices.ContainsFunc(p.Spec.Tolerations, toleratesAll) && withGPUToleration(p) != p
}

// keepLackOfToleration stops assuming the toleration for a worker group whose pending pods have lacked it. capmgr removes workers that fit no
// node, and without them it would assume the toleration again, and ask for new ones for ever.
func (b *gangBuilder) keepLackOfToleration(g *snapshot.Gang) {
	rc := b.ray.clusters[types.UID(g.Ray.Cluster.UID)]
	if rc == nil {
		return
	}
	before := b.last.gang(string(g.ID))
	for k := range g.Groups {
		grp := &g.Groups[k]
		if grp.Workers == nil || grp.Min > 0 || slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Group == grp.Name }) {
			continue
		}
		hasLacked := before != nil && slices.ContainsFunc(before.Members, func(p *snapshot.Pod) bool {
			return p.Group == grp.Name && p.Node == "" && LacksGPUToleration(p.Object)
		})
		if b.history.memory.LacksToleration(g.ID, hasLacked) {
			grp.Template = b.convert.plannedPod(ray.WorkerTemplate(rc, grp.Workers.Index), grp.Name)
			grp.Template.Gang = g.ID
		}
	}
}
