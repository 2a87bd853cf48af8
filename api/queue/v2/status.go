package v2

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// QueueConditionType is the type of a queue's condition.
//
// +kubebuilder:validation:MaxLength=316
type QueueConditionType string

const (
	// QueueOrphan is True if the parent queue does not exist, or if the parents form a cycle. Workloads in such a queue
	// are not scheduled.
	QueueOrphan QueueConditionType = "Orphan"

	// QueueOverQuota is True while the queue uses more than its quota of a resource.
	QueueOverQuota QueueConditionType = "OverQuota"

	// QueueOverBudget is True if the queue has spent its monthly budget, or is expected to spend it before the month
	// ends. Only queues with a monthly budget have this condition.
	QueueOverBudget QueueConditionType = "OverBudget"

	// QueueActive is True while capmgr schedules the workloads in the queue. If it is False, its reason explains why.
	QueueActive QueueConditionType = "Active"
)

// QueueStatus is the resource usage of a queue and its descendants. Unlike the spec, it gives amounts as Kubernetes
// quantities.
type QueueStatus struct {
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=type
	Conditions []QueueCondition `json:"conditions,omitempty"`

	// ChildQueues are the sorted names of the child queues.
	//
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=atomic
	ChildQueues []string `json:"childQueues,omitempty"`

	// Allocated are the resources of running workloads.
	Allocated corev1.ResourceList `json:"allocated,omitempty"`

	// AllocatedNonPreemptible are the resources of running non-preemptible workloads.
	AllocatedNonPreemptible corev1.ResourceList `json:"allocatedNonPreemptible,omitempty"`

	// Requested are the resources of running and pending workloads.
	Requested corev1.ResourceList `json:"requested,omitempty"`
}

// QueueCondition is a condition of a queue. Its fields match KAI Scheduler's type, which differs from metav1.Condition.
type QueueCondition struct {
	Type QueueConditionType `json:"type"`
	// +kubebuilder:validation:Enum="True";"False";Unknown
	Status corev1.ConditionStatus `json:"status"`
	// LastProbeTime is not set by capmgr, because the status would then change in every scheduling cycle.
	LastProbeTime metav1.Time `json:"lastProbeTime,omitempty,omitzero"`
	// LastTransitionTime is the time at which Status last changed.
	LastTransitionTime metav1.Time `json:"lastTransitionTime,omitempty,omitzero"`
	// +kubebuilder:validation:MaxLength=1024
	Reason string `json:"reason,omitempty"`
	// +kubebuilder:validation:MaxLength=32768
	Message string `json:"message,omitempty"`
}
