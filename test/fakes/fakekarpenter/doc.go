// Package fakekarpenter stands in for Karpenter 1.14 in two ways. An [Operator] runs against a real API server, and adds nodes for
// unschedulable pods.
//
// A [Karpenter] is an API server with Karpenter's objects, together with the controllers for NodeClaims. It is for tests in virtual
// time, in which the real Karpenter cannot run. It creates no NodeClaims itself, and leaves instances and nodes to a Cloud.
//
// It has the inconvenient parts of Karpenter:
//
//   - Each step takes time, so an instance exists before the status of its NodeClaim says so.
//   - A NodeClaim for which there is no capacity is deleted, and the event with the reason comes later.
//   - After any other error, the launch is repeated for five minutes.
//   - A deleted NodeClaim stays until its instance is gone, and the instance runs until its node is drained.
//   - As on AWS, a refusal is repeated from memory for three minutes, and without its cause.
//   - As on AWS, an instance gets a capacity reservation or an EFA only if its NodeClaim asks for that.
//   - A NodeClaim is deleted if its node does not register within 15 minutes, and when it expires, by default after 30 days.
//   - The limits of a NodePool do not apply to NodeClaims that others create.
package fakekarpenter
