package scaling

import (
	"cmp"
	"iter"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Source is where a limit is set.
type Source int

// Sources of limits.
const (
	InConfiguration Source = iota // for a queue: in its entry
	InDefaults
	InAnnotation // of the Queue
)

// QueueLimits are limits on the purchases for a queue and its descendants.
type QueueLimits struct {
	snapshot.PurchaseLimits

	Queue  string
	Source Source
}

// AllLimitsOf returns the limits that a purchase for a queue has to keep. Without any, nothing may be bought. An
// annotation replaces the defaults as an entry in the configuration does. path is the queue and its ancestors, leaf
// first.
func AllLimitsOf(s *snapshot.Snapshot, path []string) iter.Seq[QueueLimits] {
	return func(yield func(QueueLimits) bool) {
		configured := false
		for _, name := range path {
			q := s.Queue(name)
			annotated := q != nil && q.Scaling != nil
			if annotated && !yield(QueueLimits{*q.Scaling, name, InAnnotation}) {
				return
			}
			limits, ok := s.PurchaseLimits[name]
			if ok && !yield(QueueLimits{limits, name, InConfiguration}) {
				return
			}
			configured = configured || ok || annotated
		}
		if !configured && len(path) > 0 && s.DefaultPurchaseLimits != nil {
			yield(QueueLimits{*s.DefaultPurchaseLimits, path[0], InDefaults})
		}
	}
}

// exceeded returns the limit that keeps nodes from being bought for a queue, nil if none does.
func (l *Limits) exceeded(queues []string, g *snapshot.NodeGroup, count int) *ExceededLimit {
	e := l.exceededOfQueues(queues, g, count)
	if e != nil && e.allowsNothing() {
		return e
	}
	return cmp.Or(l.exceededOfCluster(g, count), e)
}

// allowsNothing reports whether raising other limits would not help.
func (e *ExceededLimit) allowsNothing() bool { return e.Allowed == 0 }

// exceededOfQueues returns the first limit of a queue or its ancestors that a purchase would exceed. Of two values
// for the same limit, it returns the stricter one.
func (l *Limits) exceededOfQueues(queues []string, g *snapshot.NodeGroup, count int) (first *ExceededLimit) {
	allowed := len(queues) == 0
	for limits := range AllLimitsOf(l.snapshot, queues) {
		allowed = true
		e := ExceededLimit{Kind: NotConfigured, Queue: limits.Queue, Source: limits.Source, Group: g, Count: count}
		if limits.Invalid == "" && !l.exceedsQueue(&e, limits.Queue, limits.PurchaseLimits) {
			continue
		}
		if first == nil || e.Allowed < first.Allowed && (e.allowsNothing() || e.Kind == first.Kind) {
			first = new(e)
		}
	}
	if !allowed {
		return &ExceededLimit{Kind: NotConfigured, Queue: queues[0], Group: g, Count: count}
	}
	return first
}
