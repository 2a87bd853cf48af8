package e2e

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// replicaHistory records what happens to the workers of a service while their nodes are replaced.
type replicaHistory struct {
	service       string
	fewest, moves int
	// stranded has the workers that were stopped while no empty node waited for their successors.
	stranded []string
}

// followReplicas allows the workers of a service to be stopped. The result may be read after stopFollowing.
func (h *clusterHistory) followReplicas(service string) *replicaHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.replicas = &replicaHistory{service: service, fewest: serviceReplicas}
	return h.replicas
}

func (h *clusterHistory) stopFollowing() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.replicas = nil
}

// recordReplica is called before a change of a pod is recorded.
func (h *clusterHistory) recordReplica(p *corev1.Pod, hasEnded bool) {
	r := h.replicas
	if r == nil || !r.isReplica(h.pods[p.UID]) || !hasEnded && isServing(p) {
		return
	}
	h.lost[p.UID] = true
	others, occupied := 0, map[string]bool{}
	for _, other := range h.pods {
		occupied[other.Spec.NodeName] = true
		if other.UID != p.UID && r.isReplica(other) {
			others++
		}
	}
	r.fewest, r.moves = min(r.fewest, others), r.moves+1
	for _, claim := range h.claims {
		if claim.pool == modelPool && !claim.isDeleted && claim.node != "" && !occupied[claim.node] {
			return
		}
	}
	r.stranded = append(r.stranded, p.Name)
}

func (r *replicaHistory) isReplica(p *corev1.Pod) bool {
	return p != nil && strings.HasPrefix(p.Name, r.service+"-") && p.Labels[ray.NodeTypeLabel] == "worker" && isServing(p)
}

// isServing reports whether a Service would send requests to a pod.
func isServing(p *corev1.Pod) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
