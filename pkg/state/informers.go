package state

import (
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
)

// Pods returns the event handler for pods.
func (c *Cache) Pods() cache.ResourceEventHandler {
	return handler(c.setPod, func(p *corev1.Pod) {
		c.change(func() {
			c.observeDeletion(p)
			c.forgetSuccess(p)
			c.removePod(p.UID)
		})
	})
}

// Nodes returns the event handler for nodes.
func (c *Cache) Nodes() cache.ResourceEventHandler {
	return handler(func(n *corev1.Node) {
		c.change(func() { c.setNode(n) })
	}, func(n *corev1.Node) {
		c.change(func() { c.removeNode(n) })
	})
}

// PodDisruptionBudgets returns the event handler for PodDisruptionBudgets. They decide which pods can be evicted, and
// which nodes drained.
func (c *Cache) PodDisruptionBudgets() cache.ResourceEventHandler {
	set := func(old, b *policyv1.PodDisruptionBudget) {
		c.change(func() {
			c.pods.drainRules.SetBudget(b)
			if old != nil && !equality.Semantic.DeepEqual(old.Spec.Selector, b.Spec.Selector) {
				c.updateEvictionGuards(old) // the pods that it no longer selects
			}
			c.updateEvictionGuards(b)
		})
	}
	remove := func(b *policyv1.PodDisruptionBudget) {
		c.change(func() {
			c.pods.drainRules.DropBudget(b)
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

// PersistentVolumeClaims returns the event handler for claims. The cache does not have them, but pods may fit when one
// has changed.
func (c *Cache) PersistentVolumeClaims() cache.ResourceEventHandler {
	decide := func(*corev1.PersistentVolumeClaim) { c.change(func() {}) }
	return handler(decide, decide)
}

// Queues returns the event handler for queues.
func (c *Cache) Queues() cache.ResourceEventHandler {
	return handler(func(q *queuev2.Queue) {
		c.change(func() { c.setQueue(q) })
	}, func(q *queuev2.Queue) {
		c.change(func() { c.removeQueue(q) })
	})
}

// RayClusters returns the event handler for RayClusters.
func (c *Cache) RayClusters() cache.ResourceEventHandler {
	return handler(func(rc *rayv1.RayCluster) {
		c.changeIf(func() bool { return c.setCluster(rc) })
	}, func(rc *rayv1.RayCluster) {
		c.change(func() { keepDeleted(c, c.ray.clusters, rc.DeepCopy(), func() { c.removeCluster(rc) }) })
	})
}

// RayJobs returns the event handler for RayJobs.
func (c *Cache) RayJobs() cache.ResourceEventHandler {
	return handler(func(j *rayv1.RayJob) {
		c.change(func() { c.setRayJob(j) })
	}, func(j *rayv1.RayJob) {
		c.change(func() { keepDeleted(c, c.ray.jobs, j.DeepCopy(), func() { c.removeRayJob(j) }) })
	})
}

// RayServices returns the event handler for RayServices.
func (c *Cache) RayServices() cache.ResourceEventHandler {
	return handler(func(s *rayv1.RayService) {
		c.change(func() {
			c.ray.services[s.UID] = s
			c.markWorkload(s.UID)
		})
	}, func(s *rayv1.RayService) {
		c.change(func() {
			delete(c.ray.services, s.UID)
			c.markWorkload(s.UID)
		})
	})
}

// Jobs returns the event handler for batch Jobs.
func (c *Cache) Jobs() cache.ResourceEventHandler {
	return handler(func(j *batchv1.Job) {
		c.change(func() { c.setJob(j) })
	}, func(j *batchv1.Job) {
		c.change(func() { keepDeleted(c, c.owners.jobs, j.DeepCopy(), func() { c.removeJob(j) }) })
	})
}

// PodGroups returns the event handler for PodGroups. Pods that arrive after this call wait for the PodGroup that they
// name. It must not be called if the API server does not serve PodGroups.
func (c *Cache) PodGroups() cache.ResourceEventHandler {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.podGroups.served = true
	return handler(func(g *schedulingv1beta1.PodGroup) {
		c.changeIf(func() bool { return c.setPodGroup(g) })
	}, func(g *schedulingv1beta1.PodGroup) {
		c.change(func() { c.removePodGroup(g) })
	})
}

// CapacityBuffers returns the event handler for CapacityBuffers.
func (c *Cache) CapacityBuffers() cache.ResourceEventHandler {
	return handler(func(o *unstructured.Unstructured) {
		c.changeIf(func() bool { return c.setBuffer(o) })
	}, func(o *unstructured.Unstructured) {
		c.change(func() { delete(c.buffers.byUID, o.GetUID()) })
	})
}

// PodTemplates returns the event handler for the PodTemplates of CapacityBuffers.
func (c *Cache) PodTemplates() cache.ResourceEventHandler {
	return handler(func(t *corev1.PodTemplate) {
		c.change(func() { c.buffers.templates[types.NamespacedName{Namespace: t.Namespace, Name: t.Name}] = t })
	}, func(t *corev1.PodTemplate) {
		c.change(func() { delete(c.buffers.templates, types.NamespacedName{Namespace: t.Namespace, Name: t.Name}) })
	})
}

// Owners returns the event handler for DaemonSets, Deployments, ReplicaSets or StatefulSets. Their metadata is enough.
func (c *Cache) Owners(kind string) cache.ResourceEventHandler {
	return handler(func(o metav1.Object) {
		owner := newOwner(appsv1.SchemeGroupVersion.WithKind(kind), o)
		c.changeIf(func() bool { return c.setOwner(owner) })
	}, func(o metav1.Object) {
		c.change(func() { c.deleteOwner(o.GetUID()) })
	})
}

// PriorityClasses returns the event handler for priority classes.
func (c *Cache) PriorityClasses() cache.ResourceEventHandler {
	return handler(func(class *schedulingv1.PriorityClass) {
		c.changeAll(func() { c.owners.priorityClasses[class.Name] = class })
	}, func(class *schedulingv1.PriorityClass) {
		c.changeAll(func() { delete(c.owners.priorityClasses, class.Name) })
	})
}

// CapacityRequests returns the event handler for CapacityRequests.
func (c *Cache) CapacityRequests() cache.ResourceEventHandler {
	return handler(c.AssumeRequest, func(r *v1alpha1.CapacityRequest) {
		c.change(func() { c.removeRequest(r) })
	})
}

// handler returns an event handler. When the watch was interrupted, a deletion arrives as a tombstone with the last
// known object, or as an update if another object has the same name by then.
func handler[T metav1.Object](set, remove func(T)) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) {
			if object, ok := o.(T); ok {
				set(object)
			}
		},
		UpdateFunc: func(old, o any) {
			object, ok := o.(T)
			if !ok {
				return
			}
			if before, ok := old.(T); ok {
				if isSameVersion(before, object) {
					return
				}
				if before.GetUID() != object.GetUID() {
					remove(before)
				}
			}
			set(object)
		},
		DeleteFunc: func(o any) {
			if tombstone, ok := o.(cache.DeletedFinalStateUnknown); ok {
				o = tombstone.Obj
			}
			if object, ok := o.(T); ok {
				remove(object)
			}
		},
	}
}

// isSameVersion reports whether an update brings nothing new, as after a resync.
func isSameVersion(old, o metav1.Object) bool {
	return old.GetResourceVersion() != "" &&
		old.GetResourceVersion() == o.GetResourceVersion() && old.GetUID() == o.GetUID()
}
