package state

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

// kaiSchedulerName is among capmgr's scheduler names if it has taken the place of KAI Scheduler.
const kaiSchedulerName = "kai-scheduler"

// reservedGroup returns the group of a reservation pod that KAI Scheduler has left. It is a holder like capmgr's own,
// because nothing else would delete it. A KAI Scheduler that runs beside capmgr keeps its reservation pods.
func (c *settings) reservedGroup(p *corev1.Pod) string {
	if !c.schedulerNames[kaiSchedulerName] {
		return ""
	}
	return sharing.ReservedGroup(p)
}

// indexReservationPod updates the index when a pod in the namespace of reservation pods changes from old to p, of which
// one may be nil. The groups of the pods that KAI Scheduler has bound depend on it.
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

// reservedGroupsOf returns the groups of a pod that KAI Scheduler has bound. One without a known reservation pod is
// left out: the pod would be evicted for the lack of a holder.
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
