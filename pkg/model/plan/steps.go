package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// RequestedNodes is the part of a CapacityRequest that one node group provides in one zone. A request may have
// several parts of the same node group, each with another zone and token.
type RequestedNodes struct {
	Group string `json:"nodeGroup"`
	Count int    `json:"count"`
	Zone  string `json:"zone,omitempty"`
	Token string `json:"token"` // idempotency token: the cloud launches once for the same token

	// Pods that the nodes are for, where another autoscaler has to be told; nil elsewhere.
	Pods []PlannedPod `json:"pods,omitempty"`
}

// PlannedPod is a pod that waits for a purchase, and the node on which it was placed.
type PlannedPod struct {
	PodRef

	Node         int    `json:"node"`                   // among the purchase's nodes, from 0
	ExistingNode string `json:"existingNode,omitempty"` // "" for a node of the purchase
}

// CreateCapacityRequest records which nodes are bought for which gang, and then launches them.
// Precondition: the gang exists with this UID, and there was no such attempt.
type CreateCapacityRequest struct {
	Gang       snapshot.ObjectRef `json:"gang"`
	Queue      string             `json:"queue"`
	Request    string             `json:"request"` // name of the CapacityRequest, in the gang's namespace
	Attempt    int32              `json:"attempt"`
	PodSetHash string             `json:"podSetHash"`
	Purchases  []RequestedNodes   `json:"purchases"`
	HourlyCost snapshot.Dollars   `json:"hourlyCostMicroDollars"`
}

// Kind is "CreateCapacityRequest".
func (CreateCapacityRequest) Kind() string { return "CreateCapacityRequest" }

// String is the step in one line.
func (c CreateCapacityRequest) String() string {
	return fmt.Sprintf("create capacity request %s for %s: %s (%s/h)", c.Request, c.Gang, c.Nodes(), c.HourlyCost)
}

// Nodes says what is bought, as in "4 x g5-xlarge, 1 x m5-large". It names the zones of a node group whose nodes are
// bought in several.
func (c CreateCapacityRequest) Nodes() string {
	var nodes []string
	for _, p := range c.Purchases {
		text := fmt.Sprintf("%d x %s", p.Count, p.Group)
		if slices.ContainsFunc(c.Purchases, func(o RequestedNodes) bool { return o.Group == p.Group && o.Zone != p.Zone }) {
			text += " in " + p.Zone
		}
		nodes = append(nodes, text)
	}
	return strings.Join(nodes, ", ")
}

// Assignment is a pod and the node to bind it to.
type Assignment struct {
	Namespace string `json:"namespace"`
	Pod       string `json:"pod"`
	UID       string `json:"uid"`
	Node      string `json:"node"`

	GPUGroups []string `json:"gpuGroups,omitempty"` // the shared GPUs that it gets; see snapshot.Pod

	Claims []snapshot.ClaimAllocation `json:"claims,omitempty"` // that get devices of the node before the pod is bound
}

// PodRef names a pod.
type PodRef struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	UID       string `json:"uid"`
}

// RefOfPod returns the reference to a pod.
func RefOfPod(p *snapshot.Pod) PodRef { return PodRef{p.Namespace, p.Name, p.UID} }

// Evict evicts pods of one gang, for another gang or because it cannot continue.
// Precondition: every pod exists with this UID.
type Evict struct {
	Gang  snapshot.ObjectRef `json:"gang"`
	Queue string             `json:"queue"`
	Pods  []PodRef           `json:"pods"`

	// the gang stops; otherwise it continues with fewer pods
	Whole bool `json:"whole"`

	// the pods fit elsewhere, and that capacity is kept for them
	Relocates bool `json:"relocates,omitempty"`

	Beneficiary snapshot.ObjectRef `json:"beneficiary,omitzero"` // the gang that they are evicted for; zero: none
	Reason      message.Text       `json:"reason"`               // for people, as in "evicted <reason>"

	// IgnoresBudgets is set if PodDisruptionBudgets have protected the pods for as long as their queue allows.
	IgnoresBudgets bool `json:"ignoresBudgets,omitempty"`

	// Ray workers among the pods that are drained before all pods are evicted, until Deadline at the latest.
	Drained  []RemovedWorker    `json:"drained,omitempty"`
	Cluster  snapshot.ObjectRef `json:"cluster,omitzero"` // of Drained
	Deadline time.Time          `json:"deadline,omitzero"`
}

// Kind is "Evict".
func (Evict) Kind() string { return "Evict" }

// String is the step in one line.
func (e Evict) String() string {
	var pods []string
	for _, p := range e.Pods {
		pods = append(pods, p.Name)
	}
	what := Count(len(e.Pods), "pod") + " of"
	if e.Whole {
		what = "all pods of"
	}
	return fmt.Sprintf("evict %s %s (queue %s) %s: %s", what, e.Gang, e.Queue, e.Reason, strings.Join(pods, ", "))
}

// Bind binds all its pods or none.
// Precondition: every pod exists with this UID and is pending, every node is usable and has free capacity.
type Bind struct {
	Gang        snapshot.ObjectRef `json:"gang"`
	Queue       string             `json:"queue"`
	Assignments []Assignment       `json:"assignments"`
}

// Kind is "Bind".
func (Bind) Kind() string { return "Bind" }

// String is the step in one line.
func (b Bind) String() string {
	var pods []string
	for _, a := range b.Assignments {
		pods = append(pods, a.Pod+" to "+a.Node)
	}
	return fmt.Sprintf("bind %s: %s", b.Gang, strings.Join(pods, ", "))
}

// RequestState is the condition of a CapacityRequest that an UpdateCapacityRequest sets.
type RequestState string

// The states of a CapacityRequest that a decision can set.
const (
	RequestReady    RequestState = "Ready"    // every node is usable
	RequestReleased RequestState = "Released" // the gang runs on the nodes, or does not need them
	RequestFailed   RequestState = "Failed"   // the nodes did not serve; there may be another attempt
)

// UpdateCapacityRequest sets a condition of a CapacityRequest.
// Precondition: the request exists and is not in that state yet.
type UpdateCapacityRequest struct {
	Namespace string       `json:"namespace"`
	Request   string       `json:"request"`
	State     RequestState `json:"state"`
	Reason    string       `json:"reason"`
	Message   message.Text `json:"message"`
	Boots     []Boot       `json:"boots,omitempty"` // how long the nodes took to boot, where that was observed
}

// Boot is how long the nodes of one group took to become usable.
type Boot struct {
	Group    string        `json:"nodeGroup"`
	Duration time.Duration `json:"durationNanoseconds"` // of the slowest, from launch
}

// Kind is "UpdateCapacityRequest".
func (UpdateCapacityRequest) Kind() string { return "UpdateCapacityRequest" }

// String is the step in one line.
func (u UpdateCapacityRequest) String() string {
	return fmt.Sprintf("set capacity request %s/%s to %s, %s: %s", u.Namespace, u.Request, u.State, u.Reason, u.Message)
}

// TerminateNode terminates one instance by name.
// Precondition: the node has no pods but its own, the instance is a member of the group, and the group keeps its
// minimum size.
type TerminateNode struct {
	Group    string       `json:"nodeGroup"`
	Instance string       `json:"instance"`
	Node     string       `json:"node,omitempty"` // "" if the instance never became a node
	Cause    Cause        `json:"-"`
	Reason   message.Text `json:"reason"`

	Interrupted bool `json:"interrupted,omitempty"` // the cloud would have terminated it: it was not too many

	// no pods can be bound to the node; if that has changed since, it stays
	Unusable bool `json:"unusable,omitempty"`
}

// Kind is "TerminateNode".
func (TerminateNode) Kind() string { return "TerminateNode" }

// String is the step in one line.
func (t TerminateNode) String() string {
	node := t.Node
	if node == "" {
		node = "no node"
	}
	return fmt.Sprintf("terminate %s (%s) of %s: %s", t.Instance, node, t.Group, t.Reason)
}
