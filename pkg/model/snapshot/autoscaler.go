package snapshot

import "time"

// Autoscaler is the cluster's own autoscaler, which adds nodes for the pods that are marked as unschedulable. Unlike for a node group,
// nothing is known about these nodes before they register. The zero value means that the cluster has no autoscaler.
type Autoscaler struct {
	// Name is what statuses call it.
	Name string
	// ProvisionTimeout is how long capacity is held for pods that wait for it.
	ProvisionTimeout time.Duration
	// Waits is what the last decision has recorded.
	Waits []AutoscalerWait
}

// Exists reports whether the cluster has an autoscaler.
func (a *Autoscaler) Exists() bool { return a.Name != "" }

// AutoscalerWait records that the autoscaler was asked for nodes. The autoscaler never answers, so only time shows that it has failed.
type AutoscalerWait struct {
	Gang GangID `json:"gang"`
	// Group is the subgroup whose elastic pods wait. It is empty for the minimum. Each has its own wait, so that workers that no node
	// suits do not delay the others.
	Group string `json:"group,omitempty"`
	// Running is how many pods the subgroup or gang had when the wait began. If that changes, the autoscaler has delivered or a pod was
	// lost, and a new wait begins.
	Running int `json:"running,omitempty"`
	// Timeouts counts the waits directly before this one that have ended without nodes.
	Timeouts int       `json:"timeouts,omitempty"`
	Since    time.Time `json:"since"`
}
