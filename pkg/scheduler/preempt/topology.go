package preempt

import (
	"math"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// maxDomainWork is after how many evaluated nodes and victims the best domain so far is good enough.
const maxDomainWork = 20_000

// evictInDomains is evictForNodes for pods with topology constraints. They stay confined to the chosen regions. Only
// required levels count: no more is evicted for a preference.
func (s *search) evictInDomains() (bool, error) {
	root := s.Pods[0].Topology.Root()
	return s.evictForDemand(cluster.Demand{Constraint: root, Pods: s.Pods, Search: s.Search, Room: s.mostRoom})
}

// mostRoom returns what is free on a node without all pods that the preemptor may have a right to, by queue and
// priority alone.
func (s *search) mostRoom(n *cluster.Node) snapshot.Resources {
	room := n.FreeSoon()
	for _, v := range s.Victims.byNode.of[n.Name] {
		outranks := v.Gang.Queue == s.Gang.Queue && v.Gang.Priority >= s.Gang.Priority && !s.isFreeToTake(v)
		if !v.Whole || !s.Relocate && outranks {
			continue
		}
		for _, p := range n.Pods {
			if p.Gang == v.Gang.ID && !p.Terminating && !s.Victims.IsEvicted(p) {
				room = room.Add(p.Request)
			}
		}
	}
	return room
}

// evictForDemand places pods in the region whose victims lose least.
func (s *search) evictForDemand(d cluster.Demand) (bool, error) {
	regions := s.Nodes.Regions(d, false)
	if len(regions) == 1 {
		return s.evictIn(regions[0], d)
	}
	best, least := -1, cost{}
	checkpoint, before, began := s.Journal.Checkpoint(), len(s.victims), s.Nodes.Evaluated
	for k, region := range regions {
		if best >= 0 && s.Nodes.Evaluated-began > maxDomainWork || k > 0 && s.Nodes.IsOverBudget() {
			break
		}
		ok, err := s.evictIn(region, d)
		if err != nil || ok && len(s.victims) == before {
			return ok, err
		}
		lost := cost{queuePriority: math.MinInt}
		for _, v := range s.victims[before:] {
			lost = lost.plus(v.cost)
		}
		if ok && (best < 0 || lost.compare(least) < 0) {
			best, least = k, lost
		}
		s.Journal.Rollback(checkpoint)
		s.victims = s.victims[:before]
	}
	if best < 0 {
		return false, nil
	}
	return s.evictIn(regions[best], d)
}

// evictIn places the subgroups of a demand in a region, and then its other pods. The caller rolls a failure back.
func (s *search) evictIn(region cluster.Region, d cluster.Demand) (bool, error) {
	s.Nodes.Confine(d.Constraint, region)
	subgroups, rest := d.Split()
	for _, sub := range subgroups {
		if ok, err := s.evictForDemand(sub); !ok {
			return false, err
		}
	}
	if len(rest) == 0 {
		return true, nil
	}
	s.sets, s.inRegion = nodeSets{}, nil // they are for another region
	if rest[0].Requirement() != nil {
		s.inRegion = s.victimsFor(rest[len(rest)-1])
	}
	return s.evictForNodes(rest)
}

// victimsFor returns the victims on the nodes of a pod's region, those that lose least first.
func (s *search) victimsFor(p *snapshot.Pod) []*Victim {
	victims := []*Victim{}
	for _, name := range s.Victims.byNode.names {
		if n := s.Nodes.ByName[name]; n != nil && !s.Nodes.Excludes(p, n, &s.Search) {
			victims = append(victims, s.Victims.byNode.of[name]...)
		}
	}
	slices.SortFunc(victims, compareVictims)
	return slices.Compact(victims)
}

// cheapestInRegion is cheapest for the few victims that may help.
func (s *search) cheapestInRegion(contested snapshot.Resources, accept func(*Victim) bool) *Victim {
	for _, v := range s.inRegion {
		s.Nodes.Evaluated++
		v = s.Victims.remaining(v)
		if v != nil && accept(v) && s.mayEvict(v, contested) {
			return v
		}
	}
	return nil
}
