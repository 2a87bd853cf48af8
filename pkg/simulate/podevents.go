package simulate

import corev1 "k8s.io/api/core/v1"

// ObserveEvent lets the manager and its successors read an event about a pod.
func (w *World) ObserveEvent(event corev1.Event) {
	w.events = append(w.events, event)
	w.manager.cache.ObserveEvents([]corev1.Event{event})
}
