package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// replicaHistory records what happens to the workers of a service while their nodes are replaced.
type replicaHistory struct {
	service       string
	fewest, moves int
	// stranded has the workers that were stopped while no empty node waited for their successors.
	stranded []string
	// usableNodes asks the API server, because a watch of nodes could lag behind the watch of pods.
	usableNodes func() ([]string, error)
	err         error
}

// followReplicas allows the workers of a service to be stopped. The result may be read after stopFollowing.
func (h *clusterHistory) followReplicas(service string, usableNodes func() ([]string, error)) *replicaHistory {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.replicas = &replicaHistory{service: service, fewest: serviceReplicas, usableNodes: usableNodes}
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
	nodes, err := r.usableNodes()
	r.err = errors.Join(r.err, err)
	if !slices.ContainsFunc(nodes, func(node string) bool { return !occupied[node] }) {
		r.stranded = append(r.stranded, p.Name)
	}
}

// usableModelNodes returns the nodes on which a replica can start. Their NodeClaims cannot tell, because Karpenter opens a node for pods
// before it records the node in its NodeClaim.
func (c *usedCluster) usableModelNodes(ctx context.Context) (names []string, err error) {
	nodes, err := c.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: karpenterPoolLabel + "=" + modelPool})
	if err != nil {
		return nil, fmt.Errorf("list the nodes of NodePool %s: %w", modelPool, err)
	}
	for _, node := range nodes.Items {
		isReady := slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
		})
		isClosed := slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.Key == "karpenter.sh/unregistered" })
		if isReady && !isClosed && node.DeletionTimestamp == nil {
			names = append(names, node.Name)
		}
	}
	return names, nil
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
