package choose

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Room within a limit is of no use to a gang that gets no nodes. See snapshot.Refusal for how long it is held nevertheless.

// lacksOnlyNodes reports whether a result is within all limits, and a node group that would suit it provides no working nodes.
func lacksOnlyNodes(r *facts.Result) bool {
	return !r.Holds && r.Limit == nil && r.Unavailable != nil && r.Unavailable.Failing != nil
}

// refusalOf is like Snapshot.RefusalOf, but includes what this decision has found about the gang itself.
func (hs *Holds) refusalOf(g *gang.Info) *snapshot.Refusal {
	if k := slices.IndexFunc(hs.Plan.Refusals, func(r snapshot.Refusal) bool { return r.Gang == g.ID }); k >= 0 {
		return &hs.Plan.Refusals[k]
	}
	return hs.Snapshot.RefusalOf(g.Gang)
}

// noteRefusal begins a turn in vain for a result that lacks only nodes. An attempt during the pause does not count, because nobody has had
// to wait for it. Neither does one for the lost pods of a running gang, whose room is kept on other grounds.
func (hs *Holds) noteRefusal(r *facts.Result) {
	g, o := r.Item.Gang, r.Unavailable.Failing
	if len(g.Running) > 0 {
		return
	}
	refusal := snapshot.Refusal{Gang: g.ID, PodSetHash: g.PodSetHash, Count: 1, First: hs.Now, Last: hs.Now, Group: o.Group.Name}
	if last := hs.refusalOf(g); last != nil {
		if !hs.HasPassed(last.NextHold()) {
			return
		}
		refusal.Count, refusal.First = last.Count+1, last.First
	}
	alike := slices.DeleteFunc(slices.Clone(r.Item.Pods), func(p *snapshot.Pod) bool { return p.Class != r.Unavailable.Pod.Class })
	refusal.Cause, refusal.Nodes, refusal.VCPUs = o.Backoff.Cause, o.NodesFor(alike), o.RefusedVCPUs(alike)
	hs.Plan.Refusals = append(hs.Plan.Refusals, refusal)
}

// keepsRoom reports whether a gang has been refused so recently that it keeps the room which it has.
func (hs *Holds) keepsRoom(g *gang.Info) bool {
	r := hs.refusalOf(g)
	return r != nil && !hs.HasPassed(r.KeepsRoomUntil())
}

// holdRefused holds the room of the gangs that keep it. That cannot wait for their turns, because smaller work may come first.
func (ch *Chooser) holdRefused() {
	hs := ch.Holds
	if hs.hasHeldRefused {
		return
	}
	hs.hasHeldRefused = true
	defer func(current *snapshot.Gang) { ch.Current = current }(ch.Current)
	for _, group := range hs.Snapshot.NodeGroups {
		for _, r := range group.Refusals {
			if first := hs.waitingItem(r.Gang); first != nil && hs.keepsRoom(first.Gang) && ch.Rules.Blocked(first) == nil {
				hs.holdAgainstSmaller(first)
			}
		}
	}
}

// waitingItem returns the minimum of a gang, or nil unless it waits for capacity.
func (hs *Holds) waitingItem(id snapshot.GangID) *queue.Item {
	g := hs.Snapshot.Gang(id)
	if g == nil || hs.Queues.ByName[g.Queue] == nil {
		return nil
	}
	for _, item := range hs.Queues.Waiting(g.Queue) {
		if o := hs.Outcomes[item.Gang]; item.Gang.ID == id && (o == nil || !o.Result.Holds) {
			return item
		}
	}
	return nil
}

func (hs *Holds) holdAgainstSmaller(first *queue.Item) {
	top := hs.highestLimit(hs.Queues.Of(first.Gang.Queue))
	isRival := func(item *queue.Item) bool {
		return (item.Gang.Queue == first.Gang.Queue && isSmaller(item, first)) || hs.overtakesFromOutside(item, first, top)
	}
	if h, helps := hs.holdFor(facts.Result{Item: first, Holds: true}, top, isRival); helps {
		hs.all = append(hs.all, h)
	}
}
