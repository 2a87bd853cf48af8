package state

import (
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// bufferCache holds the CapacityBuffers for capmgr, and the PodTemplates that they may refer to.
type bufferCache struct {
	*tracker

	byUID     map[types.UID]*capacityBuffer
	templates map[types.NamespacedName]*corev1.PodTemplate
}

func newBufferCache(t *tracker) *bufferCache {
	return &bufferCache{
		tracker:   t,
		byUID:     map[types.UID]*capacityBuffer{},
		templates: map[types.NamespacedName]*corev1.PodTemplate{},
	}
}

// capacityBuffer is the part of a CapacityBuffer that capmgr reads.
type capacityBuffer struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		ProvisioningStrategy string `json:"provisioningStrategy"`
		PodTemplateRef       *struct {
			Name string `json:"name"`
		} `json:"podTemplateRef"`
		ScalableRef *struct {
			APIGroup string `json:"apiGroup"`
			Kind     string `json:"kind"`
			Name     string `json:"name"`
		} `json:"scalableRef"`
		Replicas   *int32              `json:"replicas"`
		Percentage *int32              `json:"percentage"`
		Limits     corev1.ResourceList `json:"limits"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition `json:"conditions"`
	} `json:"status"`
}

// setBuffer adds or replaces a CapacityBuffer. Buffers with another provisioning strategy belong to other autoscalers and are ignored. It
// returns false if nothing relevant has changed, for example only the status.
func (c *bufferCache) setBuffer(u *unstructured.Unstructured) bool {
	o, old := &capacityBuffer{}, c.byUID[u.GetUID()]
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(ray.WithBoundQuantities(u.Object), o)
	if err != nil || o.Spec.ProvisioningStrategy != v1alpha1.BufferStrategy {
		delete(c.byUID, u.GetUID())
		return old != nil
	}
	c.byUID[o.UID] = o
	return old == nil || old.Generation != o.Generation || !maps.Equal(old.Labels, o.Labels) ||
		old.spareFactor() != o.spareFactor()
}

// BufferConditions returns the conditions of a CapacityBuffer.
func (c *bufferCache) BufferConditions(uid types.UID) []metav1.Condition {
	c.mu.Lock()
	defer c.mu.Unlock()
	if o := c.byUID[uid]; o != nil {
		return o.Status.Conditions
	}
	return nil
}

func (o *capacityBuffer) spareFactor() string { return o.Annotations[v1alpha1.SpareFactorAnnotation] }

// CapacityBuffers returns the event handler for CapacityBuffers.
func (c *bufferCache) CapacityBuffers() cache.ResourceEventHandler {
	return handler(func(o *unstructured.Unstructured) {
		c.changeIf(func() bool { return c.setBuffer(o) })
	}, func(o *unstructured.Unstructured) {
		c.change(func() { delete(c.byUID, o.GetUID()) })
	})
}

// PodTemplates returns the event handler for the PodTemplates of CapacityBuffers.
func (c *bufferCache) PodTemplates() cache.ResourceEventHandler {
	return handler(func(t *corev1.PodTemplate) {
		c.change(func() { c.templates[types.NamespacedName{Namespace: t.Namespace, Name: t.Name}] = t })
	}, func(t *corev1.PodTemplate) {
		c.change(func() { delete(c.templates, types.NamespacedName{Namespace: t.Namespace, Name: t.Name}) })
	})
}

// followsDemand reports whether any CapacityBuffer grows with the demand.
func (c *bufferCache) followsDemand() bool {
	for _, o := range c.byUID {
		if o.spareFactor() != "" {
			return true
		}
	}
	return false
}
