package controlplane

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// podCopier stands for the operators of the workloads in a snapshot. A snapshot does not have their pod templates, so a
// lost pod is replaced with a copy, and later stages are never created.
type podCopier struct {
	passive

	api      *APIServer
	operator *genericOperator // The operator handles the workloads that are created during the simulation.
}

// podLost replaces a lost pod with a copy. If the pod is a leader, its workers are copied too, because the old ones are deleted together
// with their owner.
func (c *podCopier) podLost(lost *corev1.Pod) {
	u := controllerOf[*unstructured.Unstructured](c.api, lost)
	if u == nil || c.operator.gangs[u.GetUID()] != nil || c.operator.kinds().End(u) != nil {
		return
	}
	p := c.copyPod(lost)
	c.api.Put(p)
	for _, old := range c.api.ownedPods(lost) {
		worker := c.copyPod(old)
		worker.OwnerReferences = []metav1.OwnerReference{leaderReference(p)}
		c.api.Put(worker)
	}
}

// copyPod returns a pending pod like p, with a new name.
func (c *podCopier) copyPod(p *corev1.Pod) *corev1.Pod {
	m := p.ObjectMeta.DeepCopy()
	delete(m.Annotations, v1alpha1.GPUGroupsAnnotation)
	out := &corev1.Pod{Spec: *p.Spec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
		Namespace:       m.Namespace,
		Name:            c.api.generateName(m.Name),
		Labels:          m.Labels,
		Annotations:     m.Annotations,
		OwnerReferences: m.OwnerReferences,
	}}
	out.Spec.NodeName = ""
	return out
}
