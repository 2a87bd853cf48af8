package snapshot

import (
	"cmp"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
)

// Node is a machine of the cluster, or one that is expected (see NodeGroup.Template).
type Node struct {
	Name       string
	Group      string // name of its node group; "" for nodes outside the configured groups
	InstanceID string // the cloud's name for it; "" outside the configured groups
	Class      string // equal for nodes that no predicate of an ordinary pod can tell apart
	Zone       string

	// Price is the configured hourly price of a node outside the node groups. It is 0 if none is configured.
	Price Dollars

	Allocatable       Resources
	MaxPods           int
	KubeletRejections []KubeletRejection // by pod class

	Pods []*Pod // bound here and not finished, of all schedulers, by UID

	// Usable says that pods can be bound here: the node is Ready, not cordoned, without start-up taints, and
	// advertises every GPU of its instance type.
	Usable         bool
	UnusableReason string    // "" if it is usable
	StartupTaint   string    // the key of the taint that is the UnusableReason, if any
	NotReadySince  time.Time // when a node that was Ready stopped being so; zero: it is Ready, or never was
	Cordoned       bool
	RefusedBind    bool   // the API server recently refused to bind a pod to it: other nodes come first
	Draining       bool   // it has capmgr's taint for nodes that are about to be terminated
	RemovalBlocked string // the annotation that forbids terminating it; empty if it may be terminated

	// why its instance will be terminated soon: the notice of the cloud, or UnhealthyGPUs; "" if it will not
	Interruption string

	// a new node lacks what its gang needs, and is usable as it is from then on; zero: it does not
	AwaitedUntil time.Time

	DrainAt time.Time // before its Capacity Block ends or its maintenance begins; zero: no end is known

	UnhealthyGPUs    []UnhealthyGPU // part of those that the node has; Allocatable is without them
	DriverError      string         // why NVIDIA's driver cannot be used; "" if it can, or that is unknown
	DriverErrorSince time.Time

	UsableSince time.Time // when it was first seen usable after it was seen booting; zero otherwise

	// since when it has only pods that belong to the node; zero: it has others, or was not usable yet
	IdleSince time.Time

	GPUMemory  int64    // bytes of one GPU; 0: unknown
	HasMIG     bool     // Allocatable counts the slices of its MIG devices as GPUs
	UnheldGPUs []string // groups of shared GPUs that the kubelet may give to other pods, because their holder is gone

	Slices      []*resourcev1.ResourceSlice // with the devices that DRA drivers announce; never changed
	GPUsByClaim bool                        // only a DRA driver announces its GPUs: pods need a ResourceClaim for them

	Object *corev1.Node // for the fit check only; never changed
}

// UnhealthyGPUs is the Interruption of a node that is replaced because of them.
const UnhealthyGPUs = "unhealthy-gpus"

// Outdated is the Interruption of an empty node that is replaced because its provider wants a newer one.
const Outdated = "outdated"

// UnhealthyGPU is a GPU that no pod should use.
type UnhealthyGPU struct {
	UUID    string
	Problem string
}

// String is "GPU-5d8c1e4f is unhealthy (XID 79)".
func (g UnhealthyGPU) String() string { return g.UUID + " is unhealthy (" + g.Problem + ")" }

// UnhealthyText says what is wrong with the GPUs of a node. The taint of an interruption may be there without any
// report, as when it was set by hand.
func (n *Node) UnhealthyText() string {
	if len(n.UnhealthyGPUs) == 0 {
		return "it has the taint for unhealthy GPUs"
	}
	return n.UnhealthyGPUs[0].String()
}

// NodePanic is the value of a panic while a decision looked at one node.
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

// InstanceType returns what is equal for equal nodes: outside of a cloud, the model of the GPUs.
func (n *Node) InstanceType() string {
	if n.Object == nil {
		return ""
	}
	return cmp.Or(n.Object.Labels[corev1.LabelInstanceTypeStable], n.Object.Labels["nvidia.com/gpu.product"])
}

// FreePods returns how many more pods the kubelet accepts.
func (n *Node) FreePods() int { return n.MaxPods - len(n.Pods) }

// Named returns a copy of a template under the name of a node that is expected. The object for the fit check
// gets the name as well: predicates look nodes up by it.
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

// RejectionOf returns the recent rejection of pods of a class by the node's kubelet, nil if there is none.
func (n *Node) RejectionOf(class string) *KubeletRejection {
	return rejectionOf(n.KubeletRejections, class)
}

// KubeletRejection is a class of pods that a kubelet refused to run although they fit. They are not bound there
// for a while. If two nodes of a group refuse them, no nodes of the group are bought for them.
type KubeletRejection struct {
	Class  string
	Reason string // as the kubelet gave it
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
	Provider     string // as configured
	InstanceType string
	Zone         string
	CapacityType string // "on-demand", "spot" or "reserved"; "" if unknown

	PlacementGroup string // that the cloud launches its instances into, close to each other; "" if there is none

	ProviderTraits

	Min, Max           int     // instances: the narrower of configuration and cloud
	MaxIsOfCloud       bool    // the configuration allows more
	MaxIsReserved      bool    // in an offer: Max is what its capacity reservations hold
	Price              Dollars // per node and hour
	PriceUnknown       bool    // Price is 0 because none is known; cost limits would not hold
	ScaleDownAfterIdle time.Duration
	ExpectedBootTime   time.Duration // from launch to usable: observed, or configured while ObservedBoots is 0
	ObservedBoots      int           // boots that ExpectedBootTime is the median of
	ProvisionTimeout   time.Duration

	ProviderLimits []ProviderLimit // apply in addition to Max

	Desired  int  // the group's desired size; above the instances there are while another client scales it up
	Updating bool // the cloud replaces instances, and needs new ones although no pod runs there yet

	ObservationError string          // why the cloud could not be read; nothing is launched or terminated then
	LaunchFailures   []LaunchFailure // since the last launch: of its instance type and zone, its quota, and itself
	InterruptedAt    time.Time       // when the cloud last took back such a Spot instance; zero: not recently

	Zones        []GroupZone           // by name, if each purchase chooses one; Zone is "" then
	Reservations []CapacityReservation // that its instances run in, and that have not ended; by ID

	Template          *Node              // a node as it will be once it is usable; nil: unknown
	Instances         []Instance         // by ID
	FailedPodSets     []FailedPodSet     // by hash
	KubeletRejections []KubeletRejection // by pod class
}

// RejectionOf returns the recent rejection of pods of a class by kubelets of the group, nil if there is none.
func (g *NodeGroup) RejectionOf(class string) *KubeletRejection {
	return rejectionOf(g.KubeletRejections, class)
}

// Instance returns an instance by ID, nil if there is none.
func (g *NodeGroup) Instance(id string) *Instance {
	for k := range g.Instances {
		if g.Instances[k].ID == id {
			return &g.Instances[k]
		}
	}
	return nil
}

// Instance is one machine of a node group, as the cloud reports it.
type Instance struct {
	ID       string
	Zone     string
	State    InstanceState
	Launched time.Time
	Node     string // "" until it registers as a node
	OrphanOf string // the CapacityRequest that it was launched for, if that no longer exists or does not know it
	Queue    string // that it was bought for; "" if that is unknown
	Reserved bool   // it runs in a CapacityReservation, which is billed also without it
}

// IsGoing reports whether the instance is terminated, or will be.
func (i Instance) IsGoing() bool {
	return i.State == InstanceTerminating || i.State == InstanceReleasing
}

// InstanceState is the state of an instance.
type InstanceState string

// States of an instance.
const (
	InstancePending     InstanceState = "Pending"     // launched, not in service
	InstanceRunning     InstanceState = "Running"     // in service; its node may still be missing
	InstanceReleasing   InstanceState = "Releasing"   // of a failed purchase; billed until it is terminated
	InstanceTerminating InstanceState = "Terminating" // being terminated
)

// FailedPodSet is pods that did not fit on nodes of the group that were bought for them.
type FailedPodSet struct {
	PodSetHash string // Gang.PodSetHash
	Last       time.Time
	Count      int  // of failed purchases
	TimedOut   bool // the nodes did not become usable in time; otherwise the pods did not fit them

	Group string    // This is the name of the node group.
	Said  Quotation // This is why the last purchase failed.
}

// CapacityRequest is capacity that was bought for a gang, from the purchase until the gang runs.
type CapacityRequest struct {
	Gang      GangID
	Namespace string // of the CapacityRequest
	Request   string // name of the CapacityRequest
	Attempt   int32
	Created   time.Time
	Launched  time.Time // when the cloud had confirmed every node; zero while it is being asked
	Queue     string    // that is charged; "" for nodes that a node group keeps by itself

	// bought to keep nodes warm: every gang may use them, and Gang is the queue, node group or CapacityBuffer
	Warm bool

	Nodes []RequestedNodes // by node group

	// Ready is true if the request already says that all of its nodes are usable.
	Ready bool

	NotAccepted bool // the provider has not accepted the request for some minutes
}

// RequestedNodes is the part of a request that one node group provides.
type RequestedNodes struct {
	Group     string
	Zone      string   // "" if it is unknown
	Count     int      // requested
	Instances []string // that exist, by ID; the others are being launched
}

// Owner returns the gang that the nodes are reserved for; "" for any.
func (b *CapacityRequest) Owner() GangID {
	if b.Warm {
		return ""
	}
	return b.Gang
}

// BootingSince returns when the nodes began to boot; before they do, when they were requested.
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
