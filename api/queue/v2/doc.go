// Package v2 contains the Queue of KAI Scheduler (API group scheduling.run.ai), with the same fields. capmgr's own
// queue options are in its configuration, so that the same Queues work with both schedulers.
//
// +kubebuilder:object:generate=true
// +groupName=scheduling.run.ai
package v2
