// Package snapshot defines the input of a scheduling decision as plain values.
//
// A Snapshot is immutable once it is built. It contains no client, clock or function, and all its lists have a fixed order, so the same
// cluster always gives the same snapshot. Pod and Node carry their Kubernetes API objects only for the fit check. Accounting and ordering
// use the integer fields.
package snapshot

import (
	"cmp"
	"slices"
	"time"

	resourcev1 "k8s.io/api/resource/v1"

	"github.com/capmgr/capmgr/pkg/model/message"
)

// Snapshot is one consistent view of the nodes, queues, gangs and node groups of a cluster.
type Snapshot struct {
	Rev uint64    // Rev increases with every observed change.
	Now time.Time // Now is the only clock that a decision has.

	// NextOverdue is when the next terminating pod becomes slow or stuck, or when a lowered PriorityClass takes effect. It is zero if
	// neither is going to happen.
	NextOverdue time.Time

	// CloudPollInterval is how often the cloud is read, and therefore how old the lists of instances may be.
	CloudPollInterval time.Duration

	// Patience is how long a state that should pass by itself may last before it is reported.
	Patience time.Duration
	// InTransit has the time since which each gang has been starting or stopping, according to the earlier plans. It affects no decision.
	InTransit map[GangID]time.Time
	// Shortfalls has the running gangs that have recently failed to get a further pod. It affects no decision either.
	Shortfalls map[GangID]Shortfall

	Nodes            []*Node            // Nodes is sorted by name.
	Gangs            []*Gang            // Gangs is sorted by ID.
	Queues           []*Queue           // Queues is sorted by name.
	NodeGroups       []*NodeGroup       // NodeGroups is sorted by name.
	CapacityRequests []*CapacityRequest // CapacityRequests is sorted by gang, and then by name.

	// Buffers holds the CapacityBuffers for capmgr, sorted by ID. Each describes pods that do not exist, and for which capacity is kept
	// free.
	Buffers []Buffer
	// RecentStarts lists the starts of GPU pods within the last DemandWindow, oldest first. It is filled only if a Buffer has a
	// SpareFactor.
	RecentStarts []Start

	// Autoscaler adds the nodes that capmgr does not buy.
	Autoscaler Autoscaler

	// DeviceClasses is sorted by name.
	DeviceClasses []*resourcev1.DeviceClass
	// AllocatedClaims holds the claims whose devices are in use, sorted by namespace and name.
	AllocatedClaims []*resourcev1.ResourceClaim
	// UnusedClaims holds the claims that are still allocated although their pods have finished, in the same order.
	UnusedClaims []*resourcev1.ResourceClaim

	// StartEstimates says when waiting gangs start according to the last forecast, or why that is not known.
	StartEstimates map[GangID]StartEstimate

	// Promises has the last plan's promises, sorted by gang.
	Promises []Promise `json:"-"`
	// Relocations holds the pods that were evicted because they fit elsewhere, and that do not run there yet.
	Relocations []*Relocation
	// Renewals is keyed by the name of the node that is replaced.
	Renewals map[string]Renewal
	// RecentPurchases lists the purchases within the last PurchaseWindow, oldest first.
	RecentPurchases []RecentPurchase
	// Spot is what the Spot instances of the node groups have gone through.
	Spot SpotRecord

	// ShortLivedPods records, for each namespace, when users recently deleted pods within seconds of their start. The oldest time comes
	// first.
	ShortLivedPods map[string][]time.Time

	RejectedPods []RejectedPod // RejectedPods holds the rejections by kubelets that no decision has seen yet.
	BrokenNodes  []string      // BrokenNodes is the sorted list of nodes that have a GPU in need of repair, in node groups with autoRepair.
	Remedies     Remedies      // Remedies is what the last decision chose to do about faulty nodes.

	// Admissions covers the running gangs whose labels have changed since their admission. The oldest change comes first.
	Admissions []Admission
	// MissingQueues records when each queue went missing in which gangs are still running, or which is among MissingWarmQueues.
	MissingQueues map[string]time.Time
	// LastStarts records, for each queue, when one of its pods was last bound.
	LastStarts map[string]time.Time
	// UserStarts has an entry for each queue in which a gang has named its user.
	UserStarts map[string]UserStarts

	// PastUsage comes from the ledger. It is nil until the ledger has been read.
	PastUsage *PastUsage
	// ReplicaLosses has the time at which each non-preemptible service last lost a pod, if that was recent. The key is Gang.ReplacedBy.
	ReplicaLosses map[string]time.Time
	// PausedWhileRunning has the workloads that have had running pods since they got their own pause. The key is Gang.ReplacedBy.
	PausedWhileRunning map[string]bool
	// PausedServices has the size that each paused service had when its pause began. The key is the UID of Gang.RootOwner.
	PausedServices map[string]ServiceSize
	// Losses is keyed by Gang.ReplacedBy.
	Losses map[string]Loss
	// MovedPods has the time of the move for each pod that has replaced a moved one within RestAfterMove. The key is its UID.
	MovedPods map[string]time.Time

	// KValue is how much PastUsage changes the fair shares. It is 0 if the time-based fair share is off.
	KValue float64

	SystemNamespace string // SystemNamespace is the namespace for CapacityRequests that belong to no workload.

	// WarmPurchaseAttempts counts the purchases made so far to keep nodes warm. The key is the UID of the queue, node group,
	// CapacityBuffer or replaced node.
	WarmPurchaseAttempts map[string]int32

	// WorkBudget limits how many nodes and victims one decision evaluates before it stops looking for victims and for nodes to buy. 0 means
	// that there is no limit. See plan.Plan.Truncated.
	WorkBudget int64

	Scheduling Scheduling
	Limits     ClusterLimits

	// GroupsWithoutNotices names the node groups whose Spot instances end before capmgr hears of it, unless Karpenter manages them.
	GroupsWithoutNotices []string
	// KarpenterGetsNotices is true if the cluster's Karpenter is known to have an interruption queue.
	KarpenterGetsNotices bool

	// DefaultPurchaseLimits applies as far as the limits of a queue and its ancestors do not replace it. If it is nil, nothing is bought for
	// queues that have no settings of their own and inherit none.
	DefaultPurchaseLimits *PurchaseLimits

	PurchaseLimits map[string]PurchaseLimits // PurchaseLimits holds the configured limits by queue name. Other queues have no entry.
}

// StartEstimate says when a waiting gang is expected to start. The estimate can change if running work ends early, or if more work is
// submitted.
type StartEstimate struct {
	At time.Time // At is zero if the time is unknown.

	// After is what has to happen first, as in "starts when job/ml/sweep ends, by its deadline". It is empty if only
	// the time is known.
	After message.Text
	// UnknownEnd names a running workload, such as "job/ml/sweep", that has to end first and whose end is unknown.
	UnknownEnd string
}

// Scheduling has the settings that switch or tune a part of the decision.
type Scheduling struct {
	// MinConsolidationPrice is the lowest hourly price at which a node is emptied and terminated if its pods fit on other nodes. 0 turns
	// consolidation off.
	MinConsolidationPrice Dollars
	// MovesCheckpointedWork allows emptying any node whose gangs save their work when they are evicted.
	MovesCheckpointedWork bool

	// KeepsOutdatedNodes is true if nothing is done to empty the nodes that are due to be replaced.
	KeepsOutdatedNodes bool
	// UnreadyNodeTimeout is how long a node with pods may be not ready before it is terminated. 0 means forever.
	UnreadyNodeTimeout time.Duration
	// EndsBlockingNodes is true if such a node goes sooner when it only keeps its deleted pods from being replaced.
	EndsBlockingNodes bool

	// NonPreemptibleEvictsFirst is true if non-preemptible gangs evict before they consider new nodes.
	NonPreemptibleEvictsFirst bool
	// MaxEvictions is the most pods that one decision evicts, or 0 if there is no limit. The evictions for a single gang are never split up
	// because of it.
	MaxEvictions int
}

// ClusterLimits apply to the whole cluster.
type ClusterLimits struct {
	MaxNodes      *int     // MaxNodes limits the running and upcoming nodes of the configured groups. It is nil if there is no limit.
	MaxHourlyCost *Dollars // MaxHourlyCost limits what those nodes cost. It is nil if there is no limit.

	// MaxMonthlyCost limits all that the ledger charges in a calendar month. It is nil if there is no limit.
	MaxMonthlyCost *Dollars

	// MaxNewNodesPerHour limits the nodes bought within any PurchaseWindow, including nodes that are gone again. It is nil if there is no
	// limit.
	MaxNewNodesPerHour *int
}

// PurchaseLimits say what may be bought for a queue and its descendants, counting both running and upcoming nodes. They also limit
// which work starts on existing billed nodes.
type PurchaseLimits struct {
	// MinGPUs is the number of whole GPUs that are kept warm for the queue.
	MinGPUs int64
	// MaxGPUs is in whole GPUs. It is nil if there is no limit.
	MaxGPUs *int64
	// MaxHourlyCost is nil if there is no limit.
	MaxHourlyCost *Dollars
	// MaxNodes limits the nodes of each node group. A group without an entry has no limit.
	MaxNodes map[string]int
	// NodeGroups lists the groups in order of preference. If it is empty, the cheapest groups that fit are used.
	NodeGroups []string
	// TiedNodeGroups has the entries of NodeGroups that have the same preference as the entry before them.
	TiedNodeGroups []string
	// SpotPolicy is empty if it is inherited.
	SpotPolicy SpotPolicy

	// MaxMonthlyCost limits what the ledger charges in a calendar month. Unlike the other limits, it also keeps preemptible
	// work off free capacity. It is nil if there is no limit.
	MaxMonthlyCost *Dollars

	// MaxNewNodesPerHour limits the nodes bought within any PurchaseWindow. It is nil if there is no limit.
	MaxNewNodesPerHour *int

	// PreemptionDelay is how long a preemptible gang waits for nodes that are booting or can be bought before it evicts others. The delay
	// starts again with each purchase for the gang.
	PreemptionDelay time.Duration
	// NoPreemptionDelay is true if PreemptionDelay is explicitly configured as 0, in which case no delay is inherited.
	NoPreemptionDelay bool

	// LiftsDefaults is true for an empty section of the configuration, under which none of the default limits applies.
	LiftsDefaults bool

	Invalid string // Invalid says why the limits cannot be read. While it is set, nothing is bought.
}

// LimitsCost reports whether the cluster or any queue has a limit on hourly or monthly cost.
func (s *Snapshot) LimitsCost() bool {
	return s.Limits.MaxHourlyCost != nil || s.HasMonthlyBudget() ||
		s.anyQueue(func(l *PurchaseLimits) bool { return l.MaxHourlyCost != nil })
}

// HasMonthlyBudget reports whether the cluster or any queue has a limit on monthly cost.
func (s *Snapshot) HasMonthlyBudget() bool {
	return s.Limits.MaxMonthlyCost != nil || s.anyQueue(func(l *PurchaseLimits) bool { return l.MaxMonthlyCost != nil })
}

// anyQueue reports whether the limits of any queue meet a condition, wherever they are set.
func (s *Snapshot) anyQueue(condition func(*PurchaseLimits) bool) bool {
	meets := func(l *PurchaseLimits) bool { return l != nil && condition(l) }
	var limits PurchaseLimits // One variable for all entries saves an allocation for each.
	for _, limits = range s.PurchaseLimits {
		if meets(&limits) {
			return true
		}
	}
	return meets(s.DefaultPurchaseLimits) ||
		slices.ContainsFunc(s.Queues, func(q *Queue) bool { return meets(q.Scaling) || meets(q.MonthlyBudget) })
}

// Node returns the node with the given name, or nil if there is none.
func (s *Snapshot) Node(name string) *Node {
	return find(s.Nodes, name, func(n *Node) string { return n.Name })
}

// Gang returns the gang with the given ID, or nil if there is none.
func (s *Snapshot) Gang(id GangID) *Gang {
	return find(s.Gangs, id, func(g *Gang) GangID { return g.ID })
}

// QueueNames returns the names of all queues.
func (s *Snapshot) QueueNames() (names []string) {
	for _, q := range s.Queues {
		names = append(names, q.Name)
	}
	return names
}

// Queue returns the queue with the given name, or nil if there is none.
func (s *Snapshot) Queue(name string) *Queue {
	return find(s.Queues, name, func(q *Queue) string { return q.Name })
}

// NodeGroup returns the node group with the given name, or nil if there is none.
func (s *Snapshot) NodeGroup(name string) *NodeGroup {
	return find(s.NodeGroups, name, func(g *NodeGroup) string { return g.Name })
}

// find looks a value up in a list that is sorted by key.
func find[T any, K cmp.Ordered](list []*T, key K, keyOf func(*T) K) *T {
	at, found := slices.BinarySearchFunc(list, key, func(v *T, key K) int { return cmp.Compare(keyOf(v), key) })
	if !found {
		return nil
	}
	return list[at]
}

// Diff compares two lists that are sorted by key. It calls removed for each value that is only in the first list, and added for each value
// that is only in the second. Values are compared by pointer, so a value that has changed is first removed and then added.
func Diff[T any, K cmp.Ordered](before, after []*T, keyOf func(*T) K, removed, added func(*T)) {
	k := 0
	for _, v := range after {
		for k < len(before) && before[k] != v && keyOf(before[k]) <= keyOf(v) {
			removed(before[k])
			k++
		}
		if k < len(before) && before[k] == v {
			k++
			continue
		}
		added(v)
	}
	for _, v := range before[k:] {
		removed(v)
	}
}
