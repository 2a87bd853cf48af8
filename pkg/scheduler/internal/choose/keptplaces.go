package choose

import (
	"cmp"
	"maps"
	"slices"
	"sort"

	"github.com/capmgr/capmgr/pkg/model/billing"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/cluster"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// HoldPlaces adds the holds of the workloads that have lost pods, or are losing them to an interruption in this decision.
func (hs *Holds) HoldPlaces() {
	hs.places = slices.DeleteFunc(slices.Clone(hs.KeptPlaces), func(p *cluster.KeptPlace) bool { return len(p.Held.Pods) == 0 })
	for _, e := range hs.Evictions() {
		if g := e.Gang; e.Interrupted && g.End == nil && !g.IsBarePod() {
			loss, tariff := snapshot.Loss{Admission: snapshot.Admission{Queue: g.Queue}}, billing.NewTariff(hs.Snapshot)
			for _, p := range e.Pods {
				loss.Pods = append(loss.Pods, tariff.Lose(p))
			}
			hs.places = append(hs.places, &cluster.KeptPlace{Workload: g.ReplacedBy(), Awaited: g, Held: loss})
		}
	}
	for k, p := range hs.places {
		hs.RequeueAt(p.Until)
		hs.Queues.KeepPlace(p.Holder(), p.Held.Request())
		yieldsTo := func(item *queue.Item) bool { return hs.yieldsPlace(p, item, snapshot.Resources{}) }
		hs.all = append(hs.all, hold{p.Awaited, limits.PlaceHolds, yieldsTo, func(found *facts.Result) bool {
			open := hs.stillOpen(p, p.Held)
			if len(open.Pods) == 0 {
				return false
			}
			earlier := hs.heldAgainst(found.Item, hs.places[:k])
			return hs.crowdsOutOfQueue(found, open, earlier) || (hs.Market != nil && hs.Market.Limits.CrowdsOutOfCluster(found.Placed, open, earlier))
		}, facts.ReservedLimit})
	}
}

// stillOpen returns the part of a workload's loss for which the decision has not found capacity.
func (hs *Holds) stillOpen(p *cluster.KeptPlace, loss snapshot.Loss) snapshot.Loss {
	var served []*snapshot.Pod
	for _, g := range p.Gangs {
		o := hs.Outcomes[g]
		if hs.hasGivenWay(g) || (o != nil && o.Result.Holds && len(o.Result.Placed) < len(o.Result.Item.Pods)) {
			served = append(served, g.Lacking()...) // The autoscaler's nodes, for example, are not in the model.
			continue
		}
		if isCharged := g.HasMinimum || (o != nil && (o.Result.Holds || !o.Moving.IsZero())); !isCharged {
			continue
		}
		// A promise keeps nodes for the pods, but no room in their queue.
		for _, c := range hs.finder.promises.withoutKept(hs.Nodes.PlacedSince(0, g.ID)) {
			served = append(served, c.Pod)
		}
	}
	_, open := loss.Split(served)
	return open
}

// hasGivenWay reports whether the decision has chosen to stop the rest of a gang.
func (hs *Holds) hasGivenWay(g *gang.Info) bool {
	isInterrupted := func(e facts.Eviction) bool { return e.Gang == g && e.Interrupted }
	return len(g.Running) > 0 && hs.Victims.OfGang[g.ID] >= len(g.Running) && !slices.ContainsFunc(hs.Evictions(), isInterrupted)
}

// heldAgainst returns the open losses for which an item that has just been charged has to leave room.
func (hs *Holds) heldAgainst(item *queue.Item, places []*cluster.KeptPlace) (losses []snapshot.Loss) {
	for _, p := range places {
		if !hs.yieldsPlace(p, item, snapshot.Resources{}) {
			losses = append(losses, hs.stillOpen(p, p.Held))
		}
	}
	return losses
}

// placesInQueue returns the kept places of an item's own queue that it has to respect.
func (hs *Holds) placesInQueue(item *queue.Item) (stakes []preempt.Stake) {
	for _, p := range hs.places {
		if g := p.Holder(); g.Queue == item.Gang.Queue && !hs.yieldsPlace(p, item, item.Request) {
			stakes = append(stakes, preempt.Stake{Gang: g, Request: hs.stillOpen(p, p.Held).Request()})
		}
	}
	return stakes
}

// placesBeside returns the kept places below a queue, apart from the one that an item is about to fill.
func (hs *Holds) placesBeside(item *queue.Item, q *queue.Queue) (places []*cluster.KeptPlace) {
	for _, p := range hs.places {
		isFilled := item.Unit == nil && item.Gang.Place.IsFirst && item.Gang.ReplacedBy() == p.Workload
		if !isFilled && hs.Queues.Of(p.Held.Admission.Queue).IsBelow(q) {
			places = append(places, p)
		}
	}
	return places
}

// chargePlaces counts the open part of some kept places for their queues, as the lost pods did. The caller has to roll back.
func (hs *Holds) chargePlaces(places []*cluster.KeptPlace) {
	for _, p := range places {
		hs.Queues.Use(p.Holder(), hs.stillOpen(p, p.Held).Request(), snapshot.Resources{})
	}
}

// yieldsPlace reports whether an item belongs to a workload, or could have preempted its lost pods. uncharged is the part of the item's
// request that does not count for its queue yet.
func (hs *Holds) yieldsPlace(p *cluster.KeptPlace, item *queue.Item, uncharged snapshot.Resources) bool {
	if item.Gang.ReplacedBy() == p.Workload {
		return true
	}
	if p.Held.LostAt.IsZero() { // A loss of this very decision is not recorded yet, so it would keep its credit although its room is gone.
		return false
	}
	return hs.mayStop(item, uncharged, preempt.Stake{Gang: p.Holder(), Request: p.Held.Request(), Started: p.Held.StartedAt})
}

// crowdsOutOfQueue reports whether a result has used room that a loss needs within any limit of a queue, given that the earlier losses get
// theirs.
func (hs *Holds) crowdsOutOfQueue(found *facts.Result, loss snapshot.Loss, earlier []snapshot.Loss) bool {
	item := found.Item
	return hs.Queues.CrowdsOut(item, loss, earlier) ||
		(hs.Market != nil && hs.Market.Limits.CrowdsOutOfQueue(item.Gang.Queue, found.Placed, loss, earlier))
}

// takeCredits ends the credits of the lost pods whose room a result has been allowed to use.
func (hs *Holds) takeCredits(found *facts.Result) {
	earlier := hs.heldAgainst(found.Item, hs.places)
	for _, p := range hs.KeptPlaces {
		if p.Workload == found.Item.Gang.ReplacedBy() {
			continue
		}
		open := hs.stillOpen(p, hs.untaken(p))
		if !hs.yieldsPlace(p, found.Item, snapshot.Resources{}) { // Its held pods are among the earlier ones.
			held := hs.stillOpen(p, p.Held)
			open = open.Only(func(lost snapshot.LostPod) bool { return !slices.Contains(held.Pods, lost) })
		}
		earlier = append(earlier, hs.take(p, open, func(part snapshot.Loss) bool { return hs.crowdsOutOfQueue(found, part, earlier) }))
	}
}

// takeRoomInQueues is like takeCredits, for an item that passes all holds. It may have a credit of its own against the scaling limits, so only
// the limits of the Queues count. A loss whose room there is gone would otherwise look as if a limit had been lowered, and return above it.
func (hs *Holds) takeRoomInQueues(item *queue.Item) {
	g := item.Gang
	if hasOwnRoom := g.RestartOf != nil || len(hs.Snapshot.Losses[g.ReplacedBy()].Untaken().Pods) > 0; hasOwnRoom {
		return
	}
	var earlier []snapshot.Loss
	for _, p := range hs.KeptPlaces {
		open := hs.stillOpen(p, hs.untaken(p))
		earlier = append(earlier, hs.take(p, open, func(part snapshot.Loss) bool { return hs.Queues.CrowdsOut(item, part, earlier) }))
	}
}

// untaken returns the lost pods of a workload whose room neither an earlier decision nor this one has given away.
func (hs *Holds) untaken(p *cluster.KeptPlace) snapshot.Loss {
	return hs.Snapshot.Losses[p.Workload].Untaken().Only(func(lost snapshot.LostPod) bool { return !hs.TakenLosses[p.Workload].Has(lost.UID) })
}

// take gives away the room of as few open pods as necessary, and returns the others. The held pods are the last to lose theirs.
func (hs *Holds) take(p *cluster.KeptPlace, open snapshot.Loss, isCrowdedOut func(snapshot.Loss) bool) snapshot.Loss {
	if len(open.Pods) == 0 || !isCrowdedOut(open) {
		return open
	}
	pods := slices.Concat(
		open.Only(func(lost snapshot.LostPod) bool { return p.Held.Has(lost.UID) }).Pods,
		open.Only(func(lost snapshot.LostPod) bool { return !p.Held.Has(lost.UID) }).Pods,
	)
	first := func(n int) snapshot.Loss {
		open.Pods = pods[:n]
		return open
	}
	fitting := sort.Search(len(pods), func(last int) bool { return isCrowdedOut(first(last + 1)) })
	before := hs.TakenLosses
	hs.TakenLosses = map[string]snapshot.Loss{}
	maps.Copy(hs.TakenLosses, before)
	hs.TakenLosses[p.Workload] = snapshot.Loss{Pods: slices.Concat(before[p.Workload].Pods, pods[fitting:])}
	hs.Journal.Record(func() { hs.TakenLosses = before })
	return first(fitting)
}

// HeldNodes returns the usable nodes on which lost pods ran that an item must leave room for, with the reservation for each. If the item is
// nil, all held pods count.
func (hs *Holds) HeldNodes(item *queue.Item) map[*placement.Node]placement.Reservation {
	if len(hs.places) == 0 {
		return nil
	}
	held := map[*placement.Node]placement.Reservation{}
	for _, p := range hs.places {
		isMoving := func(r *snapshot.Relocation) bool { return r.Owner == p.Workload || r.Owner == p.Held.Owner.UID }
		if slices.ContainsFunc(hs.Snapshot.Relocations, isMoving) || (item != nil && hs.yieldsPlace(p, item, item.Request)) {
			continue
		}
		for _, lost := range hs.stillOpen(p, p.Held).Pods {
			n := hs.Nodes.ByName[lost.Node]
			if n == nil || lost.WithNode {
				continue
			}
			r := cmp.Or(held[n], placement.Reservation{Gang: p.Holder(), LeftOver: n.FreeSoon()})
			if lost.Request.FitsIn(r.LeftOver) {
				r.LeftOver = r.LeftOver.Sub(lost.Request)
				held[n] = r
			}
		}
	}
	return held
}

// NodesAheadOfPods names the nodes that have arrived or become empty since a workload lost its own, and that its pods could use once its
// controller has created them. A Job can pause for longer than an empty node stays, so its new nodes would be bought twice.
func (hs *Holds) NodesAheadOfPods() map[string]bool {
	names := map[string]bool{}
	for _, p := range hs.places {
		if len(p.Gangs) > 0 {
			continue
		}
		open := p.Held.Only(func(lost snapshot.LostPod) bool { return lost.WithNode }).Pods
		for _, n := range hs.Nodes.Notable {
			isNewAndEmpty := n.IdleSince.After(p.Held.LostAt) && n.Interruption == ""
			if !isNewAndEmpty || names[n.Name] {
				continue
			}
			free := n.Allocatable
			open = slices.DeleteFunc(open, func(lost snapshot.LostPod) bool {
				fits := lost.Request.FitsIn(free)
				if fits {
					free, names[n.Name] = free.Sub(lost.Request), true
				}
				return fits
			})
		}
	}
	return names
}

// closeNodes reserves the nodes that are held against an item, so that it looks for capacity elsewhere. The caller has to unreserve them.
// It also returns one of the gangs for which they are held. The destinations of a move stay open, or the item would have been stopped in vain.
func (hs *Holds) closeNodes(item *queue.Item) (closed []*placement.Node, heldFor *gang.Info) {
	held := hs.HeldNodes(item)
	if len(held) == 0 {
		return nil, nil
	}
	if hs.Replacements[item.Gang] {
		for _, p := range item.Pods {
			delete(held, hs.finder.promises.promised[p])
		}
	}
	for _, n := range slices.SortedFunc(maps.Keys(held), func(a, b *placement.Node) int { return cmp.Compare(a.Name, b.Name) }) {
		if n.Reservation == nil {
			hs.Nodes.Reserve(n, held[n])
			closed, heldFor = append(closed, n), held[n].Gang
		}
	}
	return closed, heldFor
}
