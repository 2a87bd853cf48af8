package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// RequestedNodes is the part of a CapacityRequest that one node group provides in one zone. A request may have several parts for the
// same node group, each with a different zone and token.
type RequestedNodes struct {
	Group string `json:"nodeGroup"`
	Count int    `json:"count"`
	Zone  string `json:"zone,omitempty"`
	// Token makes the launch idempotent, because the cloud launches only once for the same token.
	Token string `json:"token"`
	// IsProbe is true if the cloud has refused the last launch of such nodes.
	IsProbe bool `json:"-"`

	// Pods lists the pods that the nodes are for. It is nil unless another autoscaler has to be told about them.
	Pods []PlannedPod `json:"pods,omitempty"`
}

// PlannedPod is a pod that waits for a purchase, and the node on which it was placed.
type PlannedPod struct {
	PodRef

	Node         int    `json:"node"`                   // This is the index among the purchase's nodes, starting at 0.
	ExistingNode string `json:"existingNode,omitempty"` // It is empty if the pod was placed on a node of the purchase.
}

// CreateCapacityRequest records which nodes are bought for which gang, and then launches them. It requires that the gang exists with
// this UID, and that this attempt has not been made before.
type CreateCapacityRequest struct {
	Gang       snapshot.ObjectRef `json:"gang"`
	Queue      string             `json:"queue"`
	Request    string             `json:"request"` // It names the CapacityRequest, which is in the gang's namespace.
	Attempt    int32              `json:"attempt"`
	PodSetHash string             `json:"podSetHash"`
	Purchases  []RequestedNodes   `json:"purchases"`
	HourlyCost snapshot.Dollars   `json:"hourlyCostMicroDollars"`
}

// Kind implements Step.
func (CreateCapacityRequest) Kind() string { return "CreateCapacityRequest" }

// String implements Step.
func (c CreateCapacityRequest) String() string {
	return fmt.Sprintf("create capacity request %s for %s: %s (%s/h)", c.Request, c.Gang, c.Nodes(), c.HourlyCost)
}

// Probes returns the tokens of the launches that go first, because the cloud is likely to refuse them. The other launches follow only if
// these succeed. Otherwise, each retry for a GPU that is sold out would launch and terminate the CPU nodes of the same gang.
func (c CreateCapacityRequest) Probes() (tokens []string) {
	for _, p := range c.Purchases {
		if p.IsProbe {
			tokens = append(tokens, p.Token)
		}
	}
	return tokens
}

// Nodes says what is bought, as in "4 x g5-xlarge, 1 x m5-large". If the nodes of a group are bought in several zones, it also names
// the zones.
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

	// GPUGroups identifies the shared GPUs that the pod gets. See snapshot.Pod.
	GPUGroups []string `json:"gpuGroups,omitempty"`

	// Claims lists the resource claims that get devices on the node before the pod is bound.
	Claims []snapshot.ClaimAllocation `json:"claims,omitempty"`
}

// PodRef names a pod.
type PodRef struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	UID       string `json:"uid"`
}

// RefOfPod returns the reference to a pod.
func RefOfPod(p *snapshot.Pod) PodRef { return PodRef{p.Namespace, p.Name, p.UID} }

// Evict evicts pods of one gang, either for another gang or because their gang cannot continue. It requires that every pod exists with
// this UID.
type Evict struct {
	Gang  snapshot.ObjectRef `json:"gang"`
	Queue string             `json:"queue"`
	Pods  []PodRef           `json:"pods"`

	// Whole is true if the gang stops. Otherwise, it continues with fewer pods.
	Whole bool `json:"whole"`
	// LowersMinimum is true if the gang continues although some of the pods belong to its minimum. Pods that move stay a part of it.
	LowersMinimum bool `json:"lowersMinimum,omitempty"`

	// Relocates is true if the pods fit elsewhere, and that capacity is kept for them.
	Relocates bool `json:"relocates,omitempty"`
	// Destinations has a place for each of them. It is empty if their nodes may have to be bought first.
	Destinations []snapshot.Place `json:"-"`

	// Beneficiary is the gang that the pods are evicted for, or zero if there is none.
	Beneficiary snapshot.ObjectRef `json:"beneficiary,omitzero"`
	// Reason is for people to read, and completes the phrase "evicted <reason>".
	Reason message.Text `json:"reason"`

	// IgnoresBudgets is set if PodDisruptionBudgets have protected the pods for as long as their queue allows.
	IgnoresBudgets bool `json:"ignoresBudgets,omitempty"`
	// HasFinished is true if the gang's work has ended, so that the eviction is no preemption.
	HasFinished bool `json:"hasFinished,omitempty"`
	// CouldNotStart is true if the gang has never worked, so that its pods have nothing to save.
	CouldNotStart bool `json:"couldNotStart,omitempty"`
	// SparesRetries is true if the controller of the pods must not count the eviction as a failure.
	SparesRetries bool `json:"sparesRetries,omitempty"`

	// Drained lists the Ray workers that are drained before any of the pods is evicted, until Deadline at the latest. A worker stays if Ray
	// refuses its drain.
	Drained []RemovedWorker `json:"drained,omitempty"`
	// Cluster is the RayCluster of the workers in Drained.
	Cluster  snapshot.ObjectRef `json:"cluster,omitzero"`
	Deadline time.Time          `json:"deadline,omitzero"`
}

// Kind implements Step.
func (Evict) Kind() string { return "Evict" }

// String implements Step.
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

// Bind binds either all of its pods or none. It requires that every pod exists with this UID and is pending, and that every node is
// usable and has free capacity.
type Bind struct {
	Gang        snapshot.ObjectRef `json:"gang"`
	Queue       string             `json:"queue"`
	Assignments []Assignment       `json:"assignments"`
}

// Kind implements Step.
func (Bind) Kind() string { return "Bind" }

// String implements Step.
func (b Bind) String() string {
	var pods []string
	for _, a := range b.Assignments {
		pods = append(pods, a.Pod+" to "+a.Node)
	}
	return fmt.Sprintf("bind %s: %s", b.Gang, strings.Join(pods, ", "))
}

// RequestState is the condition of a CapacityRequest that an UpdateCapacityRequest sets.
type RequestState string

// These are the states of a CapacityRequest that a decision can set.
const (
	RequestReady    RequestState = "Ready"    // Every node is usable.
	RequestReleased RequestState = "Released" // The gang runs on the nodes, or does not need them.
	RequestFailed   RequestState = "Failed"   // The nodes did not serve their purpose. Another attempt may follow.
)

// UpdateCapacityRequest sets a condition of a CapacityRequest. It requires that the request exists and is not in that state yet.
type UpdateCapacityRequest struct {
	Namespace string       `json:"namespace"`
	Request   string       `json:"request"`
	State     RequestState `json:"state"`
	Reason    string       `json:"reason"`
	Message   message.Text `json:"message"`
	Boots     []Boot       `json:"boots,omitempty"` // It has the boot times that could be observed.
}

// Boot is how long the nodes of one group took to become usable.
type Boot struct {
	Group    string        `json:"nodeGroup"`
	Duration time.Duration `json:"durationNanoseconds"` // This is the time from the launch until the slowest node was usable.
}

// Kind implements Step.
func (UpdateCapacityRequest) Kind() string { return "UpdateCapacityRequest" }

// String implements Step.
func (u UpdateCapacityRequest) String() string {
	return fmt.Sprintf("set capacity request %s/%s to %s, %s: %s", u.Namespace, u.Request, u.State, u.Reason, u.Message)
}

// TerminateNode terminates one named instance. It requires that the node runs only pods that belong to the node itself, that the
// instance is a member of the group, and that the group keeps its minimum size.
type TerminateNode struct {
	Group    string       `json:"nodeGroup"`
	Instance string       `json:"instance"`
	Node     string       `json:"node,omitempty"` // It is empty if the instance never became a node.
	Cause    Cause        `json:"-"`
	Reason   message.Text `json:"reason"`

	// Interrupted is true if the cloud would have terminated the instance anyway, so it was not removed for being surplus.
	Interrupted bool `json:"interrupted,omitempty"`

	// Unusable is true if no pods can be bound to the node. If that has changed by the time the step is executed, the node stays.
	Unusable bool `json:"unusable,omitempty"`
}

// Kind implements Step.
func (TerminateNode) Kind() string { return "TerminateNode" }

// String implements Step.
func (t TerminateNode) String() string {
	node := t.Node
	if node == "" {
		node = "no node"
	}
	return fmt.Sprintf("terminate %s (%s) of %s: %s", t.Instance, node, t.Group, t.Reason)
}
