package fakeautoscaler

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	v1 "k8s.io/autoscaler/cluster-autoscaler/apis/provisioningrequest/autoscaling.x-k8s.io/v1"
	"k8s.io/component-helpers/resource"
)

// scaleUpForPods adds nodes for unschedulable pods that do not fit on existing nodes. It does not know gangs.
func (a *Autoscaler) scaleUpForPods(ctx context.Context, s *snapshot) {
	var demand []*corev1.Pod
	for k := range s.pods {
		pod := &s.pods[k]
		if !isUnschedulable(pod) || s.nominated(pod) {
			continue
		}
		a.mu.Lock()
		a.unschedulable[pod.Namespace+"/"+pod.Name] = true
		a.mu.Unlock()
		demand = append(demand, pod)
	}
	if a.expectsMore(demand) {
		return
	}
	for _, pod := range s.schedule(demand) {
		if s.schedule([]*corev1.Pod{pod}) == nil {
			continue // fits on a node that was added for another pod
		}
		if g, count := a.findGroup(s, []*corev1.Pod{pod}); g != nil {
			a.scaleUp(ctx, s, g, count)
			s.schedule([]*corev1.Pod{pod})
		}
	}
}

// expectsMore reports whether the oldest of some pods with GPUs is so new that there may soon be more.
func (a *Autoscaler) expectsMore(pods []*corev1.Pod) bool {
	var oldest time.Time
	for _, pod := range pods {
		created := pod.CreationTimestamp.Time
		_, gpus := resource.PodRequests(pod, resource.PodResourcesOptions{})[gpuResource]
		if gpus && (oldest.IsZero() || created.Before(oldest)) {
			oldest = created
		}
	}
	return !oldest.IsZero() && time.Since(oldest) < a.options.NewGPUPods
}

// isUnschedulable reports whether autoscalers add nodes for a pod.
func isUnschedulable(p *corev1.Pod) bool {
	if p.Spec.NodeName != "" || p.DeletionTimestamp != nil ||
		p.Annotations[v1.ProvisioningRequestPodAnnotationKey] != "" {
		return false
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodScheduled {
			return c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable
		}
	}
	return false
}

// nominated reports whether a pod is nominated for an existing node.
func (s *snapshot) nominated(p *corev1.Pod) bool {
	for _, n := range s.nodes {
		if n.node.Name == p.Status.NominatedNodeName && n.node.UID != "" {
			return true
		}
	}
	return false
}
