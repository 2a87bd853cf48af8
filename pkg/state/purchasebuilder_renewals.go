package state

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// addRenewals adds what has been bought to replace nodes.
func (b *purchaseBuilder) addRenewals() {
	for _, r := range b.requests {
		if !r.Spec.Gang.ReplacesNode() || !b.purchases.exists(r) {
			continue
		}
		if b.snapshot.Renewals == nil {
			b.snapshot.Renewals = map[string]snapshot.Renewal{}
		}
		renewal := b.snapshot.Renewals[r.Spec.Gang.Name]
		renewal.IsOpen = renewal.IsOpen || !isClosed(r)
		// Each workload on the node has its own request, and these count as one round.
		if hasLaunchedSuccessors(r) && r.CreationTimestamp.Sub(renewal.LastRound) > time.Minute {
			renewal.Rounds, renewal.LastRound = renewal.Rounds+1, r.CreationTimestamp.Time
		}
		for _, n := range r.Status.Nodes {
			if !isTrue(r, v1alpha1.ConditionFailed) {
				renewal.Successors = append(renewal.Successors, n.Instances...)
			}
		}
		b.snapshot.Renewals[r.Spec.Gang.Name] = renewal
	}
}

func hasLaunchedSuccessors(r *v1alpha1.CapacityRequest) bool {
	return r.Spec.Gang.ReplacesNode() && slices.ContainsFunc(r.Status.Nodes, func(n v1alpha1.NodeStatus) bool { return len(n.Instances) > 0 })
}

// longestWaitOfService is how long a service may keep a deleted node for which it gets no successor. That leaves time to repair a broken
// image, even over a holiday.
const longestWaitOfService = 7 * snapshot.DrainNotice

// setSparedPods finds the pods that stay on a deleted node for now. The cause of the deletion may be maintenance that is weeks away, and
// Karpenter waits for annotated pods. Jobs await their successors for at most a day.
func (b *nodeBuilder) setSparedPods(n *snapshot.Node) {
	if n.Interruption != cloud.NodeDeletion {
		return
	}
	isReady := func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}
	deleted := n.Object.DeletionTimestamp
	isWithin := func(wait time.Duration) bool {
		return deleted != nil && slices.ContainsFunc(n.Object.Status.Conditions, isReady) &&
			b.isBefore(b.snapshot.Now, b.memory.Watched(deleted.Time).Add(wait), nodeTimer(n.Name))
	}
	isFirstDay := isWithin(snapshot.DrainNotice)
	for _, p := range n.Pods {
		switch g := b.snapshot.Gang(p.Gang); {
		case p.Object == nil:
		case ownerForbidsDisruption(p.Object):
			n.SparedPods = append(n.SparedPods, p.UID)
		case g == nil || !b.snapshot.AwaitsSuccessors(g) || p.Failing:
		case isFirstDay || (g.StaysUp && isWithin(longestWaitOfService)):
			n.SparedPods, n.AwaitsSuccessor, n.IsOverdue = append(n.SparedPods, p.UID), true, !isFirstDay
		}
	}
}

// ownerForbidsDisruption reports whether a user has given a pod do-not-disrupt. If the value is a duration, it is left to Karpenter.
func ownerForbidsDisruption(p *corev1.Pod) bool {
	value := p.Annotations[v1alpha1.DoNotDisruptAnnotation]
	if value == "" || value == "true" {
		return value == "true" && !HasOwnProtection(p)
	}
	duration, _ := time.ParseDuration(value)
	return duration > 0
}

// isPinned reports whether a user has asked Karpenter or Cluster Autoscaler not to evict a pod.
func isPinned(p *corev1.Pod) bool {
	return ownerForbidsDisruption(p) || (p.Annotations[v1alpha1.SafeToEvictAnnotation] == "false" && !HasOwnProtection(p))
}

// withoutOwnProtection returns a pod as its owner has annotated it. The annotations that capmgr adds are meant only for other autoscalers.
func withoutOwnProtection(p *corev1.Pod) *corev1.Pod {
	if !HasOwnProtection(p) {
		return p
	}
	p = new(*p)
	p.Annotations = maps.Clone(p.Annotations)
	delete(p.Annotations, v1alpha1.DoNotDisruptAnnotation)
	delete(p.Annotations, v1alpha1.SafeToEvictAnnotation)
	return p
}

// AwaitsSuccessorsIn reports whether capmgr buys other nodes for a gang before it lets the provider of a node group drain its pods.
func (c *Cache) AwaitsSuccessorsIn(group string, g *snapshot.Gang) bool {
	if !c.Traits(group).DeletesNodesFirst {
		return false
	}
	s := c.Snapshot()
	in := s.NodeGroup(group)
	return in != nil && !in.IsSpot() && s.AwaitsSuccessors(g)
}
