package fleet

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// makeRoom makes spare capacity give way to gangs that are waiting for new nodes. Spare capacity is only bought after all gangs have had
// their turn, but the nodes that were bought for it earlier still count against the same scaling limits.
//
// It makes room for only the first gang that would be helped by terminating nodes. The next gang gets its turn once that gang has bought
// its nodes.
func (kp *keeper) makeRoom(coming []*queue.Item) scaling.Room {
	helped, room := kp.roomForFirst()
	if kp.buysSpareCapacity() {
		for _, r := range kp.unavailable(func(u *scaling.Unavailable) bool { return u.Offer != nil }) {
			if r != helped {
				kp.keepRoomFor(r.Item)
			}
		}
		for _, item := range coming {
			kp.keepRoomFor(item)
		}
	}
	return room
}

// keepRoomFor keeps room within the scaling limits for an item whose nodes cannot be bought just yet, and for the gangs that were skipped
// because they are equal to it.
func (kp *keeper) keepRoomFor(first *queue.Item) {
	for _, item := range append([]*queue.Item{first}, kp.turns.SkippedFor(first.Gang)...) {
		if own, _ := kp.Divide(item); kp.IsTruncated() || !kp.TrialPurchase(item.Gang).KeepRoom(own.Pods) {
			return
		}
	}
}

// unavailable returns the results for the items that are waiting because no nodes can be bought for them, for a chosen reason.
func (kp *keeper) unavailable(chosen func(*scaling.Unavailable) bool) []*facts.Result {
	return kp.waitingResults(func(r *facts.Result) bool { return r.Unavailable != nil && chosen(r.Unavailable) })
}

// waitingResults returns the chosen results for items that have found no capacity. Minimums come before elastic units, and both are sorted
// by priority and then by waiting time.
func (kp *keeper) waitingResults(chosen func(*facts.Result) bool) []*facts.Result {
	var minimums, units []*facts.Result
	lacksNodes := func(r *facts.Result) bool { return r.Item != nil && !r.Holds && r.MaxGPUs == 0 && chosen(r) }
	for _, o := range kp.Outcomes {
		if lacksNodes(&o.Result) {
			minimums = append(minimums, &o.Result)
		}
		for k := range o.Groups {
			if r := o.Waits[o.Groups[k].Name]; r != nil && lacksNodes(r) {
				units = append(units, r)
			}
		}
		for _, c := range o.Capped { // Ray's autoscaler cannot create these workers until they have capacity.
			if o.Waits[c.WorkerGroup] == nil && lacksNodes(c.Result) {
				units = append(units, c.Result)
			}
		}
	}
	byUrgency := func(a, b *facts.Result) int {
		x, y := a.Item.Gang, b.Item.Gang
		return cmp.Or(cmp.Compare(y.Priority, x.Priority), x.WaitingSince().Compare(y.WaitingSince()), cmp.Compare(x.ID, y.ID))
	}
	slices.SortFunc(minimums, byUrgency)
	slices.SortStableFunc(units, byUrgency)
	return append(minimums, units...)
}

// roomForFirst finds the first waiting item that could buy nodes if empty nodes were terminated. It returns the item's result and the room
// that the item needs.
func (kp *keeper) roomForFirst() (*facts.Result, scaling.Room) {
	limited := kp.waitingResults(func(r *facts.Result) bool {
		if r.Unavailable != nil {
			return r.Unavailable.WaitsForRoom()
		}
		// A gang that could evict for its queue's limit may need new nodes as well.
		return r.Reason == plan.WaitingForQuota && r.Item.Unit == nil && kp.rules.MayStopWork(r.Item)
	})
	if len(limited) == 0 {
		return nil, scaling.Room{}
	}
	used := kp.UsedNodes()
	empty := kp.Market.EmptyNodes(func(name string) bool { return used[name] })
	if len(empty) == 0 {
		return nil, scaling.Room{}
	}
	kept := kp.spareNodesNow() // These nodes are terminated last.
	scaling.SortByUse(empty, func(name string) bool { return kept[name] })

	for _, r := range limited {
		if kp.IsTruncated() {
			break
		}
		held := kp.promises.HeldNodes(r.Item)
		unheld := slices.DeleteFunc(slices.Clone(empty), func(n scaling.EmptyNode) bool { return held[kp.Nodes.ByName[n.Node]].Gang != nil })
		checkpoint := kp.Journal.Checkpoint()
		kp.promises.Swap(r.Item)
		if room, ok := kp.roomFor(r, unheld); ok {
			return r, room
		}
		kp.Journal.Rollback(checkpoint)
	}
	return nil, scaling.Room{}
}

// roomFor returns the room that lets a waiting item buy its nodes, either for all of its pods or for those that get no victim.
func (kp *keeper) roomFor(r *facts.Result, empty []scaling.EmptyNode) (room scaling.Room, ok bool) {
	// An item that fits on no node is told so even if it exceeds its queue's limit, but new nodes alone would not let it start.
	if r.Unavailable != nil && kp.Quotas.Exceeded(r.Item, queue.Allocated) == nil {
		own, _ := kp.Divide(r.Item)
		checkpoint := kp.Journal.Checkpoint()
		if room, _ = kp.TrialPurchase(r.Item.Gang).MakeRoom(own.Pods, empty); len(room.Freed) > 0 {
			return room, true
		}
		kp.Journal.Rollback(checkpoint) // Without a termination nothing changes, so its empty nodes would be kept forever.
	}
	if !kp.rules.MayStopWork(r.Item) {
		return room, false
	}
	checkpoint, p := kp.Journal.Checkpoint(), kp.TrialPurchase(r.Item.Gang)
	room, _ = p.MakeRoomWith(empty, func() bool {
		victims, _ := kp.finder.VictimsBeside(p, r.Item, preempt.Permitted) // The item's own turn has already reported any error.
		return victims != nil
	})
	if len(room.Freed) == 0 { // The limits are not what keeps the item waiting.
		kp.Journal.Rollback(checkpoint)
	}
	return room, len(room.Freed) > 0
}

// buysSpareCapacity reports whether there is a CapacityBuffer, or a queue with a warm minimum.
func (kp *keeper) buysSpareCapacity() bool {
	for _, limits := range kp.Snapshot.PurchaseLimits {
		if limits.MinGPUs > 0 {
			return true
		}
	}
	return len(kp.Snapshot.Buffers) > 0
}
