// Package fakeautoscaler stands in for another autoscaler in a cluster with nodes simulated by KWOK: Cluster Autoscaler
// with ProvisioningRequests, or Karpenter. It has the documented behaviour that capmgr depends on:
//
//   - Each cycle processes one ProvisioningRequest, the oldest that is due. It is Accepted first.
//   - The class best-effort-atomic-scale-up adds nodes of one node group for all pods that do not fit on existing
//     nodes. The condition Provisioned is True as soon as the cloud accepts the request, and is never checked again. It
//     is False without capacity, and retried later.
//   - The first write of Provisioned conflicts with that of Accepted, which the informer has not seen yet. The next
//     cycle finds the nodes that were requested, and writes Provisioned with the reason CapacityIsFound.
//   - The class check-capacity only checks existing nodes. Other classes are ignored.
//   - Capacity is reserved for a provisioned request until the condition BookingExpired.
//   - Nodes are added for pods with the reason Unschedulable that are not nominated for an existing node and that do
//     not consume a ProvisioningRequest.
//   - Cluster Autoscaler waits for more pods with GPUs until the oldest unschedulable one has existed for 30 seconds.
//   - Idle nodes are removed, unless an annotation forbids it.
package fakeautoscaler
