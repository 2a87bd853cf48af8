package facts

// Cause is why a gang is not scheduled, however much capacity there is. Several causes may share one plan.Reason.
type Cause int

// These are the causes. The zero value means that there is none.
const (
	BeingEvicted Cause = iota + 1
	BeingDeleted
	HasFinished
	OldPodsTerminating
	SuspendedWhenIdle
	OwnerSuspended
	InvalidSpec
	NoQueue
	MissingQueue
	InvalidQueue
	ParentQueue
	OtherNamespace
	WorkloadPaused
	QueuePaused
	OtherScheduler
	MissingPods
	MissingClaim
	UnreleasedDevices
	StartFailed
	ShortLivedPods
	PurchaseFailed
	ReservedLimit
	ReservedQuota
	ReservedForExchange
	ExposesWork

	endOfCauses
)

// Causes returns all causes.
func Causes() (all []Cause) {
	for c := BeingEvicted; c < endOfCauses; c++ {
		all = append(all, c)
	}
	return all
}

// passes reports whether a cause goes away without anybody's help.
func (c Cause) passes() bool {
	return c == BeingEvicted || c == BeingDeleted || c == OldPodsTerminating || c == UnreleasedDevices ||
		c == PurchaseFailed || c.IsHold()
}

// IsHold reports whether the cause is room that is held for another gang.
func (c Cause) IsHold() bool {
	return c == ReservedLimit || c == ReservedQuota || c == ReservedForExchange || c == ExposesWork
}

// RequestCause is why a condition of a CapacityRequest is set.
type RequestCause int

// These are the causes of conditions.
const (
	NodesUsable RequestCause = iota
	KeptWarm
	ReplacesNode
	GangRuns
	GangGone
	GangBlocked // This cause comes with a Result.
	GangPreempted
	NodesUnused
	OwnerNeedsNodes
	RestTaken
	RestIsFreed
	RestNotAdded
	NodesLost
	DriverFailed
	TimedOut
	NodesDoNotFit // This cause comes with a Result.
)
