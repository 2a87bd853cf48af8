package preempt

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Stake is capacity that a gang does not use at the moment, but has been promised, has reserved or has lost.
type Stake struct {
	Gang    *gang.Info
	Request snapshot.Resources
	// IsCharged is true if the request already counts for the gang's queue.
	IsCharged bool
	// Started is when the lost pods started. It is zero for pods that have never run.
	Started time.Time
	// IsGuarded is true if a PodDisruptionBudget protected the lost pods.
	IsGuarded bool
	// Lost has these pods.
	Lost []snapshot.LostPod
}

// MayStop reports whether an item could stop a gang that used its stake. It asks the same rule as a search for victims, so a hold, a
// promise or a reservation protects a gang exactly as well as running would. The item must not have been charged to its queue.
func (c Cluster) MayStop(item *queue.Item, stake Stake) bool {
	g := stake.Gang
	if g.NonPreemptible || item.Gang.NeverPreempts || c.Queues.ByName[item.Gang.Queue] == nil {
		return false
	}
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	pod := &snapshot.Pod{Gang: g.ID, Request: stake.Request, GPUModel: c.modelAtStake(stake), Started: stake.Started, EvictionBlocked: stake.IsGuarded}
	if !stake.IsCharged {
		c.Queues.Charge(g, stake.Request)
		c.Quotas.Charge(g, pod.GPUModel, stake.Request.MilliGPU)
	}
	isElastic := stake.IsCharged && g.HasMinimum
	v := newVictim(g, []*snapshot.Pod{pod}, !isElastic)
	v.isOutage = v.Whole && g.StaysUp

	contested := item.Request
	if contested.MilliGPU > 0 && stake.Request.MilliGPU > 0 {
		contested = snapshot.GPU.Only(contested)
	}
	s := c.newSearch(Preemptor{Gang: item.Gang, Pods: item.Pods, Request: item.Request})
	s.isAboutStake = true
	if g.Place.IsHeld && !g.HasMinimum {
		s.lost = stake.Request
	}
	if !s.outranks(v, contest{contested, stake.Request.MilliGPU > 0}) || s.isProtected(v) || !s.budgetsAllow(v) {
		return false
	}
	s.victims = []*Victim{v}
	c.Queues.Release(g, stake.Request) // A search asks this when its victims no longer count for their queues.
	return !s.isDisproportionate()
}
