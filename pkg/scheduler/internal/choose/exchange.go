package choose

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A scaling limit may be used up by nodes that do not suit a gang, and on which work runs that the gang could evict. These nodes are then
// exchanged in three steps. evictForRoom evicts the work, makeRoom terminates the nodes when they are empty, and the gang buys its own. In
// the meantime, HoldRoom keeps the victims from coming back to their old nodes.

// exchange is the room that is being made for an item.
type exchange struct {
	item *queue.Item
	room scaling.Room
}

// evictForRoom empties nodes that count against a limit.
func (fi *Finder) evictForRoom(item *queue.Item, limit *limits.Exceeded) facts.Result {
	g := item.Gang
	// Whether a monthly budget allows a gang with a declared runtime is known only when the gang has its nodes.
	if item.Request.MilliGPU == 0 || (g.ExpectedRuntime > 0 && len(fi.Budgets.Of(g.Queue)) > 0) {
		return facts.Result{}
	}
	before := fi.Victims.Evicted
	victims := fi.Preemption.Vacate(preemptorOf(item, placement.Search{}),
		func(n *snapshot.Node) bool {
			return (limit.Kind != limits.MaxNodesOfGroup || limit.ProviderLimit != "" || n.Group == limit.Group.Name) && fi.Market.MayGiveWay(n)
		},
		func(v *preempt.Victim) bool {
			return limit.Queue == "" || slices.Contains(fi.Queues.Path(v.Gang.Queue), limit.Queue)
		})
	needed := func(victims []*preempt.Victim) []*preempt.Victim { return fi.neededForRoom(item, victims) }
	if victims = fi.Preemption.KeepHeads(needed(victims), needed); len(victims) == 0 || fi.EvictsTooMany(before) {
		return facts.Result{}
	}
	// If the emptied nodes suit the item after all, this is no exchange. The ordinary search then chooses among the victims of all nodes.
	if fi.Place(item, placement.Search{UpTo: placement.Terminating}).Holds {
		return facts.Result{}
	}
	fi.HoldRoom(item)
	fi.recordEvictions(g, victims, false)
	return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Victims: victims}
}

// exchangeUnused evicts only the unused ones among some victims, if that brings an item within the limit of its queue and makes room for its
// nodes. Otherwise, it changes nothing.
func (fi *Finder) exchangeUnused(item *queue.Item, victims []*preempt.Victim) facts.Result {
	unused := slices.DeleteFunc(slices.Clone(victims), func(v *preempt.Victim) bool { return !v.IsUnused() })
	if len(unused) == 0 || fi.hasExchange(item.Gang) {
		return facts.Result{}
	}
	checkpoint := fi.Journal.Checkpoint()
	for _, v := range unused {
		fi.Preemption.Stop(v)
	}
	if fi.Quotas.Exceeded(item, queue.Allocated) != nil || !fi.HoldRoom(item) {
		fi.Journal.Rollback(checkpoint)
		return facts.Result{}
	}
	fi.recordEvictions(item.Gang, unused, false)
	return facts.Result{Reason: plan.WaitingForPreemption, Holds: true, Item: item, Victims: unused}
}

// neededForRoom returns the victims without which an item cannot buy its nodes, and takes back the eviction of the others. It returns nil
// if all of them are not enough.
func (fi *Finder) neededForRoom(item *queue.Item, victims []*preempt.Victim) []*preempt.Victim {
	if len(victims) == 0 {
		return nil
	}
	room, ok := fi.findRoom(item, victims)
	if !ok {
		return nil
	}
	isInTheWay := func(p *snapshot.Pod) bool {
		n := fi.Snapshot.Node(p.Node)
		return n != nil && (room.Freed[n.InstanceID] || room.Needed[n.Name])
	}
	for k, v := range slices.Backward(victims) {
		others := slices.Delete(slices.Clone(victims), k, k+1)
		if slices.ContainsFunc(others, func(o *preempt.Victim) bool { return o.Whole && o.Gang == v.Gang }) {
			continue // These pods stop anyway.
		}
		checkpoint := fi.Journal.Checkpoint()
		mayBeNeeded := len(room.Freed) == 0 || slices.ContainsFunc(v.Pods, isInTheWay) || fi.Nodes.DependsOnOthers(item.Pods...)
		fi.Preemption.Spare(v)
		if mayBeNeeded {
			without, ok := fi.findRoom(item, others)
			if !ok {
				fi.Journal.Rollback(checkpoint)
				continue
			}
			room = without
		}
		victims = others
	}
	if room.IsDoubtful && slices.ContainsFunc(victims, func(v *preempt.Victim) bool { return !v.Gang.IsAbandoned() }) {
		return nil
	}
	return victims
}

// findRoom tries out whether an item could buy its nodes once the leaving pods are gone and empty nodes are terminated. It leaves other
// gangs the room of their exchanges, prefers the nodes of the earlier victims, and changes nothing.
func (fi *Finder) findRoom(item *queue.Item, victims []*preempt.Victim) (scaling.Room, bool) {
	if fi.Market == nil || fi.IsTruncated() {
		return scaling.Room{}, false
	}
	defer fi.Journal.Rollback(fi.Journal.Checkpoint())
	fi.promises.Swap(item)
	used, rank := fi.UsedNodes(), map[string]int{}
	for k, v := range victims {
		for _, p := range v.Pods {
			rank[p.Node] = k + 1
		}
	}
	fi.forgetExchange(item.Gang)
	for _, other := range fi.exchanges {
		fi.Market.SetAside(other.room)
		maps.Copy(used, other.room.Needed)
	}
	inUse := func(name string) bool { return used[name] }
	vacated := fi.Market.VacatedNodes(inUse, func(p *snapshot.Pod) bool { return p.Terminating || fi.Victims.IsEvicted(p) })
	slices.SortStableFunc(vacated, func(a, b scaling.EmptyNode) int { return rank[a.Node] - rank[b.Node] })
	nodes := append(fi.Market.EmptyNodes(inUse), vacated...)
	if len(nodes) == 0 {
		return scaling.Room{}, false
	}
	room, ok := fi.TrialPurchase(item.Gang).MakeRoom(item.Pods, nodes)
	fi.RequeueAt(room.RefusalEnds)
	return room, ok
}

// AwaitsRoom reports whether an item only has to wait until nodes that nobody uses are terminated, and can then buy its own.
func (fi *Finder) AwaitsRoom(item *queue.Item) bool {
	defer fi.Journal.Rollback(fi.Journal.Checkpoint())
	return fi.HoldRoom(item)
}

// HoldRoom reserves the nodes that have to be terminated before an item can buy its own, and the emptied nodes that it will use. It reports
// whether any nodes have to be terminated, and the cloud is expected to deliver the new ones.
func (fi *Finder) HoldRoom(item *queue.Item) bool {
	room, _ := fi.findRoom(item, nil)
	if len(room.Freed)+len(room.Kept) == 0 {
		return false
	}
	held := fi.room[item.Gang]
	fi.Journal.Record(func() { fi.room[item.Gang] = held })
	for _, n := range fi.Snapshot.Nodes {
		if node := fi.Nodes.ByName[n.Name]; node != nil && node.Reservation == nil && (room.Freed[n.InstanceID] || room.Kept[n.InstanceID]) {
			fi.Nodes.Reserve(node, placement.Reservation{Gang: item.Gang})
			fi.room[item.Gang] = append(fi.room[item.Gang], node)
		}
	}
	if len(room.Freed) == 0 {
		return false
	}
	// The room is set aside even if the cloud may refuse these nodes, because others may fit into it.
	fi.forgetExchange(item.Gang)
	fi.setExchanges(append(slices.Clip(fi.exchanges), exchange{item, room}))
	return !room.IsDoubtful
}

// IsExchanging reports whether room is set aside for any gang.
func (fi *Finder) IsExchanging() bool { return len(fi.exchanges) > 0 }

// hasExchange reports whether room is set aside for a gang. Its further pods cannot count on that room too.
func (fi *Finder) hasExchange(g *gang.Info) bool {
	return slices.ContainsFunc(fi.exchanges, func(e exchange) bool { return e.item.Gang == g })
}

// forgetExchange stops setting room aside for a gang.
func (fi *Finder) forgetExchange(g *gang.Info) {
	if k := slices.IndexFunc(fi.exchanges, func(e exchange) bool { return e.item.Gang == g }); k >= 0 {
		fi.setExchanges(slices.Concat(fi.exchanges[:k], fi.exchanges[k+1:]))
	}
}

func (fi *Finder) setExchanges(exchanges []exchange) {
	before := fi.exchanges
	fi.exchanges = exchanges
	fi.Journal.Record(func() { fi.exchanges = before })
}

// ReleaseRoom ends the reservations that HoldRoom has made for a gang. Once its pods have a place, other gangs may use what they leave free.
func (fi *Finder) ReleaseRoom(g *gang.Info) {
	fi.forgetExchange(g)
	if held := fi.room[g]; len(held) > 0 {
		fi.Nodes.Unreserve(slices.DeleteFunc(slices.Clone(held), func(n *placement.Node) bool { return n.Reservation == nil })...)
		fi.room[g] = nil
		fi.Journal.Record(func() { fi.room[g] = held })
	}
}

// unlessExchangeIsSpoiled refuses new work that has been charged, if it takes GPUs on which an exchange counts. Work that could stop the
// gang of that exchange may take them.
func (ch *Chooser) unlessExchangeIsSpoiled(found facts.Result) facts.Result {
	item := found.Item
	if !ch.Finder.IsExchanging() || item.Request.MilliGPU == 0 || len(found.Placed) == 0 ||
		ch.accounts.IsExempt(item.Gang, item.Unit, limits.PlaceHolds) {
		return found
	}
	other := ch.Finder.SpoiledExchange(item.Gang)
	if other == nil || ch.Holds.mayStop(item, preempt.Stake{Gang: other, Request: other.MissingRequest}) {
		return found
	}
	return heldBack(item, other, facts.ReservedForExchange)
}

// SpoiledExchange returns the gang whose room is taken by what another has just placed or added to its purchase, or nil if there is none.
// That gang would have evicted in vain, and would evict again.
func (fi *Finder) SpoiledExchange(buyer *gang.Info) *gang.Info {
	defer fi.Journal.Rollback(fi.Journal.Checkpoint())
	fi.forgetExchange(buyer)
	for _, e := range fi.exchanges {
		if _, ok := fi.findRoom(e.item, nil); !ok {
			return e.item.Gang
		}
	}
	return nil
}
