package snapshot

import corev1 "k8s.io/api/core/v1"

// SetDefaultRequests lets containers request what they are limited to, if they do not say what they request. The API
// server does that for pods, and not for the templates that pods are created from (SetDefaults_Pod in
// k8s.io/kubernetes/pkg/apis/core/v1).
func SetDefaultRequests(pod *corev1.PodSpec) {
	for _, containers := range [][]corev1.Container{pod.InitContainers, pod.Containers} {
		for k := range containers {
			r := &containers[k].Resources
			for name, limit := range r.Limits {
				if _, set := r.Requests[name]; set {
					continue
				}
				if r.Requests == nil {
					r.Requests = corev1.ResourceList{}
				}
				r.Requests[name] = limit.DeepCopy()
			}
		}
	}
}
