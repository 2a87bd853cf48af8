// Package tags lists the names of the AWS tags that capmgr reads and writes. It imports nothing, so that the AWS
// provider can use it without linking Kubernetes packages.
package tags

const (
	// Cluster is the name of the cluster that an Auto Scaling group or instance belongs to. The IAM policies in
	// deploy/eks only allow changes to resources that have both this tag and the Managed tag.
	Cluster = "capmgr.io/cluster"

	// Managed is "true" on resources that capmgr may change.
	Managed = "capmgr.io/managed"

	// CapacityRequest is the namespace/name of the CapacityRequest that an instance was launched for.
	CapacityRequest = "capmgr.io/capacity-request"

	// FormerCapacityRequest is the key that CapacityRequest had in earlier versions.
	FormerCapacityRequest = "capmgr.io/intent"

	// ClusterAutoscaler marks Auto Scaling groups that Cluster Autoscaler manages. capmgr refuses to use such a group
	// unless the node group sets allowSharedASG.
	ClusterAutoscaler = "k8s.io/cluster-autoscaler/enabled"
)
