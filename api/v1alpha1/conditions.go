package v1alpha1

// Condition types of a CapacityRequest. Accepted, Provisioned and Ready become True in this order. Failed and Released
// are final.
const (
	// ConditionAccepted is True when the request is within all scaling limits.
	ConditionAccepted = "Accepted"
	// ConditionProvisioned is True when all instances exist.
	ConditionProvisioned = "Provisioned"
	// ConditionReady is True while all nodes are ready. Whether it is True or False, its reason gives the current state
	// of the request.
	ConditionReady = "Ready"
	// ConditionFailed is True when the request has failed. capmgr then terminates its instances, and sets
	// ConditionReleased when they are gone.
	ConditionFailed = "Failed"
	// ConditionReleased is True when the nodes are no longer reserved for the gang.
	ConditionReleased = "Released"
)

// Condition types of Ray resources and PodGroups.
const (
	// ConditionScheduled, on a RayCluster, RayService or PodGroup, is True while at least the gang's minimum number of
	// pods are bound. If it is False, its reason and message explain why. Except on PodGroups, StatusAnnotation has
	// more details.
	ConditionScheduled = "capmgr.io/Scheduled"
	// ConditionFieldConflict, on a RayCluster, is True while another client writes the same fields as capmgr. During
	// that time, capmgr does not write these fields.
	ConditionFieldConflict = "capmgr.io/FieldConflict"
)

// Reasons of the conditions of a CapacityRequest.
const (
	// ReasonRequested means that the request is recorded, but its instances might not have been launched yet.
	ReasonRequested = "Requested"
	// ReasonNotAccepted means that several minutes have passed and no external autoscaler has accepted the request.
	ReasonNotAccepted = "NotAccepted"
	// ReasonLaunched means that all instances exist, but their nodes are not ready yet.
	ReasonLaunched = "Launched"
	// ReasonNodesUsable means that all nodes are ready and their GPUs are allocatable.
	ReasonNodesUsable = "NodesUsable"

	// ReasonInsufficientCapacity means that the cloud has no capacity for the instance type.
	ReasonInsufficientCapacity = "InsufficientCapacity"
	// ReasonPartialFill means that the cloud launched fewer instances than requested. capmgr terminates the ones that
	// were launched. With the provider karpenter, it keeps those that a workload can use.
	ReasonPartialFill = "PartialFill"
	// ReasonQuotaExceeded means that a quota of the cloud account is exhausted.
	ReasonQuotaExceeded = "QuotaExceeded"
	// ReasonProviderRefused means that the cloud rejected the request and will reject it again, for example because of
	// missing permissions or an invalid launch template.
	ReasonProviderRefused = "ProviderRefused"
	// ReasonThrottled means that the cloud kept throttling the calls for some of the instances for too long. capmgr
	// terminates the instances that were launched.
	ReasonThrottled = "Throttled"
	// ReasonProvisionTimeout means that the nodes were not ready within the provisionTimeout of the node group.
	ReasonProvisionTimeout = "ProvisionTimeout"
	// ReasonNodeFailed means that NVIDIA's driver does not work on a new node.
	ReasonNodeFailed = "NodeFailed"
	// ReasonNodeDidNotFit means that the pods do not fit on the new nodes. Until a back-off period ends, capmgr does
	// not launch the same nodes for the same pods again.
	ReasonNodeDidNotFit = "NodeDidNotFit"
	// ReasonNodeLost means that a node was removed, or must be replaced, before the gang ran on it.
	ReasonNodeLost = "NodeLost"
	// ReasonPodsReplaced means that pods were replaced while they waited for an external autoscaler. capmgr creates a
	// new request for the new pods.
	ReasonPodsReplaced = "PodsReplaced"

	// ReasonGangGone means that the CapacityRequest was deleted, for example together with the gang's owner, while an
	// external autoscaler was adding the nodes.
	ReasonGangGone = "GangGone"
	// ReasonGangPlaced means that the gang runs on the nodes.
	ReasonGangPlaced = "GangPlaced"
	// ReasonNotNeeded means that the gang will not use the nodes, for example because it no longer exists, cannot
	// start, or no longer fits.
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
