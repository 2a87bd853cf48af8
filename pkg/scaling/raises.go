package scaling

import (
	"fmt"
	"math"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Raise is a limit that a purchase exceeds. To is the value that would allow the purchase, in the same unit as Allowed.
type Raise struct {
	ExceededLimit

	To int64
}

// Raises returns all limits that would have to be raised for a purchase, whereas Take returns only the first one. It leaves out limits on
// new nodes per hour if waiting is enough to meet them. path has the queue and its ancestors, starting with the queue itself.
func (l *Limits) Raises(path []string, g *snapshot.NodeGroup, count int) (out []Raise) {
	nodes := int64(count)
	cost, gpus := int64(g.Price)*nodes, g.Template.Allocatable.MilliGPU*nodes
	var of QueueLimits // The zero value stands for the cluster.
	check := func(kind LimitKind, needed, allowed int64) {
		if needed > allowed {
			e := ExceededLimit{Kind: kind, Queue: of.Queue, Source: of.Source, Group: g, Count: count, Allowed: allowed}
			out = append(out, Raise{e, needed})
		}
	}
	cluster := l.snapshot.Limits
	most, providerLimit := l.maxNodesOf(g)
	if check(MaxNodesOfGroup, int64(l.Nodes(g.Name))+nodes, most); len(out) > 0 {
		out[0].ProviderLimit = providerLimit
	}
	check(MaxNodesOfCluster, int64(l.cluster.total)+nodes, allowedBy(cluster.MaxNodes))
	check(MaxHourlyCost, int64(l.cluster.cost)+cost, allowedBy(cluster.MaxHourlyCost))
	check(MaxNewNodesPerHour, nodes, allowedBy(cluster.MaxNewNodesPerHour))
	for of = range AllLimitsOf(l.snapshot, path) {
		used := l.used(of.Queue)
		if of.MaxGPUs != nil && gpus > 0 {
			check(MaxGPUsOfQueue, used.milliGPU+gpus, *of.MaxGPUs*1000)
		}
		if most, limited := of.MaxNodes[g.Name]; limited {
			check(MaxNodesOfQueue, int64(used.nodes[g.Name])+nodes, int64(most))
		}
		check(MaxHourlyCost, int64(used.cost)+cost, allowedBy(of.MaxHourlyCost))
		check(MaxNewNodesPerHour, nodes, allowedBy(of.MaxNewNodesPerHour))
	}
	if of.Queue == "" {
		of.Queue = path[0]
		check(NotConfigured, l.used(of.Queue).milliGPU+gpus, -1)
	}
	return out
}

func allowedBy[T ~int | ~int64](limit *T) int64 {
	if limit == nil {
		return math.MaxInt64
	}
	return int64(*limit)
}

// Value formats To in the way that a user would write it in the setting.
func (r *Raise) Value() string {
	switch r.Kind {
	case MaxHourlyCost:
		cents := (r.To + 9_999) / 10_000
		return fmt.Sprintf("%d.%02d", cents/100, cents%100)
	case MaxGPUsOfQueue, NotConfigured:
		return fmt.Sprint((r.To + 999) / 1000)
	}
	return fmt.Sprint(r.To)
}
