package controlplane

import (
	"fmt"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

// Complete finishes a workload of any kind successfully, and removes its pods. The kind is not case-sensitive.
//
// A RayJob remains, with its final status. Other workloads are deleted, as their users or a TTL would do. Ray's pods do not exit on their
// own, so they take their full grace period.
func (c *Cluster) Complete(kind, namespace, name string) error {
	all := c.Objects.Objects()
	k := slices.IndexFunc(all, func(o store.Object) bool {
		return o.GetName() == name && o.GetNamespace() == namespace && strings.EqualFold(store.Kind(o), kind)
	})
	if k < 0 {
		return fmt.Errorf("%s %s/%s: not found", kind, namespace, name)
	}
	defer c.Reconcile()
	switch o := all[k].(type) {
	case *corev1.Pod:
		c.Delete(c.CompletePod(o))
	case *batchv1.Job:
		return c.CompleteJob(namespace, name)
	case *rayv1.RayJob:
		if err := c.EndRayJob(namespace, name, false); err != nil {
			return err
		}
		for _, rc := range store.Owned[*rayv1.RayCluster](c.Objects, o.UID) {
			c.Delete(rc)
		}
	case *schedulingv1beta1.PodGroup:
		for _, p := range store.List[*corev1.Pod](c.Objects) {
			if g := p.Spec.SchedulingGroup; g != nil && p.Namespace == namespace && ptr.Deref(g.PodGroupName, "") == name {
				c.Delete(c.CompletePod(p))
			}
		}
		c.Delete(o)
	default:
		c.Delete(o)
	}
	return nil
}
