package snapshot

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/resource"
)

// SetDefaultRequests derives missing requests from limits, for each container and for the pod as a whole. The API
// server does that for pods, but not for the templates that pods are created from (SetDefaults_Pod in
// k8s.io/kubernetes/pkg/apis/core/v1).
//
// It copies what it changes, so that the spec may be a shallow copy of one that is shared.
func SetDefaultRequests(pod *corev1.PodSpec) {
	for _, containers := range []*[]corev1.Container{&pod.InitContainers, &pod.Containers} {
		for k := range *containers {
			r := (*containers)[k].Resources
			if !lacksRequest(r) {
				continue
			}
			requests := maps.Clone(r.Limits)
			maps.Copy(requests, r.Requests)
			*containers = slices.Clone(*containers)
			(*containers)[k].Resources.Requests = requests
		}
	}
	if pod.Resources != nil && lacksRequest(*pod.Resources) {
		whole := *pod.Resources
		whole.Requests = podLevelRequests(pod)
		pod.Resources = &whole
	}
}

// podLevelRequests returns the requests of a pod that has limits as a whole. A missing request is what the containers
// request together, or the limit if they request nothing. Huge pages cannot be overcommitted, so they always get the limit.
func podLevelRequests(pod *corev1.PodSpec) corev1.ResourceList {
	requests := maps.Clone(pod.Resources.Limits)
	for name, amount := range resource.AggregateContainerRequests(&corev1.Pod{Spec: *pod}, resource.PodResourcesOptions{}) {
		if name == corev1.ResourceCPU || name == corev1.ResourceMemory {
			requests[name] = amount
		}
	}
	maps.Copy(requests, pod.Resources.Requests)
	return requests
}

func lacksRequest(r corev1.ResourceRequirements) bool {
	for name := range r.Limits {
		if _, set := r.Requests[name]; !set {
			return true
		}
	}
	return false
}
