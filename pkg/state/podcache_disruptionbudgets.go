package state

import (
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/pkg/fit"
)

// PodDisruptionBudgets returns the event handler for PodDisruptionBudgets. They decide which pods can be evicted, and which nodes can be
// drained.
func (c *podCache) PodDisruptionBudgets() cache.ResourceEventHandler {
	set := func(old, b *policyv1.PodDisruptionBudget) {
		c.change(func() {
			c.drainRules.SetBudget(b)
			if old != nil && !equality.Semantic.DeepEqual(old.Spec.Selector, b.Spec.Selector) {
				c.updateEvictionGuards(old) // The budget may no longer select these pods.
			}
			c.updateEvictionGuards(b)
		})
	}
	remove := func(b *policyv1.PodDisruptionBudget) {
		c.change(func() {
			c.drainRules.DropBudget(b)
			c.updateEvictionGuards(b)
		})
	}
	handlers := handler(func(b *policyv1.PodDisruptionBudget) { set(nil, b) }, remove)
	handlers.UpdateFunc = func(old, o any) {
		before, _ := old.(*policyv1.PodDisruptionBudget)
		if b, ok := o.(*policyv1.PodDisruptionBudget); ok && (before == nil || !isSameVersion(before, b)) {
			set(before, b)
		}
	}
	return handlers
}

// updateEvictionGuards updates the pods that a PodDisruptionBudget selects.
func (c *podCache) updateEvictionGuards(b *policyv1.PodDisruptionBudget) {
	selector := fit.Selected(b)
	for _, p := range c.byNamespace[b.Namespace] {
		if !selector.Matches(labels.Set(p.object.Labels)) {
			continue
		}
		blocks, guard := c.drainRules.BlocksDrain(withoutOwnProtection(p.object)), c.drainRules.EvictionGuard(p.object)
		if blocks != p.blocksDrain || guard != p.evictionGuard {
			p.blocksDrain, p.evictionGuard = blocks, guard
			c.markPod(p)
		}
	}
}
