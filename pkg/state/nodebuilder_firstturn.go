package state

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	corev1helpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/klog/v2"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// firstTurn is how long other schedulers have a new node to themselves. kube-scheduler backs off from a pod for at most ten seconds.
const firstTurn = 10 * time.Second

// awaitOtherSchedulers keeps a node that the autoscaler has just added unusable while pods of other schedulers are waiting for it. All
// schedulers see the node at the same moment. Each of them would fill it, and the kubelet would then reject some of their pods.
func (b *nodeBuilder) awaitOtherSchedulers(n *snapshot.Node) {
	now, autoscaler := b.snapshot.Now, &b.snapshot.Autoscaler
	isNew := autoscaler.Exists() && now.Sub(n.Object.CreationTimestamp.Time) < autoscaler.ProvisionTimeout
	if !isNew || n.UnusableReason != "" || b.wasBought(n) {
		return
	}
	if until := b.memory.OpenedAt(now, n).Add(firstTurn); now.Before(until) && b.othersWaitFor(n) {
		n.UnusableReason, n.AwaitedUntil = "it is new, and the pods of other schedulers go first", until
		b.fireAtOnce(nodeTimer(n.Name)) // A pod that is bound elsewhere does not mark this node.
	}
}

// wasBought reports whether capmgr has launched a node, or is waiting for another autoscaler to add such a node.
func (b *nodeBuilder) wasBought(n *snapshot.Node) bool {
	if !b.Traits(n.Group).HidesInstances {
		return n.Group != "" || n.Object.Labels[v1alpha1.LaunchedLabel] == "true"
	}
	return slices.ContainsFunc(b.requests, func(r *v1alpha1.CapacityRequest) bool {
		return !isClosed(r) && slices.ContainsFunc(r.Spec.Nodes, func(part v1alpha1.NodeRequest) bool { return part.NodeGroup == n.Group })
	})
}

// othersWaitFor reports whether another scheduler has a pending pod that may fit on a node.
func (b *nodeBuilder) othersWaitFor(n *snapshot.Node) bool {
	free := n.Free()
	for _, p := range b.pods.pendingOfOthers {
		if p.request.FitsIn(free) && accepts(p.object, n.Object) {
			return true
		}
	}
	return false
}

// accepts reports whether a pod selects a node and tolerates its taints.
func accepts(p *corev1.Pod, n *corev1.Node) bool {
	selects, _ := nodeaffinity.GetRequiredNodeAffinity(p).Match(n) // An invalid term matches no node.
	return selects && !slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool {
		return t.Effect != corev1.TaintEffectPreferNoSchedule &&
			!corev1helpers.TolerationsTolerateTaint(klog.Background(), p.Spec.Tolerations, &t, true)
	})
}
