package v1alpha1

// Condition types of a CapacityRequest. Accepted, Provisioned and Ready become True in this order. Failed and Released
// are final.
const (
	// ConditionAccepted is True when the request is within all scaling limits.
	ConditionAccepted = "Accepted"
	// ConditionProvisioned is True when all instances exist.
	ConditionProvisioned = "Provisioned"
	// ConditionReady is True while all nodes are ready. Its reason is the current state of the request, whatever its
	// status.
	ConditionReady = "Ready"
	// ConditionFailed is True when the request has failed. Its instances are terminated; see ConditionReleased.
	ConditionFailed = "Failed"
	// ConditionReleased is True when no nodes are reserved for the gang any more.
	ConditionReleased = "Released"
)

// Condition types of Ray resources and PodGroups.
const (
	// ConditionScheduled, on a RayCluster, RayService or PodGroup, is True while the minimum number of pods of the gang
	// is bound. Otherwise its reason and message say why not. StatusAnnotation has the details, except for PodGroups.
	ConditionScheduled = "capmgr.io/Scheduled"
	// ConditionFieldConflict, on a RayCluster, is True while another client writes the same fields as capmgr. capmgr
	// does not write them in the meantime.
	ConditionFieldConflict = "capmgr.io/FieldConflict"
)

// Reasons of the conditions of a CapacityRequest.
const (
	// ReasonRequested means that the request is recorded and the instances may not be launched yet.
	ReasonRequested = "Requested"
	// ReasonNotAccepted means that no external autoscaler has accepted the request for some minutes.
	ReasonNotAccepted = "NotAccepted"
	// ReasonLaunched means that all instances exist and their nodes are not ready yet.
	ReasonLaunched = "Launched"
	// ReasonNodesUsable means that all nodes are ready and their GPUs are allocatable.
	ReasonNodesUsable = "NodesUsable"

	// ReasonInsufficientCapacity means that the cloud has no capacity for the instance type.
	ReasonInsufficientCapacity = "InsufficientCapacity"
	// ReasonPartialFill means that the cloud launched fewer instances than requested. They are terminated.
	ReasonPartialFill = "PartialFill"
	// ReasonQuotaExceeded means that a quota of the cloud account is exhausted.
	ReasonQuotaExceeded = "QuotaExceeded"
	// ReasonProviderRefused means that the cloud rejected the request and will reject it again, for example because of
	// missing permissions or an invalid launch template.
	ReasonProviderRefused = "ProviderRefused"
	// ReasonThrottled means that the cloud throttled the requests for some instances for too long. The others are
	// terminated.
	ReasonThrottled = "Throttled"
	// ReasonProvisionTimeout means that the nodes were not ready within the provisionTimeout of the node group.
	ReasonProvisionTimeout = "ProvisionTimeout"
	// ReasonNodeFailed means that NVIDIA's driver does not work on a new node.
	ReasonNodeFailed = "NodeFailed"
	// ReasonNodeDidNotFit means that the pods do not fit on the new nodes. The same nodes are not launched for the same
	// pods until the back-off ends.
	ReasonNodeDidNotFit = "NodeDidNotFit"
	// ReasonNodeLost means that a node was removed, or must be replaced, before the gang ran on it.
	ReasonNodeLost = "NodeLost"
	// ReasonPodsReplaced means that pods of a request to an external autoscaler were replaced. A new request follows.
	ReasonPodsReplaced = "PodsReplaced"

	// ReasonGangGone means that the gang's owner was deleted, suspended or has finished.
	ReasonGangGone = "GangGone"
	// ReasonGangPlaced means that the gang runs on the nodes.
	ReasonGangPlaced = "GangPlaced"
	// ReasonNotNeeded means that the gang was scheduled on other nodes.
	ReasonNotNeeded = "NotNeeded"
	// ReasonNodesReturned means that all instances of a failed request are terminated.
	ReasonNodesReturned = "NodesReturned"
)

// CapacityRequestReasons returns all reasons of the conditions of a CapacityRequest.
func CapacityRequestReasons() []string {
	return []string{
		ReasonRequested, ReasonNotAccepted, ReasonLaunched, ReasonNodesUsable,
		ReasonInsufficientCapacity, ReasonPartialFill, ReasonQuotaExceeded, ReasonProviderRefused, ReasonThrottled,
		ReasonProvisionTimeout, ReasonNodeFailed, ReasonNodeDidNotFit, ReasonNodeLost, ReasonPodsReplaced,
		ReasonGangGone, ReasonGangPlaced, ReasonNotNeeded, ReasonNodesReturned,
	}
}
