package scaling

import (
	"cmp"
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Source says where a limit is set.
type Source int

// These are the places in which a limit can be set.
const (
	InConfiguration Source = iota // For a queue, this is its entry in the configuration.
	InDefaults
	InAnnotation // This is the scaling annotation on the Queue object.
	InBudgetAnnotation
)

// QueueLimits is one set of limits on the purchases for a queue and its descendants.
type QueueLimits struct {
	snapshot.PurchaseLimits

	Queue  string
	Source Source
}

// AllLimitsOf yields all limits that apply to a purchase for a queue. If there are none, nothing may be bought. path has the queue and its
// ancestors, starting with the queue itself.
//
// An entry in the configuration replaces the defaults. Each annotation replaces only the defaults that it can express: the monthly budget
// annotation replaces the default budget, and the scaling annotation replaces the rest. Setting one never lifts the other.
func AllLimitsOf(s *snapshot.Snapshot, path []string) iter.Seq[QueueLimits] {
	return func(yield func(QueueLimits) bool) {
		var isConfigured, isAnnotated, hasBudget bool
		for _, name := range path {
			var annotated, budget, configured *snapshot.PurchaseLimits
			if q := s.Queue(name); q != nil {
				annotated, budget = q.Scaling, q.MonthlyBudget
			}
			if limits, ok := s.PurchaseLimits[name]; ok {
				configured = &limits
			}
			if annotated != nil && !yield(QueueLimits{*annotated, name, InAnnotation}) ||
				budget != nil && !yield(QueueLimits{*budget, name, InBudgetAnnotation}) ||
				configured != nil && !yield(QueueLimits{*configured, name, InConfiguration}) {
				return
			}
			isConfigured, isAnnotated, hasBudget = isConfigured || configured != nil, isAnnotated || annotated != nil, hasBudget || budget != nil
		}
		if isConfigured || len(path) == 0 || s.DefaultPurchaseLimits == nil {
			return
		}
		defaults := QueueLimits{*s.DefaultPurchaseLimits, path[0], InDefaults}
		if hasBudget {
			defaults.MaxMonthlyCost = nil
		}
		if isAnnotated {
			if defaults.MaxMonthlyCost == nil {
				return
			}
			defaults.PurchaseLimits = snapshot.PurchaseLimits{MaxMonthlyCost: defaults.MaxMonthlyCost}
		}
		yield(defaults)
	}
}

// exceeded returns the limit that keeps some nodes from being bought for a queue, or nil if there is none. If several limits are exceeded,
// a queue limit of zero comes first, then a spent budget, then the limits of the node group and the cluster, and then the other limits of
// the queues.
func (l *Limits) exceeded(queues []string, g *snapshot.NodeGroup, count int) *ExceededLimit {
	e := l.exceededOfQueues(queues, g, count)
	if e != nil && e.allowsNothing() {
		return e
	}
	var queue string
	if len(queues) > 0 {
		queue = queues[0]
	}
	if spent := l.budgets.Spent(queue); spent != nil {
		e = spent.Limit()
		e.Group, e.Count = g, count
		return e
	}
	return cmp.Or(l.exceededOfCluster(g, count), e)
}

// exceededBeside is like exceeded, for a purchase that also has one node of each of some other groups. A group may be listed many times.
func (l *Limits) exceededBeside(others []*snapshot.NodeGroup, queues []string, g *snapshot.NodeGroup, count int) *ExceededLimit {
	sum := usage{nodes: map[string]int{}}
	for _, other := range others {
		sum.add(other, 1)
		l.add(queues, other, 1)
	}
	e := l.exceeded(queues, g, count)
	for _, other := range others {
		l.add(queues, other, -1)
	}
	if e == nil {
		return nil
	}
	e.OfOthers = map[LimitKind]int64{
		MaxHourlyCost: int64(sum.cost), MaxGPUsOfQueue: sum.milliGPU, MaxNodesOfCluster: int64(sum.total), MaxNewNodesPerHour: int64(sum.total),
	}[e.Kind]
	if e.Used -= e.OfOthers; e.OfOthers > 0 {
		e.OtherNodes = sum.total
	}
	return e
}

// allowsNothing reports whether the limit is zero, in which case raising other limits would not help.
func (e *ExceededLimit) allowsNothing() bool { return e.Allowed == 0 }

// exceededOfQueues returns the first limit of a queue or its ancestors that a purchase would exceed. If the same kind of limit is set more
// than once, it returns the strictest value.
func (l *Limits) exceededOfQueues(queues []string, g *snapshot.NodeGroup, count int) (first *ExceededLimit) {
	all := l.limitsAlong(queues)
	for k := range all {
		limits := &all[k]
		e := ExceededLimit{Kind: NotConfigured, Queue: limits.Queue, Source: limits.Source, Group: g, Count: count}
		if limits.Invalid == "" && !l.exceedsQueue(&e, limits.Queue, limits.PurchaseLimits) {
			continue
		}
		if first == nil || e.Allowed < first.Allowed && (e.allowsNothing() || e.Kind == first.Kind) {
			first = new(e)
		}
	}
	if len(all) == 0 && len(queues) > 0 {
		return &ExceededLimit{Kind: NotConfigured, Queue: queues[0], Group: g, Count: count}
	}
	return first
}

// limitsAlong is like AllLimitsOf, but remembers the result for each queue.
func (l *Limits) limitsAlong(path []string) []QueueLimits {
	if len(path) == 0 {
		return nil
	}
	u := l.of(path[0])
	if u.limits == nil {
		u.limits = slices.AppendSeq([]QueueLimits{}, AllLimitsOf(l.snapshot, path))
	}
	return u.limits
}
