package controlplane

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// claimController creates the ResourceClaims of pods from their templates, and deletes them when the pods have ended.
type claimController struct {
	passive

	api *APIServer
}

// written creates the claims of pods that were created before their template.
func (c *claimController) written(o store.Object) {
	if _, is := o.(*resourcev1.ResourceClaimTemplate); is {
		for _, p := range store.List[*corev1.Pod](c.api.Objects) {
			c.podWritten(p)
		}
	}
}

func (c *claimController) podWritten(p *corev1.Pod) {
	if Terminated(p) {
		c.deleted(p)
		return
	}
	for _, ref := range p.Spec.ResourceClaims {
		created := func(s corev1.PodResourceClaimStatus) bool { return s.Name == ref.Name }
		if ref.ResourceClaimTemplateName == nil || slices.ContainsFunc(p.Status.ResourceClaimStatuses, created) {
			continue
		}
		template := store.Get[*resourcev1.ResourceClaimTemplate](c.api.Objects, p.Namespace, *ref.ResourceClaimTemplateName)
		if template == nil || c.api.Objects.Find(p) != store.Object(p) { // Another controller may have deleted the pod.
			continue
		}
		name := c.api.generateName(p.Name + "-" + ref.Name)
		c.api.Put(&resourcev1.ResourceClaim{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: p.Namespace, Name: name, OwnerReferences: controlledBy(p, corev1.SchemeGroupVersion),
			},
			Spec: template.Spec.Spec,
		})
		p = p.DeepCopy()
		p.Status.ResourceClaimStatuses = append(p.Status.ResourceClaimStatuses,
			corev1.PodResourceClaimStatus{Name: ref.Name, ResourceClaimName: &name})
		c.api.Put(p) // This calls podWritten again, for the next claim.
		return
	}
}

func (c *claimController) deleted(o store.Object) {
	if p, is := o.(*corev1.Pod); is && len(p.Spec.ResourceClaims) > 0 {
		for _, claim := range store.Owned[*resourcev1.ResourceClaim](c.api.Objects, p.UID) {
			c.api.Delete(claim)
		}
	}
}
