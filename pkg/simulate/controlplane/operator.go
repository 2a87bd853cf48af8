package controlplane

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// genericOperator stands for the operators of all kinds without a Go type, such as PyTorchJob and JobSet. It creates all
// pods of a workload at once, including those that a real operator would start later, and replaces lost pods until the
// workload has ended.
type genericOperator struct {
	passive

	api   *APIServer
	kinds func() kinds.Table
}

// create stores a workload as capmgr's informers would trim it, and creates its pods. A PodGroup of KAI Scheduler counts
// as a workload without pods.
func (c *genericOperator) create(u *unstructured.Unstructured) error {
	what := strings.ToLower(u.GetKind()) + "/" + u.GetName()
	layout, sets, err := c.kinds().PodSets(u)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", what, err)
	case layout == nil:
		return fmt.Errorf("%s cannot be simulated: its kind has no roles in workloadKinds of the configuration", what)
	case layout.Gangs*countPods(sets) > ray.MaxPods:
		return fmt.Errorf("%s: a workload may have at most %d pods; got %d", what, ray.MaxPods, layout.Gangs*countPods(sets))
	}
	u = c.kinds().Trim(u)
	c.api.Put(u)
	for gang := range layout.Gangs {
		c.createGang(u, layout, sets, gang)
	}
	return nil
}

func countPods(sets []kinds.PodSet) (n int) {
	for _, s := range sets {
		n += s.Pods
	}
	return n
}

// createGang creates the pods of one gang. If the kind has leaders, the leader pod owns the other pods of its gang.
func (c *genericOperator) createGang(u *unstructured.Unstructured, layout *kinds.Layout, sets []kinds.PodSet, gang int) {
	owner := *metav1.NewControllerRef(u, u.GroupVersionKind())
	for role, set := range sets {
		for k := range set.Pods {
			p := set.Pod(k)
			p.Name = fmt.Sprintf("%s-%s-%d", u.GetName(), set.Name, k)
			if layout.HasLeaders {
				p = set.Pod(k + role)
				p.Name = fmt.Sprintf("%s-%d-%d", u.GetName(), gang, k+role)
			}
			p.Namespace, p.OwnerReferences = u.GetNamespace(), []metav1.OwnerReference{owner}
			if c.api.Objects.Find(p) != nil { // A workload of another kind has the same name.
				p.Name += fmt.Sprintf("-%d", c.api.Objects.Version())
			}
			if !c.api.createPod(p) {
				return
			}
			if layout.HasLeaders && role == 0 {
				owner = leaderReference(p)
			}
		}
	}
}

// podLost replaces a pod with a copy. A new leader also gets new workers, because the old ones go with their owner.
func (c *genericOperator) podLost(lost *corev1.Pod) {
	if u := controllerOf[*unstructured.Unstructured](c.api, lost); u == nil || c.kinds().End(u) != nil {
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
func (c *genericOperator) copyPod(p *corev1.Pod) *corev1.Pod {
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

// deleted removes the pods of a workload without a grace period, because a successor needs their names.
func (c *genericOperator) deleted(o store.Object) {
	if _, is := o.(*unstructured.Unstructured); !is {
		return
	}
	for _, p := range c.api.ownedPods(o) {
		for _, worker := range c.api.ownedPods(p) {
			c.api.Delete(worker)
		}
		c.api.Delete(p)
	}
}

func leaderReference(leader *corev1.Pod) metav1.OwnerReference {
	return *metav1.NewControllerRef(leader, corev1.SchemeGroupVersion.WithKind("Pod"))
}
