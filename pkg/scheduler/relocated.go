package scheduler

import (
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// The decision that moves pods plans a place for each of them. This file keeps these places until the replacements exist, and gives them to
// the replacements.

func belongsTo(g *gang.Info, r *snapshot.Relocation) bool {
	return r.Owner == g.ReplacedBy() || r.Owner == g.RootOwner.UID && r.Owner != ""
}

// onDestinations returns a strategy that places the replacements for relocated pods on the nodes that were planned for them. On other
// nodes, they might be in the way of the gang that they were moved for, or keep another empty node alive, and would be moved again.
func (d *decision) onDestinations(upTo placement.Availability, reason plan.Reason) strategy {
	return func(item *queue.Item) facts.Result {
		var places []snapshot.Destination
		for _, r := range d.snapshot.Relocations {
			if belongsTo(item.Gang, r) {
				places = append(places, r.Destinations...)
			}
		}
		return d.place(item, placement.Search{UpTo: upTo, Admit: d.admitTo(places)}, reason)
	}
}

// admitTo returns a filter that lets one pod take each of some places. Pods may return to a node that they have left, so it is not enough
// to name the nodes: one more pod there would take the room that was made for another gang.
func (d *decision) admitTo(places []snapshot.Destination) func(*snapshot.Pod, *placement.Node) bool {
	changes, planned := len(d.nodes.Changes), map[snapshot.Destination]int{}
	for _, place := range places {
		planned[place]++
	}
	return func(p *snapshot.Pod, n *placement.Node) bool {
		left := planned[snapshot.Destination{Group: p.Group, Node: n.Name}]
		for _, c := range d.nodes.Changes[changes:] {
			if left > 0 && c.Node == n.Node && c.Pod.Group == p.Group {
				left--
			}
		}
		return left > 0
	}
}

// useElsewhere places the replacements for relocated pods on free capacity, except on the nodes that the relocated pods have left.
func (d *decision) useElsewhere(item *queue.Item) facts.Result {
	return d.useOnly(item, d.elsewhere(item.Gang))
}

// awaitElsewhere is like useElsewhere, but also uses the capacity of terminating pods.
func (d *decision) awaitElsewhere(item *queue.Item) facts.Result {
	search := placement.Search{UpTo: placement.Terminating, Accept: d.elsewhere(item.Gang)}
	return d.place(item, search, plan.WaitingForPreemption)
}

// elsewhere returns a filter that accepts all nodes except the ones that a relocated gang has left to make room for others.
func (d *decision) elsewhere(g *gang.Info) func(*placement.Node) bool {
	return func(n *placement.Node) bool {
		return !slices.ContainsFunc(d.snapshot.Relocations, func(r *snapshot.Relocation) bool {
			return belongsTo(g, r) && leaves(r, n)
		})
	}
}

// leaves reports whether a relocation moves pods off a node. Pods that share a GPU do not count, because they may move to another GPU of
// the same node.
func leaves(r *snapshot.Relocation, n *placement.Node) bool {
	return slices.ContainsFunc(r.Pods, func(p *snapshot.Pod) bool { return p.Node == n.Name && p.Sharing.Count == 0 })
}

// holdForRelocated holds capacity and quota for pods that were evicted because they fit elsewhere, until their replacements exist.
func (d *decision) holdForRelocated() {
	for _, r := range d.snapshot.Relocations {
		d.requeueAt(r.Until)
		k := slices.IndexFunc(d.ordered, func(g *gang.Info) bool { return belongsTo(g, r) && !g.Settled && !g.Deleted })
		var g *gang.Info
		pods := r.Unreplaced()
		if k >= 0 {
			g, pods = d.ordered[k], d.awaitingRestart(d.ordered[k], r)
		} else if len(pods) > 0 {
			g = d.gangs[pods[0].Gang]
		}
		if g != nil {
			d.queues.Use(g, gang.Sum(pods), snapshot.Resources{})
		}
		elsewhere := placement.Search{UpTo: placement.Terminating, Admit: d.admitTo(r.Destinations)}
		if len(r.Destinations) == 0 {
			elsewhere = placement.Search{UpTo: placement.Terminating, Accept: func(n *placement.Node) bool { return !leaves(r, n) }}
		}
		d.holdStandIns(g, d.placeStandIns(pods, elsewhere))
	}
}

// holdStandIns lets the decision move placed pods that only keep a place for a gang, such as stand-ins. The domains of a gang are not chosen
// again while it has running pods, which tie it to one.
func (d *decision) holdStandIns(g *gang.Info, placed []*snapshot.Pod) {
	if len(placed) > 0 && g != nil && (!g.RequiresDomain() || len(g.Running) == 0) {
		d.holds = append(d.holds, hold{item: &queue.Item{Gang: g}, pods: placed, upTo: placement.Terminating, standsIn: true})
	}
}

// movingPods counts the pods of a subgroup that this decision or an earlier one has moved, and whose replacements do not run yet.
func (d *decision) movingPods(g *gang.Info, group string) (n int) {
	var pods []*snapshot.Pod
	for _, r := range d.snapshot.Relocations {
		if belongsTo(g, r) {
			pods = append(pods, r.Unreplaced()...)
		}
	}
	for k := 0; k < len(d.evictions) && d.victims.OfGang[g.ID] > 0; k++ {
		if e := d.evictions[k]; e.Gang == g && e.Relocates {
			pods = append(pods, e.Pods...)
		}
	}
	for _, p := range pods {
		if p.Group == group {
			n++
		}
	}
	return n
}

// placeStandIns places a copy of each pod that fits, and returns these copies.
func (d *decision) placeStandIns(pods []*snapshot.Pod, search placement.Search) (placed []*snapshot.Pod) {
	for _, p := range pods {
		standIn := new(*p)
		standIn.Node, standIn.Terminating = "", false
		ok, err := d.nodes.Place([]*snapshot.Pod{standIn}, search)
		if err != nil {
			break // The error is reported when the gang itself is scheduled.
		}
		if ok {
			placed = append(placed, standIn)
		}
	}
	return placed
}

// awaitingRestart returns the pods for which capacity has to be held, because their gang was evicted as a whole and cannot be scheduled
// until its old pods are gone and all new ones exist. Old pods stand in for the ones that have not been created yet.
func (d *decision) awaitingRestart(g *gang.Info, r *snapshot.Relocation) []*snapshot.Pod {
	if g.HasMinimum || len(g.Running) > 0 || d.outcome(g).Result.Holds {
		return nil
	}
	blocked := d.blocked(d.nextItem(g))
	if blocked == nil || blocked.Cause != facts.OldPodsTerminating && blocked.Cause != facts.MissingPods {
		return nil
	}
	pods, lacking := slices.Clone(g.Missing), maps.Clone(g.NotCreated)
	for _, p := range r.Pods {
		if lacking[p.Group] > 0 {
			lacking[p.Group]--
			pods = append(pods, p)
		}
	}
	return pods
}
