package limits

import (
	"fmt"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Kind identifies a scaling limit.
type Kind int

// These are the kinds of scaling limits. If a purchase exceeds several limits that are set in one place, the first one is reported.
const (
	MaxNodesOfGroup Kind = iota
	MaxNodesOfCluster
	MaxGPUsOfQueue
	MaxNodesOfQueue
	MaxHourlyCost
	MaxNewNodesPerHour
	MaxMonthlyCost
	NotConfigured // The queue has no valid scaling limits, so nothing may be bought for it.

	// NumKinds is the number of kinds.
	NumKinds
)

// Unit is what a limit is measured in.
type Unit int

// These are the units of limits. GPUs are counted in thousandths, and dollars in millionths.
const (
	Nodes Unit = iota
	NodesPerHour
	GPUs
	DollarsPerHour
	DollarsPerMonth
)

// limitRule describes one kind of limit.
type limitRule struct {
	field      string
	unit       Unit
	isPerGroup bool
	// measure selects what counts against the limit. It is nil if the limit is not checked by counting nodes.
	measure func(amount) int64
	// ofQueue and ofCluster return the value of the limit, if it is set. They are nil if it cannot be set there.
	ofQueue   func(l *snapshot.PurchaseLimits, group string) (int64, bool)
	ofCluster func(l *snapshot.ClusterLimits) (int64, bool)
}

// limitRules is the table from which all scaling limits are checked, attributed to workloads, named and raised.
var limitRules = [NumKinds]limitRule{
	MaxNodesOfGroup: { // Its value depends on the other node groups. See maxNodesOf.
		field: "maxNodes", unit: Nodes, isPerGroup: true,
		measure: func(a amount) int64 { return int64(a.nodesInGroup) },
	},
	MaxNodesOfCluster: {
		field: "maxNodes", unit: Nodes,
		measure:   func(a amount) int64 { return int64(a.nodes) },
		ofCluster: func(l *snapshot.ClusterLimits) (int64, bool) { return valueOf(l.MaxNodes) },
	},
	MaxGPUsOfQueue: {
		field: "maxGPUs", unit: GPUs,
		measure: func(a amount) int64 { return a.milliGPU },
		ofQueue: func(l *snapshot.PurchaseLimits, _ string) (int64, bool) {
			gpus, isSet := valueOf(l.MaxGPUs)
			return gpus * 1000, isSet
		},
	},
	MaxNodesOfQueue: {
		field: "maxNodes", unit: Nodes, isPerGroup: true,
		measure: func(a amount) int64 { return int64(a.nodesInGroup) },
		ofQueue: func(l *snapshot.PurchaseLimits, group string) (int64, bool) {
			nodes, isSet := l.MaxNodes[group]
			return int64(nodes), isSet
		},
	},
	MaxHourlyCost: {
		field: "maxHourlyCost", unit: DollarsPerHour,
		measure:   func(a amount) int64 { return int64(a.cost) },
		ofQueue:   func(l *snapshot.PurchaseLimits, _ string) (int64, bool) { return valueOf(l.MaxHourlyCost) },
		ofCluster: func(l *snapshot.ClusterLimits) (int64, bool) { return valueOf(l.MaxHourlyCost) },
	},
	MaxNewNodesPerHour: {
		field: "maxNewNodesPerHour", unit: NodesPerHour,
		measure:   func(a amount) int64 { return int64(a.launches) },
		ofQueue:   func(l *snapshot.PurchaseLimits, _ string) (int64, bool) { return valueOf(l.MaxNewNodesPerHour) },
		ofCluster: func(l *snapshot.ClusterLimits) (int64, bool) { return valueOf(l.MaxNewNodesPerHour) },
	},
	MaxMonthlyCost: { // The ledger measures it. See Budgets.
		field: "maxMonthlyCost", unit: DollarsPerMonth,
		ofQueue:   func(l *snapshot.PurchaseLimits, _ string) (int64, bool) { return valueOf(l.MaxMonthlyCost) },
		ofCluster: func(l *snapshot.ClusterLimits) (int64, bool) { return valueOf(l.MaxMonthlyCost) },
	},
	NotConfigured: {field: "maxGPUs", unit: GPUs}, // Any limit would allow purchases, and this is the one that capmgr suggests.
}

func valueOf[T ~int | ~int64](limit *T) (value int64, isSet bool) {
	if limit == nil {
		return 0, false
	}
	return int64(*limit), true
}

// Field returns the name of the field that sets the limit.
func (k Kind) Field() string { return limitRules[k].field }

// Unit returns what the limit is measured in.
func (k Kind) Unit() Unit { return limitRules[k].unit }

// IsPerGroup reports whether the limit has a separate value for each node group.
func (k Kind) IsPerGroup() bool { return limitRules[k].isPerGroup }

// OfQueue returns the value that the limits of a queue have for the nodes of a group.
func (k Kind) OfQueue(l *snapshot.PurchaseLimits, group string) (value int64, isSet bool) {
	if read := limitRules[k].ofQueue; read != nil {
		return read(l, group)
	}
	return 0, false
}

// OfCluster returns the value of the limit for the whole cluster.
func (k Kind) OfCluster(l *snapshot.ClusterLimits) (value int64, isSet bool) {
	if read := limitRules[k].ofCluster; read != nil {
		return read(l)
	}
	return 0, false
}

// isMeasured reports whether the limit is checked by counting nodes.
func (k Kind) isMeasured() bool { return limitRules[k].measure != nil }

// measure returns how much of an amount counts against the limit.
func (k Kind) measure(a amount) int64 {
	if !k.isMeasured() {
		return 0
	}
	return limitRules[k].measure(a)
}

// CountsExistingNodes reports whether a node counts against the limit for as long as it exists.
func (k Kind) CountsExistingNodes() bool { return k.isMeasured() && k.Unit() != NodesPerHour }

// roundingError returns by how much the sum of a queue's shares may change if the same pods are counted in another order.
func (k Kind) roundingError() int64 {
	if k.Unit() == DollarsPerHour || k.Unit() == GPUs {
		return 8
	}
	return 0
}

// Value formats an amount as it is written in a setting. It rounds up, so that the setting allows at least that amount.
func (u Unit) Value(amount int64) string {
	roundedUp := func(step int64) int64 { return (amount + step - 1) / step }
	switch u {
	case DollarsPerHour:
		cents := roundedUp(10_000)
		return fmt.Sprintf("%d.%02d", cents/100, cents%100)
	case DollarsPerMonth:
		return fmt.Sprint(roundedUp(1_000_000))
	case GPUs:
		return fmt.Sprint(roundedUp(1000))
	}
	return fmt.Sprint(amount)
}

// Format prints an amount with its unit, as in "2 GPUs".
func (u Unit) Format(amount int64) string {
	switch u {
	case DollarsPerHour:
		return snapshot.Dollars(amount).String() + "/h"
	case DollarsPerMonth:
		return snapshot.Dollars(amount).String()
	case GPUs:
		return snapshot.GPU.Format(amount)
	}
	return plan.Count(int(amount), "node")
}
