package simulate

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/fit"
)

// PutBudget creates or replaces a PodDisruptionBudget. The test sets its status, because no disruption controller runs.
func (w *World) PutBudget(b *policyv1.PodDisruptionBudget) {
	key := keyOf(b)
	old := w.budgets[key]
	w.setMetadata(&b.ObjectMeta, "budget")
	w.budgets[key] = b
	if old == nil {
		w.cache.PodDisruptionBudgets().OnAdd(b, false)
	} else {
		w.cache.PodDisruptionBudgets().OnUpdate(old, b)
	}
}

// AllowEvictions sets how many evictions a PodDisruptionBudget allows.
func (w *World) AllowEvictions(namespace, name string, n int32) error {
	b := w.budgets[types.NamespacedName{Namespace: namespace, Name: name}]
	if b == nil {
		return fmt.Errorf("allow evictions: no PodDisruptionBudget %s/%s", namespace, name)
	}
	b = b.DeepCopy()
	b.Status.DisruptionsAllowed = n
	w.PutBudget(b)
	return nil
}

// blockingBudget returns the name of the PodDisruptionBudget that prevents the eviction of a pod, or "". Otherwise it
// counts the eviction.
func (w *World) blockingBudget(p *corev1.Pod) string {
	for _, key := range sortedNames(w.budgets) {
		b := w.budgets[key]
		if b.Namespace != p.Namespace || !fit.Selected(b).Matches(labels.Set(p.Labels)) {
			continue
		}
		if b.Status.DisruptionsAllowed < 1 {
			return b.Name
		}
		_ = w.AllowEvictions(b.Namespace, b.Name, b.Status.DisruptionsAllowed-1) // the budget exists
	}
	return ""
}
