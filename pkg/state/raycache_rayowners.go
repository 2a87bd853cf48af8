package state

import (
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// raySettings returns the settings that apply to a chain of KubeRay objects, including the settings of the owners above them. objects
// begins with the topmost one. As in lineageOf, complete is false while an owner is not in the cache yet.
func (c *rayCache) raySettings(objects []metav1.Object, spec *rayv1.RayClusterSpec) (s ray.Settings, complete bool) {
	controller, templates := linkOf(objects[0]), ray.Templates(spec)
	c.owners.need(controller.kind)
	c.ownerKinds[controller.kind] = true
	owners, complete := c.owners.lineageOf(objects[0])
	for _, o := range owners {
		c.ownerKinds[o.controller.kind] = true
		meta := &metav1.ObjectMeta{Labels: o.labels, Annotations: o.annotations}
		if c.isWrapper(o) {
			templates = append(templates, meta)
		} else {
			objects = slices.Concat([]metav1.Object{meta}, objects)
		}
	}
	return ray.SettingsOf(objects, templates), complete
}

// markRayObjects marks all RayJobs and RayClusters in a namespace as changed, because an owner there may control any of them. An empty
// namespace means all namespaces.
func (c *rayCache) markRayObjects(namespace string) {
	for _, j := range c.jobs {
		if namespace == "" || j.Namespace == namespace {
			c.markRayJob(j)
		}
	}
	for uid, rc := range c.clusters {
		if namespace == "" || rc.Namespace == namespace {
			c.markWorkload(uid)
		}
	}
}
