package cluster

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/times"
)

// A workload that has lost pods of its minimum keeps its place. Its gangs go first as soon as they can be scheduled, and a promise
// bridges the time in which they cannot, because the old pods terminate, the new ones do not exist yet, or the cloud has no nodes.

// KeptPlace is a loss as one decision sees it.
type KeptPlace struct {
	Workload string
	// Gangs has the gangs that can replace the lost pods, the oldest first.
	Gangs []*gang.Info
	// Awaited is the first of them that lacks its minimum, or nil.
	Awaited *gang.Info
	// Held has the lost pods for which room is held, and Until is when that first ends for any of them.
	Held  snapshot.Loss
	Until time.Time
}

// findKeptPlaces assigns the lost pods to the gangs that replace them. Like checkRunning, it replaces these gangs in a copy of the snapshot.
func (s *State) findKeptPlaces() (places []*KeptPlace) {
	if len(s.Snapshot.Losses) == 0 {
		return nil
	}
	s.Snapshot = new(*s.Snapshot)
	s.Snapshot.Gangs = slices.Clone(s.Snapshot.Gangs)
	s.Slips = map[snapshot.GangID]slip{}
	gangs := map[string][]*gang.Info{}
	for _, g := range s.Ordered {
		if _, hasLoss := s.Snapshot.Losses[g.ReplacedBy()]; hasLoss && mayReplacePods(g) {
			gangs[g.ReplacedBy()] = append(gangs[g.ReplacedBy()], g)
		}
	}
	for _, workload := range slices.Sorted(maps.Keys(s.Snapshot.Losses)) {
		slices.SortStableFunc(gangs[workload], func(a, b *gang.Info) int { return a.Created.Compare(b.Created) })
		s.forgiveSlips(s.Snapshot.Losses[workload].Untaken(), gangs[workload])
		places = append(places, s.keepPlace(workload, gangs[workload]))
	}
	return places
}

// mayReplacePods leaves out the gangs that end with their pods.
func mayReplacePods(g *gang.Info) bool {
	return !g.Deleted && (!g.IsSinglePod() || len(g.Missing) > 0)
}

// keepPlace gives each gang of a workload as much of the loss as its minimum needs now. A lowered minimum therefore frees the rest at once.
func (s *State) keepPlace(workload string, gangs []*gang.Info) *KeptPlace {
	loss, now := s.Snapshot.Losses[workload], s.Snapshot.Now
	p := &KeptPlace{Workload: workload, Gangs: gangs, Held: loss}
	p.Held.Pods = nil
	rest := loss.Kept()
	for k, g := range gangs {
		var own snapshot.Loss
		if own, rest = rest.Split(g.Lacking()); len(own.Pods) == 0 || g.Queue != loss.Admission.Queue {
			continue
		}
		slices.SortStableFunc(own.Pods, func(a, b snapshot.LostPod) int { return a.LostAt.Compare(b.LostAt) })
		isHeld := now.Before(own.HeldUntil()) && g.PreemptedFor == "" && !g.IsKeptWaiting(s.Snapshot)
		marked, needed := *g.Gang, gang.Sum(g.Lacking())
		hasGrown := len(g.Running) == 0 && needed.Dominant().Of(needed) > needed.Dominant().Of(own.Request())
		marked.Place.IsFirst, marked.Place.IsHeld = true, isHeld && !hasGrown
		s.replaceGang(&marked)
		if gangs[k] = s.Gangs[g.ID]; isHeld {
			p.Awaited, p.Held.Pods = cmp.Or(p.Awaited, gangs[k]), append(p.Held.Pods, own.Pods...)
			p.Until = times.Earliest(p.Until, own.HeldUntil())
		}
	}
	if expectsNewGangs := len(gangs) == 0 || gangs[0].Kind == "Pod"; expectsNewGangs && now.Before(loss.ExpectedUntil) && len(rest.Pods) > 0 {
		p.Held.Pods, p.Until = append(p.Held.Pods, rest.Pods...), times.Earliest(p.Until, loss.ExpectedUntil)
	}
	return p
}

// absentRequests returns, for each queue, the part of its held pods that no gang requests at the moment.
func absentRequests(places []*KeptPlace) map[string]snapshot.Resources {
	absent := map[string]snapshot.Resources{}
	for _, p := range places {
		request, name := p.Held.Request(), p.Held.Admission.Queue
		for _, g := range p.Gangs {
			request = request.Sub(g.Requested)
		}
		absent[name] = absent[name].Add(request.Max(snapshot.Resources{}))
	}
	return absent
}

// Holder returns a gang with the name and the rights of the workload, even if none exists at the moment.
func (p *KeptPlace) Holder() *gang.Info {
	if p.Awaited != nil {
		return p.Awaited
	}
	owner, a := p.Held.Owner, p.Held.Admission
	return &gang.Info{Gang: &snapshot.Gang{
		Kind: owner.Kind, Namespace: owner.Namespace, Name: owner.Name, Queue: a.Queue, Priority: a.Priority, NonPreemptible: a.NonPreemptible,
		Place: snapshot.KeptPlace{IsFirst: true, IsHeld: true},
	}}
}
