package v2

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// DefaultPriority is the priority of a queue without spec.priority.
const DefaultPriority = 100

// Unlimited is the value of a quota or limit that does not restrict the queue.
const Unlimited = -1

// Queue is a share of the cluster's resources. Queues form a tree through spec.parentQueue. Workloads run in leaf
// queues, and the resources that they use also count toward every ancestor of their queue.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Cluster,categories=capmgr
// +kubebuilder:printcolumn:name=Priority,type=string,JSONPath=.spec.priority
// +kubebuilder:printcolumn:name=Parent,type=string,JSONPath=.spec.parentQueue
// +kubebuilder:printcolumn:name=Children,type=string,JSONPath=.status.childQueues
// +kubebuilder:printcolumn:name=DisplayName,type=string,JSONPath=.spec.displayName
// +kubebuilder:printcolumn:name=GPU-Quota,type=number,JSONPath=.spec.resources.gpu.quota,priority=1,description="Guaranteed GPUs; -1: unlimited"
// +kubebuilder:printcolumn:name=GPU-Limit,type=number,JSONPath=.spec.resources.gpu.limit,priority=1,description="Maximum number of GPUs; -1: unlimited"
// +kubebuilder:printcolumn:name=GPU-Weight,type=number,JSONPath=.spec.resources.gpu.overQuotaWeight,priority=1,description="Weight for unused GPUs"
// +kubebuilder:printcolumn:name=GPU-Allocated,type=string,JSONPath=`.status.allocated.nvidia\.com/gpu`,priority=1,description="GPUs of running workloads"
// +kubebuilder:printcolumn:name=GPU-Requested,type=string,JSONPath=`.status.requested.nvidia\.com/gpu`,priority=1,description="GPUs of running and pending workloads"
// +kubebuilder:printcolumn:name=Age,type=date,JSONPath=.metadata.creationTimestamp,priority=1
// +kubebuilder:validation:XValidation:rule="!has(self.spec.parentQueue) || self.spec.parentQueue != self.metadata.name",fieldPath=".spec.parentQueue",message="a queue cannot be its own parent; omit parentQueue for a root queue"
type Queue struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec QueueSpec `json:"spec"`
	// +optional
	Status QueueStatus `json:"status,omitempty,omitzero"`
}

// QueueList is a list of queues.
//
// +kubebuilder:object:root=true
type QueueList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []Queue `json:"items"`
}

// QueueSpec is the configuration of a queue.
type QueueSpec struct {
	// DisplayName is the name that user interfaces show for the queue.
	//
	// +kubebuilder:validation:MaxLength=253
	DisplayName string `json:"displayName,omitempty"`

	// ParentQueue is the name of the parent queue. It is empty for a root queue.
	//
	// +kubebuilder:validation:MaxLength=253
	ParentQueue string `json:"parentQueue,omitempty"`

	// Resources are the quotas and limits of the queue.
	//
	// +required
	Resources *QueueResources `json:"resources,omitempty"`

	// Priority determines the order of sibling queues. The queue with the highest priority is the first to get unused
	// resources and to be scheduled, and the last to have its resources reclaimed. Default: 100.
	Priority *int `json:"priority,omitempty"`

	// PreemptMinRuntime is how long a workload must have run before a workload with a higher priority in the same queue
	// may preempt it, such as 10m. It does not protect elastic pods. Default: inherited, or 0s.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$`
	PreemptMinRuntime *metav1.Duration `json:"preemptMinRuntime,omitempty"`

	// ReclaimMinRuntime is how long a workload must have run before another queue may reclaim its resources, such as
	// 10m. It does not protect elastic pods. Against the teams of another department, the value of the queue's own
	// department takes precedence. Default: inherited, or 0s.
	//
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^(0|([0-9]+(\.[0-9]+)?(ns|us|µs|ms|s|m|h))+)$`
	ReclaimMinRuntime *metav1.Duration `json:"reclaimMinRuntime,omitempty"`
}

// EffectivePriority returns the priority of the queue, or DefaultPriority if it is not set.
func (s *QueueSpec) EffectivePriority() int {
	if s.Priority == nil {
		return DefaultPriority
	}
	return *s.Priority
}

// QueueResources are the quotas and limits of a queue for each resource.
type QueueResources struct {
	// GPU is measured in devices. Fractions are allowed.
	GPU QueueResource `json:"gpu,omitempty,omitzero"`

	// CPU is measured in millicores, so 1000 is one core.
	CPU QueueResource `json:"cpu,omitempty,omitzero"`

	// Memory is measured in megabytes (10^6 bytes), so 1000 is one gigabyte.
	Memory QueueResource `json:"memory,omitempty,omitzero"`
}

// QueueResource is the quota and limit of a queue for one resource. Fields that are omitted are 0.
//
// +kubebuilder:validation:XValidation:rule="!has(self.quota) || self.quota == -1.0 || self.quota >= 0.0",fieldPath=".quota",message="must be 0 or more, or -1 for unlimited"
// +kubebuilder:validation:XValidation:rule="!has(self.limit) || self.limit == -1.0 || self.limit >= 0.0",fieldPath=".limit",message="must be 0 or more, or -1 for unlimited"
type QueueResource struct {
	// Quota is the amount that is guaranteed to the queue. Other queues cannot reclaim it. Use -1 for an unlimited
	// quota.
	Quota float64 `json:"quota,omitempty"`

	// OverQuotaWeight determines the queue's share of unused resources. Sibling queues with the same priority divide
	// them in proportion to their weights.
	//
	// +kubebuilder:validation:Minimum=0
	OverQuotaWeight float64 `json:"overQuotaWeight,omitempty"`

	// Limit is the most that the queue and its descendants may use together. Use -1 for no limit.
	Limit float64 `json:"limit,omitempty"`
}
