package scheduler

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// At the limit of a parent queue, the work of other queues can overtake a large gang too. These queues may have their turn first, so the
// room has to be known before that.

// highestLimit returns the highest ancestor of a queue that has a limit, or else the queue itself.
func (ch *chooser) highestLimit(q *queue.Queue) *queue.Queue {
	top := q
	for p := q.Parent; p != nil; p = p.Parent {
		hasLimit := max(p.Limit.MilliGPU, p.Limit.MilliCPU, p.Limit.Memory) != snapshot.Unlimited
		for l := range limits.SettingsOf(ch.snapshot, p.Path[:1]) {
			limitsNodes := l.MaxGPUs != nil || l.MaxHourlyCost != nil || len(l.MaxNodes) > 0
			hasLimit = hasLimit || (limitsNodes && l.Source != limits.InDefaults)
		}
		if hasLimit {
			top = p
		}
	}
	return top
}

func withDescendants(q *queue.Queue) []*queue.Queue {
	all := []*queue.Queue{q}
	for k := 0; k < len(all); k++ {
		all = append(all, all[k].Children...)
	}
	return all
}

// roomsBelow returns the room that is held for the first gangs of a queue's descendants. It tries the maxHoldTrials oldest candidates.
func (ch *chooser) roomsBelow(top *queue.Queue) []*heldRoom {
	rooms, isKnown := ch.shared[top]
	if isKnown || len(top.Children) == 0 {
		return rooms
	}
	defer func(current *snapshot.Gang) { ch.current = current }(ch.current)
	var overdue []*queue.Item
	for _, q := range withDescendants(top) {
		waiting := ch.queues.Waiting(q.Name)
		for _, item := range waiting[:min(len(waiting), maxHoldTrials)] {
			if o := ch.outcomes[item.Gang]; (o == nil || !o.Result.Holds) && ch.isOverdue(item.Gang, top) && ch.rules.blocked(item) == nil {
				overdue = append(overdue, item)
			}
		}
	}
	slices.SortStableFunc(overdue, func(a, b *queue.Item) int { return ch.holdsFrom(a.Gang).Compare(ch.holdsFrom(b.Gang)) })
	trials := 0
	for _, item := range overdue {
		hasRoom := slices.ContainsFunc(rooms, func(r *heldRoom) bool { return r.first.Item.Gang.Queue == item.Gang.Queue })
		if hasRoom || trials == maxHoldTrials {
			continue
		}
		trials++
		if room := ch.roomAhead(item, top); room != nil {
			rooms = append(rooms, room)
		}
	}
	if ch.shared == nil {
		ch.shared = map[*queue.Queue][]*heldRoom{}
	}
	ch.shared[top] = rooms
	return rooms
}

// roomAhead is like roomFor, for an item that has not had its turn. An item that can start in its turn also needs its room until then.
func (ch *chooser) roomAhead(item *queue.Item, top *queue.Queue) *heldRoom {
	ch.current = item.Gang.Gang
	checkpoint := ch.journal.Checkpoint()
	r := ch.take(item, func(w way) bool { return simple(w) && !w.evicts })
	ch.journal.Rollback(checkpoint)
	if !r.Holds && ch.limitingQueue(&r) == nil {
		return nil
	}
	return ch.roomFor(&r, top)
}

// takesSharedRoom reports whether a result uses room that it has to leave to a gang of another queue. Only later and smaller work has to,
// so that fair shares still decide between equal gangs, and no two gangs wait for each other.
func (ch *chooser) takesSharedRoom(room *heldRoom, found *facts.Result) bool {
	item, first := found.Item, room.first.Item
	isLater := item.Unit != nil || item.Gang.Created.After(first.Gang.Created)
	contested := first.Request.Dominant()
	isSmaller := contested.Of(item.Request) < contested.Of(first.Request)
	if item.Gang.Queue == first.Gang.Queue || !isLater || !isSmaller || !ch.yieldsTo(room, item) {
		return false
	}
	if q := ch.queues.Of(item.Gang.Queue); q.Allocated.MilliGPU <= q.Reclaims.MilliGPU && ch.reclaimsFrom(q, first.Gang) {
		return false
	}
	if room.trials++; room.trials <= maxHoldTrials || room.obstacle.Holds {
		room.obstacle = ch.tryAfter(first, room.awaited)
	}
	limiting := ch.limitingQueue(&room.obstacle)
	return limiting != nil && ch.queues.Of(item.Gang.Queue).IsBelow(limiting) && ch.usesLimitOf(&room.obstacle, found)
}

// reclaimsFrom reports whether another queue could evict a waiting gang right after its start, because the gang needs that queue's share of
// the GPUs. It would be of no use to wait for that queue, or to keep it from using its share.
func (ch *chooser) reclaimsFrom(q *queue.Queue, g *gang.Info) bool {
	own := ch.queues.Of(g.Queue)
	if own.IsBelow(q) || q.IsBelow(own) || g.NonPreemptible || preempt.ReclaimMinRuntime(q, own) > 0 {
		return false
	}
	lender, borrower := queue.Branches(q, own)
	return lender.Reclaims.MilliGPU > 0 && g.MissingRequest.MilliGPU > borrower.Keeps.MilliGPU
}
