package plan

// Cause says why nodes or workers are scaled. Package explain turns it into the Reason of the step.
type Cause int

// The first causes are for TerminateNode.
const (
	NodeIdle     Cause = iota + 1
	NodeOrphaned       // The node has not registered, and its CapacityRequest is gone.
	NodeNotRegistered
	NodeUnusable
	NodeCordoned // The node is cordoned and empty, and work waits for its replacement.
	NodeGivesWay // The node is empty, and counts against a scaling limit that work is waiting for.
	GPUsUnhealthy
	DriverFailed
	InstanceInterrupted
	NodeLeftOver // The instance is from a partial launch, and no work waits for it.
	NodeHung     // The node has not been ready for a long time, and still has pods.
	NodeReplaced // The node is empty, and is outdated or has a successor.

	// The remaining causes are for ResizeWorkerGroup and SetMaxReplicas.

	Granted // A step with this cause may already have a Reason.
	ClusterIdle
	SurplusIdle // Workers beyond the desired replicas are idle.
	ChangedByOthers
)
