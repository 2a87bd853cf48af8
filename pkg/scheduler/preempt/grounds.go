package preempt

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file tells the statuses why a gang has to give way, or why it does not.

// GroundOf returns why a victim that has been chosen has to give way to a gang.
func (c Cluster) GroundOf(v *Victim, g *gang.Info, isMoved bool) snapshot.Ground {
	team := c.Queues.ByName[v.Gang.Queue]
	switch {
	case isMoved:
		return snapshot.FitsElsewhere
	case v.isBlocked:
		return snapshot.WasBlocked
	case v.Idle:
		return snapshot.WasIdle
	case v.Gang.GivesWay():
		return snapshot.CouldNotStart
	case v.IsUnused():
		return snapshot.HadFinished
	case v.Gang.Queue == g.Queue:
		return snapshot.LowerPriority
	case team == nil:
		return snapshot.QueueMissing
	}
	wasOver := func(q *queue.Queue, r snapshot.Resources) bool {
		return q != nil && q.Quota.Exceeded(q.Occupied, r) != snapshot.NumDimensions
	}
	_, branch := queue.Branches(c.Queues.Of(g.Queue), team)
	switch gpus := snapshot.GPU.Only(v.Gang.Allocated); {
	case wasOver(team, gpus):
		return snapshot.OverGPUQuota
	case c.hasBorrowedModel(v):
		return snapshot.OverModelQuota
	case wasOver(branch, gpus):
		return snapshot.ParentOverQuota
	case wasOver(team, v.Request):
		return snapshot.OverOtherQuota
	case wasOver(branch, v.Request):
		return snapshot.ParentOverQuota
	case !hasGPUs(v.Gang):
		return snapshot.BlockedGPUs
	}
	return ""
}

// SharesProtect reports whether quotas and fair shares keep an item from taking a resource on a node from a gang of another queue.
func (c Cluster) SharesProtect(user *gang.Info, item *queue.Item, resource snapshot.Dimension, n *snapshot.Node) bool {
	c.Victims, c.RequeueAt = &Index{}, func(time.Time) {}
	s := c.newSearch(Preemptor{Gang: item.Gang, Pods: item.Pods, Request: item.Request})
	contested := resource.Only(item.Request)
	contested.MilliGPU = item.Request.MilliGPU
	return !s.mayReclaim(&Victim{Gang: user, Pods: user.Running, Whole: true, Request: user.Allocated}, contest{contested, n.Allocatable.MilliGPU > 0})
}
