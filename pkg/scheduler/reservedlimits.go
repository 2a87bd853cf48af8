package scheduler

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// reservedLimit is the part of a queue's limit that a gang with a reservation will need. Its nodes would be of no use without it.
type reservedLimit struct {
	gang  *gang.Info
	queue *queue.Queue
	// needed is what the gang requests beyond what the work that it waits for will free.
	needed snapshot.Resources
	// latestEnd is the time by which work has to end in order to use that part.
	latestEnd time.Time
}

// reserveLimits keeps room within the limits of an item's queues, for the time when all gangs up to the given one have ended.
func (rs *reserver) reserveLimits(item *queue.Item, after *gang.Info, latestEnd time.Time) {
	ending := rs.endingGangs()
	ending = ending[:slices.Index(ending, after)+1]
	for q := rs.queues.ByName[item.Gang.Queue]; q != nil; q = q.Parent {
		r := reservedLimit{gang: item.Gang, queue: q, needed: item.Request, latestEnd: latestEnd}
		for _, g := range ending {
			if rs.queues.ByName[g.Queue].IsBelow(q) {
				r.needed = r.needed.Sub(g.Allocated)
			}
		}
		if q.Limit.Exceeded(q.Allocated.Add(q.Requested), r.needed) != snapshot.NumDimensions {
			rs.reservedLimits = append(rs.reservedLimits, r)
		}
	}
}

// overtakes returns the result for an item that would take a reserved part of a limit, or nil if it would not. Work of another priority
// is not held back, because either it may evict the gang with the reservation or that gang may evict it.
func (ru *rules) overtakes(item *queue.Item) *facts.Result {
	g := item.Gang
	for _, r := range ru.reservedLimits {
		isRival := g != r.gang && g.Queue == r.gang.Queue && g.Priority == r.gang.Priority && !ru.accounts.isExempt(g, item.Unit, limits.TurnHolds)
		endsInTime := g.ExpectedRuntime > 0 && !ru.now.Add(g.ExpectedRuntime).After(r.latestEnd)
		if !isRival || endsInTime || ru.queues.Exceeded(g, item.Request, queue.Allocated) != nil {
			continue
		}
		isTooMuch := r.queue.Limit.Exceeded(r.queue.Allocated.Add(r.needed).Add(item.Request), item.Request) != snapshot.NumDimensions
		if isTooMuch && item.Unit == nil && !ru.outcome(r.gang).Result.Holds {
			return &facts.Result{Reason: plan.WaitingForQuota, Cause: facts.ReservedLimit, Gang: g, Awaited: r.gang}
		}
	}
	return nil
}
