package controlplane

import (
	"cmp"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// RayAutoscaler stands in for Ray's autoscaler, to which KubeRay leaves the removal of surplus workers.
type RayAutoscaler struct {
	// RemovesOldest makes the oldest running workers go first, as under Ray Serve with one replica each. Otherwise, the youngest do.
	RemovesOldest bool

	isWaiting bool
	// missed has the RayClusters that were reconciled while it was waiting.
	missed []types.UID
}

// BeforeRayAutoscaler makes changes that are complete before Ray's autoscaler reacts to any of them. The real one looks at its cluster only
// every five seconds, so it hardly ever removes a pending worker between two steps of a plan.
func (c *Cluster) BeforeRayAutoscaler(change func()) {
	a := &c.RayAutoscaler
	a.isWaiting, a.missed = true, nil
	change()
	a.isWaiting = false
	for _, uid := range a.missed {
		if rc := store.ByUID[*rayv1.RayCluster](c.Objects, uid); rc != nil {
			c.kubeRay.reconcilePods(rc)
		}
	}
}

// choose sorts the pods of an autoscaling cluster so that terminating and pending ones come first, and returns a RayCluster for which
// KubeRay deletes the surplus in that order.
func (a *RayAutoscaler) choose(rc *rayv1.RayCluster, pods []*corev1.Pod) *rayv1.RayCluster {
	if !ptr.Deref(rc.Spec.EnableInTreeAutoscaling, false) {
		return rc
	}
	if a.isWaiting {
		a.missed = append(a.missed, rc.UID)
		return rc
	}
	bound := func(p *corev1.Pod) int {
		if p.DeletionTimestamp != nil {
			return -1
		}
		return min(1, len(p.Spec.NodeName))
	}
	slices.SortFunc(pods, func(p, q *corev1.Pod) int {
		byAge := cmp.Or(q.CreationTimestamp.Compare(p.CreationTimestamp.Time), cmp.Compare(len(q.Name), len(p.Name)), cmp.Compare(q.Name, p.Name))
		if a.RemovesOldest && p.Spec.NodeName != "" {
			byAge = -byAge
		}
		return cmp.Or(cmp.Compare(bound(p), bound(q)), byAge)
	})
	manual := *rc
	manual.Spec.EnableInTreeAutoscaling = nil
	return &manual
}
