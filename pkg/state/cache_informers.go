package state

import (
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
)

// Pods returns the event handler for pods.
func (c *Cache) Pods() cache.ResourceEventHandler {
	return handler(c.setPod, func(p *corev1.Pod) {
		c.change(func() {
			c.observeDeletion(p)
			c.podGroupCache.forgetSuccess(p)
			c.removePod(p.UID)
		})
	})
}

// Nodes returns the event handler for nodes.
func (c *Cache) Nodes() cache.ResourceEventHandler {
	return handler(func(n *corev1.Node) {
		c.change(func() { c.nodeCache.set(n) })
	}, func(n *corev1.Node) {
		c.change(func() {
			c.nodeCache.remove(n)
			c.assumptions.forgetNode(n.Name)
			c.memory.ForgetNode(n.Name)
		})
	})
}

// PersistentVolumeClaims returns the event handler for PersistentVolumeClaims. The cache does not store them. It only asks for a scheduling
// cycle, because a pending pod may fit after its claim has changed.
func (c *Cache) PersistentVolumeClaims() cache.ResourceEventHandler {
	decide := func(*corev1.PersistentVolumeClaim) { c.change(func() {}) }
	return handler(decide, decide)
}

// handler builds an event handler from two functions. It also detects deletions that happened while the watch was interrupted. Such a
// deletion arrives as a tombstone with the last known object, or as an update if a new object has taken the same name.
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

// isNewer reports whether one resource version is newer than another. The API server documents them as increasing
// integers.
func isNewer(version, than string) bool {
	a, errA := strconv.ParseUint(version, 10, 64)
	b, errB := strconv.ParseUint(than, 10, 64)
	return errA == nil && errB == nil && a > b
}

// isKnown reports whether the cache already has the delivered version of an object, or a newer one. That is common, because the cache
// learns about capmgr's own writes before an informer delivers them.
func isKnown(cached, delivered string) bool {
	return cached != "" && cached == delivered || isNewer(cached, delivered)
}
