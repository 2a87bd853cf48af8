package preempt

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/placement"
)

// Displaced estimates which running work a victim would evict in order to come back, if it bought no nodes. The estimate adds up resources
// and does not place pods. It is best once the victim is evicted and the preemptor has its place. Displaced changes nothing.
func (c Cluster) Displaced(v *Victim) []*Victim {
	if v.IsUnused() || v.Gang.NeverPreempts || c.Queues.ByName[v.Gang.Queue] == nil {
		return nil
	}
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	if !c.Victims.IsEvicted(v.Pods[0]) {
		c.Victims.mark(v, 1)
		c.Queues.Use(v.Gang, v.Request.Times(-1), v.Request)
	}
	c.RequeueAt = func(time.Time) {}
	s := c.newSearch(Preemptor{Gang: v.Gang, Pods: v.Pods, Request: v.Request})
	if !s.mayStopAnyWork() || !c.comesBack(v) {
		return nil
	}
	if fits, _ := c.PlaceAgain(v, placement.Search{UpTo: placement.Terminating}); fits { // An error is reported when the gang has its turn.
		return nil
	}
	return s.victimsByAmount()
}

// victimsByAmount evicts victims that need no wait until they have freed as much as the preemptor requests, and returns those that were
// working. It returns nil if they are not enough.
func (s *search) victimsByAmount() []*Victim {
	resource, largest := s.Request.Dominant(), slices.MaxFunc(s.Pods, compareRequests)
	suits := func(node string) bool {
		n := s.Nodes.ByName[node]
		return n != nil && largest.RequestOn(n.Node).FitsIn(n.Allocatable) && s.Nodes.Suits(largest, n.Node)
	}
	helps := func(v *Victim) bool {
		return (v.IsUnused() || s.isOwed(v)) && !s.index.blocked(v.Pods) && slices.ContainsFunc(v.nodes, suits)
	}
	missing := resource.Of(s.Request)
	if s.Request.MilliGPU > 0 {
		missing = max(1, missing-s.Nodes.GPUsFreeSoon)
	}
	for missing > 0 {
		v := s.cheapest(resource.Only(s.Request), helps)
		if v == nil {
			return nil
		}
		s.evict(v)
		missing -= resource.Of(v.Request)
	}
	return slices.DeleteFunc(slices.Clone(s.victims), (*Victim).IsUnused)
}
