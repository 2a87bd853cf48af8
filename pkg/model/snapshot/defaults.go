package snapshot

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// SetDefaultRequests lets containers request what they are limited to, if they do not say what they request. The API
// server does that for pods, and not for the templates that pods are created from (SetDefaults_Pod in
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
}

func lacksRequest(r corev1.ResourceRequirements) bool {
	for name := range r.Limits {
		if _, set := r.Requests[name]; !set {
			return true
		}
	}
	return false
}
