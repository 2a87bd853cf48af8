package state

import (
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// raySettings returns what holds for some of KubeRay's objects, the top one first, and the owners above them. They are
// incomplete while an owner is not in the cache yet, as in lineageOf.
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

// markRayObjects marks the RayJobs and RayClusters as changed that an owner in a namespace may control; "": all.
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
