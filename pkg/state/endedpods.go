package state

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state/memory"
)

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
	d := memory.DeletedPod{Namespace: deleted.Namespace, Started: started}
	if deleted.DeletionTimestamp != nil {
		d.Deleted = deleted.DeletionTimestamp.Add(
			-time.Duration(ptr.Deref(deleted.DeletionGracePeriodSeconds, 0)) * time.Second)
	}
	c.memory.DeletedPods = append(c.memory.DeletedPods, d)
}

// observeRejection records a pod if its kubelet has rejected it, which shows as a failed pod in which no container was ever created. A pod that is
// not in the cache is ignored, because it either failed before the manager started or has already been recorded.
func (h *history) observeRejection(cached *pod, now *corev1.Pod) {
	if cached != nil && cached.ours && now.Status.Phase == corev1.PodFailed &&
		now.Status.Reason != "" && now.Spec.NodeName != "" &&
		len(now.Status.ContainerStatuses)+len(now.Status.InitContainerStatuses) == 0 {
		h.memory.RejectedPods = append(h.memory.RejectedPods, snapshot.RejectedPod{
			Node:   now.Spec.NodeName,
			Class:  cached.class,
			Reason: now.Status.Reason,
		})
	}
}

// observeEnding records that the program of a finished pod has ended by itself. A pod that was deleted, or that its kubelet has stopped,
// also finishes, with whatever exit code its program chooses.
func (h *history) observeEnding(cached *pod, now *corev1.Pod) {
	wasStopped := now.DeletionTimestamp != nil || now.Status.Reason != ""
	switch {
	case cached == nil || cached.published == nil || wasStopped:
	case now.Status.Phase == corev1.PodSucceeded:
		h.memory.RecordEnding(string(now.UID), memory.Succeeded)
	default:
		h.memory.RecordEnding(string(now.UID), memory.Failed)
	}
}

// intentOf says whether an owner is going to replace the pods that it loses.
func (c *ownerCache) intentOf(uid string) memory.Intent {
	o, j := c.byUID[types.UID(uid)], c.jobs[types.UID(uid)]
	switch {
	case o == nil:
		return memory.UnknownOwner
	case o.deleted || o.end != nil:
		return memory.HasEnded
	case j == nil:
		return memory.MayReplace
	case ptr.Deref(j.Spec.Suspend, false):
		return memory.Suspends
	case j.Status.Active < podsAtOnce(j):
		return memory.WillReplace
	}
	return memory.MayReplace
}
