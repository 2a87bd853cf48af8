package plan

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// QueueStatus is what a queue and its descendants use and request as of the snapshot.
type QueueStatus struct {
	Name      string             `json:"name"`
	Children  []string           `json:"children,omitempty"`
	Allocated snapshot.Resources `json:"allocated"`
	// Promised counts as usage beside Allocated. It belongs to pods that are lost, or that wait for new nodes or for victims.
	Promised snapshot.Resources `json:"promised,omitzero"`
	// NonPreemptible is the part of Allocated that may not be evicted.
	NonPreemptible snapshot.Resources `json:"allocatedNonPreemptible"`
	// Requested is Allocated plus what pending pods request.
	Requested snapshot.Resources `json:"requested"`
	FairShare snapshot.Resources `json:"fairShare"`
	// OverQuota names the first resource in which the queue exceeds its quota.
	OverQuota string `json:"overQuota,omitempty"`
	// OverLimit says why the queue stays above one of its limits.
	OverLimit string `json:"overLimit,omitempty"`
	// Invalid says why nothing can run in the queue.
	Invalid string `json:"invalid,omitempty"`

	// Budget is nil unless the queue has a monthly budget of its own.
	Budget *BudgetStatus `json:"budget,omitempty"`
	// InvalidIdlePolicy says what is wrong with the annotation that has the idle policy of the queue.
	InvalidIdlePolicy string `json:"invalidIdlePolicy,omitempty"`

	// GPUModels has an entry for each GPU model that any queue names, sorted by model.
	GPUModels []ModelStatus `json:"gpuModels,omitempty"`
	// InvalidGPUModels says what is wrong with the annotation that has the queue's quotas and limits for GPU models.
	InvalidGPUModels string `json:"invalidGPUModels,omitempty"`
}

// ModelStatus is the part of a QueueStatus for one GPU model. The amounts are thousandths of GPUs.
type ModelStatus struct {
	Model string `json:"model"`
	// Quota is snapshot.Unlimited if no queue has a quota for the model. For a parent, it may be the sum of its children's quotas.
	Quota int64 `json:"quota"`
	// Limit may be snapshot.Unlimited.
	Limit          int64 `json:"limit"`
	Allocated      int64 `json:"allocated"`
	NonPreemptible int64 `json:"allocatedNonPreemptible"`
	// Promised is like QueueStatus.Promised.
	Promised int64 `json:"promised,omitempty"`
}

// Queue returns the status of a queue, or nil if there is no such queue.
func (p *Plan) Queue(name string) *QueueStatus {
	k, found := slices.BinarySearchFunc(p.Queues, name, func(q QueueStatus, name string) int {
		return cmp.Compare(q.Name, name)
	})
	if !found {
		return nil
	}
	return &p.Queues[k]
}
