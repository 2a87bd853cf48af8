package snapshot

import (
	"cmp"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// Node is a node of the cluster, or a node that is expected to join it (see NodeGroup.Template).
type Node struct {
	Name       string
	Group      string // Group is the name of the node group. It is empty for nodes outside the configured groups.
	InstanceID string // InstanceID is the cloud's name for the node. It is empty for nodes outside the configured groups.
	Class      string // Class is equal for nodes that no predicate of an ordinary pod can tell apart.
	Zone       string

	// Price is the hourly price of a node outside the node groups, or of a node whose price depends on its zone. It is 0 for other nodes,
	// and if no price is known.
	Price Dollars
	// PriceAssumed is true if Price comes from capmgr's own table, or could not be read again.
	PriceAssumed bool

	Allocatable       Resources
	MaxPods           int
	KubeletRejections []KubeletRejection // KubeletRejections is sorted by pod class.

	Pods []*Pod // Pods holds the unfinished pods that any scheduler has bound to the node, sorted by UID.

	// Usable is true if pods can be bound to the node. The node must be Ready and not cordoned, have no start-up taints, and advertise
	// every GPU of its instance type.
	Usable bool
	// UnusableReason is empty if the node is usable.
	UnusableReason string
	// StartupTaint is the key of the start-up taint that makes the node unusable, if that is the reason.
	StartupTaint string
	// NotReadySince is when the node stopped being Ready. It is zero if the node is Ready, or has never been.
	NotReadySince time.Time
	Cordoned      bool
	// RefusedBind is true if the API server recently refused to bind a pod here. Other nodes are preferred then.
	RefusedBind bool
	// Draining is true if the node has capmgr's taint for nodes that are about to be terminated.
	Draining bool
	// RemovalBlocked names the annotation that forbids terminating the node. It is empty if there is none.
	RemovalBlocked string

	// Interruption says why the instance will be terminated soon. It is the cloud's notice, UnhealthyGPUs or Outdated, and is empty if the
	// instance stays.
	Interruption string
	// SparedPods has the UIDs of the pods that stay in spite of the Interruption, because the provider waits for them.
	SparedPods []string
	// AwaitsSuccessor is true if some of these leave as soon as they have another place.
	AwaitsSuccessor bool
	// IsOverdue is true if they have waited for that for longer than DrainNotice, as only services do.
	IsOverdue bool
	// OutdatedSince is when the node drifted or expired. It is zero if the node is current.
	OutdatedSince time.Time
	// AwaitsLostPods is true for an empty outdated node on which a workload has lost pods that have not been replaced yet.
	AwaitsLostPods bool
	// BlockedDrain is nil unless the node is being deleted, and waits for pods that capmgr has protected.
	BlockedDrain *BlockedDrain
	// BlockedDrift is nil unless such pods keep Karpenter from replacing one of its own nodes that has drifted.
	BlockedDrift *BlockedDrain

	// AwaitedUntil is set while a new node still lacks something that its gang needs, such as a label, or while other schedulers have the
	// first turn on it. At that time the wait ends, and the node becomes usable as it is.
	AwaitedUntil time.Time

	// DrainAt is when the node is drained, ahead of the end of its Capacity Block, the start of its maintenance, or Karpenter's
	// deadline. It is zero if no end is known.
	DrainAt time.Time

	// UnhealthyGPUs lists the node's GPUs that must not be used. Allocatable does not include them.
	UnhealthyGPUs []UnhealthyGPU
	// DriverError says why the NVIDIA driver cannot be used. It is empty if the driver works, or if nothing is known.
	DriverError      string
	DriverErrorSince time.Time

	UsableSince time.Time // UsableSince is when the node became usable. It is zero unless the manager saw the node booting before that.

	// IdleSince is the time since which the node has had only pods that belong to it (Pod.BelongsToNode). It is zero if the node has other
	// pods, or has never been usable.
	IdleSince time.Time

	// GPUModel is a name such as "A10G". It is empty if it is unknown.
	GPUModel string
	// GPUModelPrice is the list price for an hour of one such GPU, or 0 if it is unknown. It only tells which of two models is the cheaper.
	GPUModelPrice Dollars

	GPUMemory int64 // GPUMemory is the memory of one GPU in bytes, or 0 if it is unknown.
	HasMIG    bool  // HasMIG is true if Allocatable counts slices of MIG devices as GPUs.
	// UnheldGPUs names the shared GPUs whose holder pod is terminating or gone, so that the kubelet may allocate them to other pods.
	UnheldGPUs []string

	// Slices holds the devices that DRA drivers announce. The objects must not be modified.
	Slices []*resourcev1.ResourceSlice
	// GPUsByClaim is true if only a DRA driver announces the GPUs, so that pods need a ResourceClaim to get them.
	GPUsByClaim bool
	// MayLackDRADriver is true for a template whose Slices are only assumed, although an earlier node of its group had no DRA driver.
	MayLackDRADriver bool

	Object *corev1.Node // Object is only for the fit check, and must not be modified.
}

// IsOutdated reports whether the node has drifted or expired.
func (n *Node) IsOutdated() bool { return !n.OutdatedSince.IsZero() }

// JustWorks reports whether a node is usable and runs work, and nothing is wrong with it or planned for it. In a busy cluster, that is true
// for nearly all nodes.
func (n *Node) JustWorks() bool {
	return n.Usable && !n.Draining && n.IdleSince.IsZero() && n.Interruption == "" && n.DriverError == "" && n.AwaitedUntil.IsZero() &&
		n.DrainAt.IsZero() && n.OutdatedSince.IsZero() && len(n.UnhealthyGPUs)+len(n.UnheldGPUs)+len(n.KubeletRejections) == 0
}

// NodePool returns the name of the node's NodePool, or "" if Karpenter does not manage the node.
func (n *Node) NodePool() string {
	if n.Object == nil {
		return ""
	}
	return n.Object.Labels["karpenter.sh/nodepool"]
}

// IsOfAutoMode reports whether EKS Auto Mode manages the node. Its Karpenter runs outside the cluster, and always gets AWS's notices.
func (n *Node) IsOfAutoMode() bool {
	return n.Object != nil && n.Object.Labels["eks.amazonaws.com/compute-type"] == "auto"
}

// UnhealthyGPUs is the Interruption of a node that is replaced because it has unhealthy GPUs.
const UnhealthyGPUs = "unhealthy-gpus"

// Outdated is the Interruption of an empty node that is replaced because its provider wants a newer one.
const Outdated = "outdated"

// UnhealthyGPU is a GPU that no pod should use.
type UnhealthyGPU struct {
	UUID    string
	Problem string
}

// String returns a text such as "GPU-5d8c1e4f is unhealthy (XID 79)".
func (g UnhealthyGPU) String() string { return g.UUID + " is unhealthy (" + g.Problem + ")" }

// UnhealthyText says what is wrong with the node's GPUs. A node can have the taint for unhealthy GPUs although no GPU is reported, for
// example if somebody set the taint by hand.
func (n *Node) UnhealthyText() string {
	if len(n.UnhealthyGPUs) == 0 {
		return "it has the taint for unhealthy GPUs"
	}
	return n.UnhealthyGPUs[0].String()
}

// NodePanic is the value of a panic that occurred while a decision was looking at one node.
type NodePanic struct {
	Node  string
	Cause any
}

// BlamePanic must be deferred. It turns a panic into a NodePanic, so that the next decision can leave the node out.
func (n *Node) BlamePanic() {
	switch cause := recover().(type) {
	case nil:
	case NodePanic:
		panic(cause)
	default:
		panic(NodePanic{Node: n.Name, Cause: cause})
	}
}

// Free returns the resources that no pod uses.
func (n *Node) Free() Resources {
	free := n.Allocatable
	for _, p := range n.Pods {
		free = free.Sub(p.Request)
	}
	return free
}

// InstanceType returns a name that is the same for equal nodes. Nodes outside a cloud have no instance type, so their GPU model is used
// instead.
func (n *Node) InstanceType() string {
	if n.Object == nil {
		return ""
	}
	return cmp.Or(n.Object.Labels[corev1.LabelInstanceTypeStable], n.Object.Labels["nvidia.com/gpu.product"])
}

// FreePods returns how many more pods the kubelet accepts.
func (n *Node) FreePods() int { return n.MaxPods - len(n.Pods) }

// Named returns a copy of a node template with the name of an expected node. The object for the fit check is renamed as well, because
// predicates look nodes up by that name.
func (n *Node) Named(name, instance string) *Node {
	named := *n
	named.Name, named.InstanceID = name, instance
	if n.Object != nil {
		object := *n.Object
		object.Name = name
		object.Labels = maps.Clone(object.Labels)
		if object.Labels == nil {
			object.Labels = map[string]string{}
		}
		object.Labels[corev1.LabelHostname] = name
		named.Object = &object
	}
	return &named
}

// RejectionOf returns the kubelet's recent rejection of a class of pods, or nil if there is none.
func (n *Node) RejectionOf(class string) *KubeletRejection {
	return rejectionOf(n.KubeletRejections, class)
}

// KubeletRejection is a class of pods that a kubelet refused to run although they fit. For a while, no such pods are bound to that node. If
// two nodes of a node group refuse them, no nodes of that group are bought for them either.
type KubeletRejection struct {
	Class  string
	Reason string // Reason is the reason that the kubelet gave.
	Until  time.Time
}

func rejectionOf(list []KubeletRejection, class string) *KubeletRejection {
	for k := range list {
		if list[k].Class == class {
			return &list[k]
		}
	}
	return nil
}

// NodeGroup is a configured set of equal nodes that a provider can scale up.
type NodeGroup struct {
	Name         string
	Provider     string // Provider is the name of the provider in the configuration.
	InstanceType string
	Zone         string
	CapacityType string // CapacityType is "on-demand", "spot" or "reserved". It is empty if it is unknown.

	GPUModel string // GPUModel is a name such as "A10G". It is empty if it is unknown.

	PlacementGroup string // PlacementGroup names the cloud's placement group, which keeps instances close together. It may be empty.

	Quota VCPUQuota // Quota is zero if it is unknown.

	ProviderTraits

	// Min and Max limit the number of instances. Each is the stricter of the configured value and the cloud's value.
	Min, Max int
	// MaxIsOfCloud is true if Max comes from the cloud, and the configuration would allow more.
	MaxIsOfCloud bool
	// MaxIsReserved is true, in an offer, if Max is what the group's capacity reservations hold.
	MaxIsReserved bool
	// Price is the hourly price of one node.
	Price Dollars
	// PriceAssumed is true if Price comes from capmgr's own table, or could not be read again.
	PriceAssumed bool
	// OnDemandPrice is what a Spot node with a published price would cost on demand. It is 0 for all other groups.
	OnDemandPrice Dollars
	// PriceUnknown is true if Price is 0 only because no price is known. Cost limits cannot be enforced then.
	PriceUnknown       bool
	ScaleDownAfterIdle time.Duration
	// ExpectedBootTime is how long a node takes from its launch until it is usable. It is the median of the observed boots, or the
	// configured value if there are none yet.
	ExpectedBootTime time.Duration
	// ObservedBoots is the number of boots on which ExpectedBootTime is based.
	ObservedBoots    int
	ProvisionTimeout time.Duration

	ProviderLimits []ProviderLimit   // ProviderLimits apply in addition to Max.
	Disruption     *DisruptionPolicy // Disruption is nil if the provider has no such policy.
	Weight         int               // Weight is the weight of its NodePool, or 0.

	Desired  int  // Desired is the desired size in the cloud. It exceeds the number of instances while another client scales the group up.
	Updating bool // Updating is true while the cloud replaces instances. It needs the new ones although no pod runs on them yet.

	// ObservationError says why the cloud could not be read. While it is set, nothing is launched or terminated.
	ObservationError string
	// LaunchFailures holds the failures since the last successful launch that affect this group: its own failures, and the failures of its
	// instance type.
	LaunchFailures []LaunchFailure
	// InterruptedAt is when the cloud last took back a Spot instance of this kind. It is zero unless that was recent.
	InterruptedAt time.Time
	// InterruptedEarly is true if such an instance had only just been launched, which shows that the pool is running out.
	InterruptedEarly bool

	// MissingResources has the declared resources that new nodes have lacked, and that the Template therefore lacks too.
	MissingResources []MissingResource

	// Zones is set, in the order of preference, if each purchase chooses its own zone. Zone is empty in that case.
	Zones []GroupZone
	// Reservations holds the group's capacity reservations that have not ended, sorted by ID.
	Reservations []CapacityReservation

	Template          *Node              // Template describes a new node as it will be once it is usable. It is nil if that is unknown.
	Instances         []Instance         // Instances is sorted by ID.
	FailedPodSets     []FailedPodSet     // FailedPodSets is sorted by hash.
	Outage            *Outage            // Outage is nil while new nodes are expected to work.
	KubeletRejections []KubeletRejection // KubeletRejections is sorted by pod class.

	// Refusals has the gangs that have had their turn in vain, because the group provided no nodes.
	Refusals []Refusal
	// ZoneOutage is an outage in one of the Zones. It is the Outage of the view of that zone.
	ZoneOutage *Outage
	// FailedZones has the zones in which no node has become usable since a purchase has failed, with the time of that purchase. The groups
	// that are likely to have the same machine image share it. It is empty if they have only one zone.
	FailedZones map[string]time.Time
}

// RejectionOf returns the recent rejection of a class of pods by the group's kubelets, or nil if there is none.
func (g *NodeGroup) RejectionOf(class string) *KubeletRejection {
	return rejectionOf(g.KubeletRejections, class)
}

// Instance returns the instance with the given ID, or nil if there is none.
func (g *NodeGroup) Instance(id string) *Instance {
	for k := range g.Instances {
		if g.Instances[k].ID == id {
			return &g.Instances[k]
		}
	}
	return nil
}

// MissingResource is a resource that the nodes of a group are not expected to have until a certain time.
type MissingResource struct {
	Name  string
	Until time.Time
}

// Instance is one machine of a node group, as the cloud reports it.
type Instance struct {
	ID       string
	Zone     string
	State    InstanceState
	Launched time.Time
	// Node is empty until the instance registers as a node.
	Node string
	// OrphanOf names the CapacityRequest for which the instance was launched, if that request no longer exists or does not know about the
	// instance.
	OrphanOf string
	// KeptUntil is set for a booting instance of a partial launch. From then on, it is terminated unless work waits for it.
	KeptUntil time.Time
	// Queue is the queue for which the instance was bought. It is empty if that is unknown.
	Queue string
	// Reserved is true if the instance runs in a CapacityReservation, which is billed even without it.
	Reserved bool
	// NotLaunched is true if the instance has only been asked for. It counts against limits, but is not billed yet.
	NotLaunched bool
}

// IsGoing reports whether the instance is being terminated or is about to be.
func (i Instance) IsGoing() bool {
	return i.State == InstanceTerminating || i.State == InstanceReleasing || i.State == InstanceDraining
}

// InstanceState is where an instance is in its life cycle.
type InstanceState string

// These are the states of an instance.
const (
	InstancePending     InstanceState = "Pending"     // The instance has been launched, but is not in service yet.
	InstanceRunning     InstanceState = "Running"     // It is in service, although its node may not have registered.
	InstanceReleasing   InstanceState = "Releasing"   // It belongs to a failed purchase, and is billed until it is terminated.
	InstanceDraining    InstanceState = "Draining"    // Its provider drains its node, which may take days. It is billed until then.
	InstanceTerminating InstanceState = "Terminating" // It is being terminated.
)

// CapacityRequest is capacity that was bought for a gang. It lasts from the purchase until the gang runs.
type CapacityRequest struct {
	Gang      GangID
	Namespace string // Namespace is the namespace of the CapacityRequest object.
	Request   string // Request is the name of that object.
	Attempt   int32
	Created   time.Time
	Launched  time.Time // Launched is when the cloud had confirmed every node. It is zero while the launch is in progress.
	Queue     string    // Queue is the queue that is charged. It is empty for nodes that a node group keeps on its own.

	// Warm is true if the nodes were bought to be kept warm. Every gang may use them, and Gang then identifies a queue, a node group or a
	// CapacityBuffer.
	Warm bool
	// EarlierRefusals counts the known requests of the same gang for which the cloud had no instances at all.
	EarlierRefusals int32
	// IsCanary is true if the node only shows whether an Outage or a Refusal is over. Such a request is also Warm.
	IsCanary bool
	// Replaces names the node whose place the nodes take, if there is one. Such a request is also Warm, and Gang identifies that node.
	Replaces string

	Nodes []RequestedNodes // Nodes is sorted by node group.

	// Ready is true if the request already says that all of its nodes are usable.
	Ready bool

	NotAccepted bool // NotAccepted is true if the provider has still not accepted the request after several minutes.
}

// RequestedNodes is the part of a request that one node group provides.
type RequestedNodes struct {
	Group     string
	Zone      string   // Zone is empty if it is unknown.
	Count     int      // Count is the number of nodes that were requested.
	Instances []string // Instances lists the IDs of the instances that exist. The rest are still being launched.
}

// Owner returns the gang for which the nodes are held, or "" if any gang may use them.
func (b *CapacityRequest) Owner() GangID {
	if b.Warm {
		return ""
	}
	return b.Gang
}

// BootingSince returns when the nodes began to boot. Until the launch is complete, it returns when they were requested.
func (b *CapacityRequest) BootingSince() time.Time {
	if b.Launched.IsZero() {
		return b.Created
	}
	return b.Launched
}

// NodeCount returns how many nodes were requested.
func (b *CapacityRequest) NodeCount() int {
	total := 0
	for _, n := range b.Nodes {
		total += n.Count
	}
	return total
}
