package controlplane

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
)

// kubelets remove deleted pods at the end of their grace period.
type kubelets struct {
	passive

	api     *APIServer
	hanging map[types.UID]bool
}

// HangPod keeps the kubelet from stopping a pod, as if one of its processes were stuck waiting for a disk or a driver.
func (c *Cluster) HangPod(namespace, name string) error {
	p, err := Lookup[*corev1.Pod](c.APIServer, namespace, name)
	if err == nil {
		c.kubelets.hanging[p.UID] = true
	}
	return err
}

func (k *kubelets) deleted(o store.Object) { delete(k.hanging, o.GetUID()) }

func (k *kubelets) nextDue() (next time.Time) {
	for p := range store.Terminating[*corev1.Pod](k.api.Objects) {
		if k.canStop(p) {
			next = timeline.Earliest(next, p.DeletionTimestamp.Time)
		}
	}
	return next
}

func (k *kubelets) runDue() {
	var stopped []*corev1.Pod
	for p := range store.Terminating[*corev1.Pod](k.api.Objects) {
		if k.canStop(p) && !k.api.Now.Before(p.DeletionTimestamp.Time) {
			stopped = append(stopped, p)
		}
	}
	slices.SortFunc(stopped, func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	for _, p := range stopped {
		k.api.Delete(p)
	}
}

func (k *kubelets) canStop(p *corev1.Pod) bool {
	n := store.Get[*corev1.Node](k.api.Objects, "", p.Spec.NodeName)
	return !k.hanging[p.UID] && !k.api.IsDead(p.Spec.NodeName) && (n == nil || unreachableTaint(n) == nil)
}
