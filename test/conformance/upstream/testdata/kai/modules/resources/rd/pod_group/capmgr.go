package pod_group

import corev1 "k8s.io/api/core/v1"

// IsNotReadyForScheduling reads the event by which capmgr says that a gang lacks pods.
func IsNotReadyForScheduling(event *corev1.Event) bool {
	return event.Reason == "GangIncomplete" && event.InvolvedObject.Kind == "PodGroup"
}
