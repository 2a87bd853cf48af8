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
		c.countEviction(v, 1)
		c.assumeModelsEvicted(v, 1)
	}
	c.RequeueAt = func(time.Time) {}
	s := c.newSearch(Preemptor{Gang: v.Gang, Pods: v.Pods, Request: v.Request})
	s.keepsBudgets = true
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
	resource := s.Request.Dominant()
	helps := func(v *Victim) bool {
		needsNoWait := v.IsUnused() || s.isOwed(v)
		return needsNoWait && slices.ContainsFunc(v.nodes, s.suitsLargestPod) && s.mayEvict(v, resource.Only(s.Request))
	}
	missing := resource.Of(s.Request)
	if s.Request.MilliGPU > 0 {
		missing = max(1, missing-s.Nodes.GPUsFreeSoon)
	}
	for missing > 0 {
		v := s.cheapest(helps)
		if v == nil {
			return nil
		}
		s.evict(v)
		missing -= resource.Of(v.Request)
	}
	return slices.DeleteFunc(slices.Clone(s.victims), (*Victim).IsUnused)
}
