package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// kaiSchedulerName is among capmgr's scheduler names if it has taken the place of KAI Scheduler.
const kaiSchedulerName = "kai-scheduler"

// reservedGroup returns the GPU group of a reservation pod that KAI Scheduler has left behind. capmgr treats such a pod like one of its own
// holders, because nothing else would ever delete it. If KAI Scheduler still runs alongside capmgr, the pods remain KAI's, and the result
// is "".
func (c *settings) reservedGroup(p *corev1.Pod) string {
	if !c.schedulerNames[kaiSchedulerName] {
		return ""
	}
	return sharing.ReservedGroup(p)
}

// indexReservationPod updates the index when a pod in the namespace of reservation pods changes from old to p. Either of them may be nil.
// It also marks the other pods on the node that share GPUs, because the GPU groups of pods that KAI Scheduler has bound depend on the
// index.
func (c *podCache) indexReservationPod(old, p *pod) {
	if old != nil && c.reservations[old.heldGPU] == old {
		delete(c.reservations, old.heldGPU)
	}
	if p != nil && p.heldGPU != "" {
		c.reservations[p.heldGPU] = p
	}
	for _, changed := range []*pod{old, p} {
		for _, other := range c.sharing {
			if changed != nil && other != changed && other.object.Spec.NodeName == changed.object.Spec.NodeName {
				c.markPod(other)
			}
		}
	}
}

// reservedGroupsOf returns the GPU groups of a pod that KAI Scheduler has bound. A group without a known reservation pod is left out,
// because the pod would otherwise be evicted for having no holder.
func (c *podCache) reservedGroupsOf(p *pod) []string {
	if len(c.reservations) == 0 || p.heldGPU != "" {
		return nil
	}
	return slices.DeleteFunc(sharing.LabeledGroups(p.object), func(group string) bool {
		reservation := c.reservations[group]
		return reservation == nil || reservation.object.Spec.NodeName != p.object.Spec.NodeName
	})
}

// ReservationPod returns the pod of KAI Scheduler that holds a shared GPU, or nil.
func (c *podCache) ReservationPod(group string) *corev1.Pod {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.reservations[group]; p != nil {
		return p.object
	}
	return nil
}
