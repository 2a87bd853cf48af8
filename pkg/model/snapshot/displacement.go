package snapshot

import "time"

// Displacement says that a decision takes pods from one gang to make room for another.
type Displacement struct {
	Victim, Beneficiary ObjectRef
	// Pods has the UIDs of the victim's pods.
	Pods   []string
	At     time.Time
	Ground Ground
}

// Ground says why a victim had to give way. It is empty if that is not known.
type Ground string

// These values are a part of the saved state.
const (
	CouldNotStart   Ground = "CouldNotStart"
	HadFinished     Ground = "Finished"
	WasIdle         Ground = "Idle"
	WasBlocked      Ground = "Blocked" // Its idle workers were too few for a placement group.
	FitsElsewhere   Ground = "FitsElsewhere"
	LowerPriority   Ground = "LowerPriority"
	OverGPUQuota    Ground = "OverGPUQuota"
	OverModelQuota  Ground = "OverModelQuota" // Its queue was over its quota for the model of its GPUs.
	OverOtherQuota  Ground = "OverOtherQuota" // Its queue was over its quota of CPUs or memory.
	ParentOverQuota Ground = "ParentOverQuota"
	QueueMissing    Ground = "QueueMissing"
	BlockedGPUs     Ground = "BlockedGPUs" // It had no GPUs, and kept another queue from using its guaranteed ones.
)

// RecentPreemption is what one side of a preemption remembers of it, so that its status can mention it. No decision
// depends on it. It is a part of the saved state.
type RecentPreemption struct {
	// Other is the first gang on the other side, in the form of ObjectRef.String.
	Other string `json:"other"`
	// More counts the further gangs on the other side.
	More int `json:"more,omitempty"`
	// Pods counts the pods that a victim has given up.
	Pods int       `json:"pods,omitempty"`
	At   time.Time `json:"at"`
	// Ground is why a victim had to give way to Other.
	Ground Ground `json:"ground,omitempty"`
}
