package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// ConfigurationAPIVersion is the apiVersion of a configuration file.
	ConfigurationAPIVersion = "config.capmgr.io/v1alpha1"
	// ConfigurationKind is the kind of a configuration file.
	ConfigurationKind = "CapacityManagerConfiguration"
)

// Config is the short name of CapacityManagerConfiguration in Go code.
type Config = CapacityManagerConfiguration

// CapacityManagerConfiguration configures capmgr: which pods it schedules, which node groups it scales, and the
// scaling limits of each queue. It is read from a file and never stored in the cluster.
//
// SetDefaults sets most fields that have a documented default. It leaves out those that an earlier release does not know, so
// that a stored configuration still opens after a rollback. All other nil pointers mean "no limit" or "off".
type CapacityManagerConfiguration struct {
	metav1.TypeMeta `json:",inline"`

	// SchedulerNames are the values of spec.schedulerName whose pods capmgr schedules. Default: capmgr and
	// kai-scheduler, which is the name that KubeRay can set.
	SchedulerNames []string `json:"schedulerNames,omitempty"`

	// DefaultQueue is the queue of workloads without a queue label. Without it, such workloads stay pending with
	// the reason QueueNotFound.
	DefaultQueue string `json:"defaultQueue,omitempty"`

	// Scheduling configures scheduling cycles.
	Scheduling Scheduling `json:"scheduling,omitempty,omitzero"`

	// Limits are the scaling limits of the cluster: they apply to all node groups together.
	Limits ClusterLimits `json:"limits,omitempty,omitzero"`

	// Defaults apply to queues without an entry, unless an ancestor has one.
	Defaults QueueDefaults `json:"defaults,omitempty,omitzero"`

	// NodeGroups are the node groups that capmgr scales. Pods also run on other nodes, but capmgr never adds or
	// removes those.
	NodeGroups []NodeGroup `json:"nodeGroups,omitempty"`

	// Pricing adjusts the prices of nodes.
	Pricing Pricing `json:"pricing,omitempty,omitzero"`

	// Queues configure queues by name. A queue without an entry inherits from its nearest ancestor with one, then
	// from the defaults.
	Queues map[string]QueueConfiguration `json:"queues,omitempty"`

	// Ray says which Ray workloads capmgr schedules, and configures the connection to Ray head nodes.
	Ray RayConfiguration `json:"ray,omitempty,omitzero"`

	// WorkloadKinds adds kinds whose pods are gangs, and sets the default priority of kinds. An entry for a built-in
	// kind keeps what it leaves out.
	WorkloadKinds []WorkloadKind `json:"workloadKinds,omitempty"`

	// Webhook enables the mutating webhook. Default: disabled.
	Webhook *WebhookConfiguration `json:"webhook,omitempty"`

	// GPUSharing configures pods that use a part of a GPU.
	GPUSharing GPUSharing `json:"gpuSharing,omitempty,omitzero"`

	// AWS configures the AWS client for node groups with the provider aws.
	AWS AWSConfiguration `json:"aws,omitempty,omitzero"`

	// LeaderElection names the Lease for leader election.
	LeaderElection LeaderElection `json:"leaderElection,omitempty,omitzero"`

	// CloudPollInterval is the time between two reads of the node groups from the cloud. Default: 10s.
	CloudPollInterval *metav1.Duration `json:"cloudPollInterval,omitempty"`

	// Deprecated: Use CloudPollInterval.
	ObserveInterval *metav1.Duration `json:"observeInterval,omitempty" renamedTo:"cloudPollInterval"`
}

// Scheduling configures scheduling cycles.
type Scheduling struct {
	// MarkUnschedulable gives all waiting pods the condition PodScheduled with the reason Unschedulable, as
	// kube-scheduler does. Cluster Autoscaler and Karpenter add nodes for such pods regardless of queues and limits, so
	// set it only if neither runs in the cluster. Default: false.
	MarkUnschedulable bool `json:"markUnschedulable,omitempty"`

	// WaitForConfigMaps keeps a pod pending until the ConfigMaps that it requires exist, as KAI Scheduler does.
	// Otherwise the pod holds its GPUs while the kubelet waits for them. The chart then allows capmgr to list the
	// ConfigMaps of all namespaces. Default: false.
	WaitForConfigMaps bool `json:"waitForConfigMaps,omitempty"`

	// QueueOrder is the order of the gangs that have the same queue and priority. With SmallFirst, a gang counts as created
	// one hour later for each GPU-hour that it is expected to use, but at most 24 hours later. FIFO is the order of KAI
	// Scheduler. Default: SmallFirst.
	QueueOrder QueueOrder `json:"queueOrder,omitempty"`

	// TimeBasedFairShare gives a smaller fair share to queues that have used more of the cluster recently. Set it to {} for
	// the defaults of KAI Scheduler. Default: disabled.
	TimeBasedFairShare *TimeBasedFairShare `json:"timeBasedFairShare,omitempty"`
	// MaxEvictionsPerCycle is the number of pods that one cycle evicts at most. The evictions for one gang are not
	// split: a cycle exceeds the limit if a single gang needs more. Default: 256.
	MaxEvictionsPerCycle *int32 `json:"maxEvictionsPerCycle,omitempty"`

	// Deprecated: Use MaxEvictionsPerCycle.
	MaxVictims *int32 `json:"maxVictims,omitempty" renamedTo:"maxEvictionsPerCycle"`

	// CycleTimeout is the longest time that one cycle may take. The next cycle continues with the remaining gangs.
	// After a cycle that reaches it without a step, the time doubles, up to 16 times this value. Default: 1s.
	CycleTimeout *metav1.Duration `json:"cycleTimeout,omitempty"`

	// Deprecated: Use CycleTimeout.
	DecisionBudget *metav1.Duration `json:"decisionBudget,omitempty" renamedTo:"cycleTimeout"`

	// MoveCheckpointedWork lets capmgr restart preemptible workloads with the annotation capmgr.io/checkpoint-time on other
	// nodes, if that empties a node and saves more than the restart costs. Default: true.
	MoveCheckpointedWork *bool `json:"moveCheckpointedWork,omitempty"`
	// Consolidation moves pods off expensive nodes so that the nodes can be removed. Default: disabled.
	Consolidation *Consolidation `json:"consolidation,omitempty"`

	// Deprecated: Use Consolidation.
	ConsolidateAbove *Dollars `json:"consolidateAbove,omitempty" renamedTo:"consolidation.minNodeHourlyCost"`
}

// QueueOrder is an order of the gangs within a queue.
type QueueOrder string

const (
	// SmallFirst lets small gangs pass large ones that were created a little earlier.
	SmallFirst QueueOrder = "SmallFirst"
	// FIFO tries gangs in the order of their creation.
	FIFO QueueOrder = "FIFO"
)

// Consolidation moves elastic workers and preemptible single pods that will be replaced off a node if other nodes have
// capacity for all of them. Moved pods are restarted.
type Consolidation struct {
	// MinNodeHourlyCost is the lowest price, in dollars per hour, of the nodes to consolidate.
	MinNodeHourlyCost Dollars `json:"minNodeHourlyCost"`
}

// ClusterLimits are scaling limits for all node groups together. Other nodes do not count.
type ClusterLimits struct {
	// MaxNodes is the maximum number of nodes, including those being provisioned. Default: no limit.
	MaxNodes *int32 `json:"maxNodes,omitempty"`

	// MaxHourlyCost is the maximum cost of these nodes in dollars per hour. Default: no limit.
	MaxHourlyCost *Dollars `json:"maxHourlyCost,omitempty"`

	// MaxMonthlyCost is the budget of the cluster in dollars per calendar month, in UTC. When it is spent, no nodes are
	// bought and no preemptible workloads start. Unlike the other limits, it counts all nodes that have a price. Default:
	// no limit.
	MaxMonthlyCost *Dollars `json:"maxMonthlyCost,omitempty"`

	// MaxNewNodesPerHour is the maximum number of nodes launched within 60 minutes, including those that failed or
	// were removed again. Default: no limit.
	MaxNewNodesPerHour *int32 `json:"maxNewNodesPerHour,omitempty"`
	// MaxSparePercent is the largest share of the hourly cost that spare GPUs may have at any moment. capmgr keeps a few
	// GPUs free while work keeps arriving, unless the cluster has a CapacityBuffer. 0 turns that off. Default: 20.
	MaxSparePercent *int32 `json:"maxSparePercent,omitempty"`
}

// Pricing adjusts the prices of nodes to what you pay.
type Pricing struct {
	// DiscountFactor multiplies the prices that the cloud lists, in the ledger and in all limits on cost. Use 0.72 for a
	// discount of 28 percent. It does not apply to a configured hourlyPrice. Default: 1.
	DiscountFactor *float64 `json:"discountFactor,omitempty"`

	// Nodes are the prices that the ledger uses for nodes outside of the node groups. The first entry that matches a node
	// applies. Default: the on-demand price in us-east-1 for EC2 instance types with GPUs, and no cost for other nodes.
	Nodes []NodePrice `json:"nodes,omitempty"`
}

// NodePrice is the price of some nodes that capmgr did not buy.
type NodePrice struct {
	// NodeSelector has labels that the nodes must have.
	NodeSelector map[string]string `json:"nodeSelector"`

	// HourlyPrice is the price of one node in dollars per hour.
	HourlyPrice Dollars `json:"hourlyPrice"`
}

// RayConfiguration says which Ray workloads capmgr schedules, and configures the connection to Ray head nodes.
type RayConfiguration struct {
	// Namespaces are those whose Ray workloads capmgr schedules. In other namespaces, it only schedules Ray pods whose
	// manifest sets a scheduler name of capmgr. Default: all.
	Namespaces []string `json:"namespaces,omitempty"`

	// QueryHeads lets capmgr read resource demand and idle workers from the heads of RayClusters, and drain workers
	// before it removes them. Without it, capmgr only uses the specs. Default: true.
	QueryHeads *bool `json:"queryHeads,omitempty"`

	// Deprecated: Use QueryHeads.
	AskHeads *bool `json:"askHeads,omitempty" renamedTo:"queryHeads"`

	// TLS configures the client certificate for heads with RAY_USE_TLS. Without it, those heads are not queried.
	TLS *RayTLS `json:"tls,omitempty"`
}

// Schedules reports whether capmgr schedules the Ray workloads of a namespace, also if their manifests do not name its
// scheduler.
func (r *RayConfiguration) Schedules(namespace string) bool {
	return len(r.Namespaces) == 0 || slices.Contains(r.Namespaces, namespace)
}

// RayTLS names the PEM files of the client certificate for Ray heads.
type RayTLS struct {
	// CAFile is the path of the CA certificates that verify the heads.
	CAFile string `json:"caFile"`
	// CertFile is the path of the client certificate.
	CertFile string `json:"certFile"`
	// KeyFile is the path of the private key.
	KeyFile string `json:"keyFile"`
}

// WebhookConfiguration configures the server of the mutating webhook. capmgr creates and renews its certificate in the
// Secret capmgr-webhook.
type WebhookConfiguration struct {
	// Port is the port that the webhook listens on. Default: 9443.
	Port int32 `json:"port,omitempty"`

	// Service is the name of the Service in front of the webhook, in the namespace of the Lease. Default:
	// capmgr-webhook.
	Service string `json:"service,omitempty"`

	// Hosts are additional DNS names or IP addresses for the certificate.
	Hosts []string `json:"hosts,omitempty"`

	// ScheduleByQueueLabel lets capmgr schedule every workload whose top object has a queue label, such as a TrainJob. Pods
	// that name another scheduler keep it. Set it through the chart, which then registers another webhook. Default: false.
	ScheduleByQueueLabel bool `json:"scheduleByQueueLabel,omitempty"`
}

// SchedulesByQueueLabel reports whether the webhook is enabled, and hands workloads with a queue label to capmgr.
func (w *WebhookConfiguration) SchedulesByQueueLabel() bool {
	return w != nil && w.ScheduleByQueueLabel
}

// GPUSharing configures pods that use a part of a GPU.
type GPUSharing struct {
	// RuntimeClassName is the RuntimeClass of NVIDIA's container runtime, such as nvidia. Pods that share a GPU get it
	// if they have none. Default: none, for nodes on which this runtime is the default, such as those of EKS.
	RuntimeClassName string `json:"runtimeClassName,omitempty"`
}

// LeaderElection names the Lease for leader election.
type LeaderElection struct {
	// Namespace is the namespace of the Lease. Default: capmgr-system.
	Namespace string `json:"namespace,omitempty"`
	// Name is the name of the Lease. Default: capmgr.
	Name string `json:"name,omitempty"`
}

// AWSConfiguration configures the AWS client. Credentials come from the environment of the pod, such as IRSA or EKS
// Pod Identity.
type AWSConfiguration struct {
	// Region is the AWS region, such as us-east-1. Default: AWS_REGION.
	Region string `json:"region,omitempty"`

	// Endpoint replaces the endpoints of all AWS services by one, for tests. VPC endpoints with private DNS names need
	// no setting. Default: AWS_ENDPOINT_URL, or the public endpoints.
	Endpoint string `json:"endpoint,omitempty"`

	// ClusterName is the value of the tag capmgr.io/cluster on launched instances. The IAM policies in deploy/eks
	// require it.
	ClusterName string `json:"clusterName,omitempty"`

	// InterruptionQueue is the name of the SQS queue to which EventBridge sends notices of interrupted instances.
	// capmgr moves the pods of these instances to other nodes. Default: none.
	InterruptionQueue string `json:"interruptionQueue,omitempty"`

	// EvictOnRebalanceRecommendation also moves the pods of spot instances that AWS only considers more likely to be
	// interrupted. Many of these instances keep running. Default: false.
	EvictOnRebalanceRecommendation bool `json:"evictOnRebalanceRecommendation,omitempty"`
}
