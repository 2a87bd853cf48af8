package plan

// Cause is why nodes or workers are scaled. Package explain turns it into the Reason of the step.
type Cause int

// Causes of TerminateNode.
const (
	NodeIdle     Cause = iota + 1
	NodeOrphaned       // its CapacityRequest is gone, and it has not registered
	NodeNotRegistered
	NodeUnusable
	NodeCordoned // and empty, and work waits for its replacement
	NodeGivesWay // It is empty, and counts against a scaling limit for which work waits.
	GPUsUnhealthy
	DriverFailed
	InstanceInterrupted

	// Causes of ResizeWorkerGroup and SetMaxReplicas.

	Granted // the step may have a Reason already
	ClusterIdle
	SurplusIdle // workers beyond the desired replicas
	ChangedByOthers
)
