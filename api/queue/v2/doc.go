// Package v2 contains the Queue resource of KAI Scheduler (API group scheduling.run.ai), with exactly the same fields.
// Queue options that only capmgr has are set in its configuration or in annotations, so that the same Queues work with
// both schedulers.
//
// +kubebuilder:object:generate=true
// +groupName=scheduling.run.ai
package v2
