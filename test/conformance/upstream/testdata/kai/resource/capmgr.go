// Package resource has a function that k8s.io/kubectl has removed since the version that KAI Scheduler uses.
package resource

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/resource"
)

func PodRequestsAndLimits(p *corev1.Pod) (requests, limits corev1.ResourceList) {
	return resource.PodRequests(p, resource.PodResourcesOptions{}),
		resource.PodLimits(p, resource.PodResourcesOptions{})
}
