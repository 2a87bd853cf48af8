package state

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

const (
	shortLife         = 10 * time.Second
	shortLivedKeptFor = time.Minute
)

// shortLivedPods has the pods that users deleted soon after capmgr had bound them.
type shortLivedPods struct {
	pending     []deletedPod           // since the last snapshot
	byNamespace map[string][]time.Time // when they were deleted, oldest first
}

func newShortLivedPods() shortLivedPods {
	return shortLivedPods{byNamespace: map[string][]time.Time{}}
}

type deletedPod struct {
	namespace string
	started   time.Time // zero: just now
	deleted   time.Time // when the deletion was requested, before the grace period; zero: just now
}

// observeDeletion counts a pod that was deleted although it had not finished. One that capmgr removed does not count.
func (c *Cache) observeDeletion(deleted *corev1.Pod) {
	p := c.pods.byUID[deleted.UID]
	if p == nil || !p.ours || c.pods.removals[deleted.UID] != notRemoved {
		return
	}
	started := startedAt(p.object)
	if started.IsZero() && c.pods.assumedNodes[deleted.UID] == "" {
		return // it was never bound
	}
	d := deletedPod{namespace: deleted.Namespace, started: started}
	if deleted.DeletionTimestamp != nil {
		d.deleted = deleted.DeletionTimestamp.Add(
			-time.Duration(ptr.Deref(deleted.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	c.shortLived.pending = append(c.shortLived.pending, d)
}

// addShortLivedPods adds the new deletions, and forgets old ones.
func (b *builder) addShortLivedPods() {
	history := &b.cache.shortLived
	for _, p := range history.pending {
		if p.deleted.IsZero() {
			p.deleted = b.snapshot.Now
		}
		if p.started.IsZero() || p.deleted.Sub(p.started) < shortLife {
			history.byNamespace[p.namespace] = append(history.byNamespace[p.namespace], b.snapshot.Now)
		}
	}
	history.pending = nil
	for namespace, deleted := range history.byNamespace {
		first, _ := slices.BinarySearchFunc(deleted, b.snapshot.Now.Add(-shortLivedKeptFor), time.Time.Compare)
		history.byNamespace[namespace] = deleted[first:]
		if first == len(deleted) {
			delete(history.byNamespace, namespace)
		}
	}
	b.snapshot.ShortLivedPods = maps.Clone(history.byNamespace)
}
