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
			c.history.nodeHistory.forget(n.Name)
		})
	})
}

// PersistentVolumeClaims returns the event handler for claims. The cache does not have them, but pods may fit when one
// has changed.
func (c *Cache) PersistentVolumeClaims() cache.ResourceEventHandler {
	decide := func(*corev1.PersistentVolumeClaim) { c.change(func() {}) }
	return handler(decide, decide)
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

// isNewer reports whether one resource version is newer than another. The API server documents them as increasing
// integers.
func isNewer(version, than string) bool {
	a, errA := strconv.ParseUint(version, 10, 64)
	b, errB := strconv.ParseUint(than, 10, 64)
	return errA == nil && errB == nil && a > b
}

// isKnown reports whether an object brings nothing new: the cache has the same or a newer version of it. An informer
// delivers capmgr's own writes some time after the cache has them.
func isKnown(cached, delivered string) bool {
	return cached != "" && cached == delivered || isNewer(cached, delivered)
}
