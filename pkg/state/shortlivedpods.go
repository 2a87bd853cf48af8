package state

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

const (
	shortLife         = 10 * time.Second
	shortLivedKeptFor = time.Minute
)

// shortLivedPods tracks the pods that users deleted soon after capmgr had bound them.
type shortLivedPods struct {
	pending     []deletedPod           // pending holds the deletions since the last snapshot.
	byNamespace map[string][]time.Time // byNamespace holds the times of the deletions, oldest first.
}

func newShortLivedPods() shortLivedPods {
	return shortLivedPods{byNamespace: map[string][]time.Time{}}
}

type deletedPod struct {
	namespace string
	started   time.Time // This is zero if the pod has only just been bound.
	deleted   time.Time // This is when the deletion was requested. It is zero if that was just now.
}

// observeDeletion records the deletion of a pod that had not finished. Pods that capmgr removed itself do not count.
func (c *Cache) observeDeletion(deleted *corev1.Pod) {
	p := c.podCache.byUID[deleted.UID]
	if p == nil || !p.ours || c.assumptions.byPod[deleted.UID].removal != notRemoved {
		return
	}
	started := startedAt(p.object)
	if started.IsZero() && c.assumptions.byPod[deleted.UID].node == "" {
		return // The pod was never bound.
	}
	d := deletedPod{namespace: deleted.Namespace, started: started}
	if deleted.DeletionTimestamp != nil {
		d.deleted = deleted.DeletionTimestamp.Add(
			-time.Duration(ptr.Deref(deleted.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	c.history.shortLived.pending = append(c.history.shortLived.pending, d)
}

// addTo adds the new deletions, and forgets old ones.
func (h *shortLivedPods) addTo(snap *snapshot.Snapshot) {
	for _, p := range h.pending {
		if p.deleted.IsZero() {
			p.deleted = snap.Now
		}
		if p.started.IsZero() || p.deleted.Sub(p.started) < shortLife {
			h.byNamespace[p.namespace] = append(h.byNamespace[p.namespace], snap.Now)
		}
	}
	h.pending = nil
	for namespace, deleted := range h.byNamespace {
		first, _ := slices.BinarySearchFunc(deleted, snap.Now.Add(-shortLivedKeptFor), time.Time.Compare)
		h.byNamespace[namespace] = deleted[first:]
		if first == len(deleted) {
			delete(h.byNamespace, namespace)
		}
	}
	snap.ShortLivedPods = maps.Clone(h.byNamespace)
}
