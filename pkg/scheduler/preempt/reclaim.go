package preempt

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// This file decides when quotas and fair shares make a victim give way to a gang of another queue.

// mayReclaim reports whether the shares of the queues allow the preemptor to evict a victim of another queue.
func (s *search) mayReclaim(v *Victim, c contest) bool {
	if !hasGPUs(v.Gang) && v.Request.MilliGPU == 0 {
		c.MilliGPU = 0
		if c.isOnGPUNode && s.blocksGuaranteedGPUs(v, c.Resources) {
			return true
		}
	}
	if s.isBeyondShare(v, c.Resources) {
		return true
	}
	// Taking the borrowed GPUs of a gang must not end the right to the rest of it, which the preemptor could have evicted at once.
	isGPUWorker := !v.Whole && v.Request.MilliGPU > 0
	if isGPUWorker || s.index.OfGang[v.Gang.ID] == 0 || s.modelRightsOver(v).isProtected {
		return false
	}
	if v.Whole && s.round == onlyBorrowers {
		s.hasSparedSome = true
		return false
	}
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	for _, taken := range s.victims {
		if taken.Gang == v.Gang {
			s.Queues.Evict(v.Gang, taken.Request, -1)
			s.assumeModelsEvicted(taken, -1)
		}
	}
	return s.isBeyondShare(v, c.Resources)
}

func hasGPUs(g *gang.Info) bool { return g.Allocated.MilliGPU > 0 }

// isBeyondShare reports whether a victim uses contested resources that its queue has to give back in the current round.
func (s *search) isBeyondShare(v *Victim, contested snapshot.Resources) bool {
	var models modelRights
	if contested.MilliGPU > 0 {
		models = s.modelRightsOver(v)
	}
	if models.isProtected || (!models.isOwed && !s.hasToGiveBack(v.Gang.Queue, contested)) {
		return false
	}
	switch theirs := s.Queues.ByName[v.Gang.Queue]; {
	case theirs == nil:
	case v.Request.MilliGPU > 0 && s.wouldLoseTo(theirs):
		return false
	case s.round == onlyBorrowers && (models.teamOwns || (!models.isOwed && !s.exceeds(theirs, contested, theirs.Quota))):
		s.hasSparedSome = true
		return false
	}
	return true
}

// hasToGiveBack reports whether another queue uses more than its share of the contested resources, and the preemptor is entitled to them.
// A GPU quota entitles it to borrowed GPUs, whatever its shares of the other resources are.
func (s *search) hasToGiveBack(name string, contested snapshot.Resources) bool {
	own, other := queue.Branches(s.own, s.Queues.Of(name))
	if own == nil || s.Gang.LacksQuota {
		return false
	}
	fair, quota := s.own.Within(s.Request, own.Parent)
	switch {
	case s.Queues.ByName[name] == nil:
		return fair || s.own.Guarantees(s.Request, own.Parent)
	case s.exceeds(other, snapshot.GPU.Only(contested), other.Quota) && s.own.Guarantees(s.Request, own.Parent):
		return true
	}
	isOwed := quota && s.exceeds(other, contested, other.Quota) || fair && s.exceeds(other, contested, snapshot.ResourceLimit(other.Keeps))
	return isOwed && !s.hasNewLimit(name, contested)
}

// wouldLoseTo reports whether the GPU quota of another queue would let its gangs evict the preemptor in turn. They then do not give way
// for their CPUs or memory, because the two queues would stop each other's work for ever.
func (s *search) wouldLoseTo(theirs *queue.Queue) bool {
	own, _ := queue.Branches(s.own, theirs)
	switch {
	case s.Gang.NonPreemptible || theirs.BorrowsGPUs(own.Parent):
		return false
	case s.Request.MilliGPU > 0 || hasGPUs(s.Gang):
		return own.Allocated().MilliGPU+s.Request.MilliGPU > own.Quota.Of(snapshot.GPU)
	}
	return !s.own.HasFiniteQuotaFor(s.Request, s.Request, own.Parent)
}

// blocksGuaranteedGPUs reports whether a gang without GPUs has to leave a GPU node, because the preemptor is within its GPU quota.
func (s *search) blocksGuaranteedGPUs(v *Victim, contested snapshot.Resources) bool {
	theirs := s.Queues.Of(v.Gang.Queue)
	own, _ := queue.Branches(s.own, theirs)
	return own != nil && s.isWithinGPUQuota(own.Parent) && !theirs.HasFiniteQuotaFor(snapshot.Resources{}, contested, own.Parent)
}

// isWithinGPUQuota reports whether the preemptor needs GPUs, and its queues below an ancestor have the quota for them.
func (s *search) isWithinGPUQuota(ancestor *queue.Queue) bool {
	return s.Request.MilliGPU > 0 && !s.Gang.LacksQuota && s.own.Guarantees(s.Request, ancestor)
}

// mayReclaimAny reports whether it is worth looking at the victims of another queue.
func (s *search) mayReclaimAny(q *queueVictims) bool {
	mayBlockGPUs := s.Nodes.GPUsFreeSoon > 0 && q.withoutGPUs > 0
	return (mayBlockGPUs && s.isWithinGPUQuota(s.own.Parent)) || s.hasToGiveBack(q.name, s.Request) || s.isOwedAnyModelBy(q.name)
}

// hasNewLimit reports whether a queue has just got a limit below what it uses. Its shares fall with it, but it may be a mistake.
func (s *search) hasNewLimit(name string, contested snapshot.Resources) bool {
	since, isAbove := s.Queues.ByName[name].AboveLimitSince(contested)
	if !isAbove {
		return false
	}
	until := since.Add(snapshot.CorrectionTime)
	s.RequeueAt(until)
	return s.Now.Before(until)
}

// rights counts the fair shares and quotas that the preemptor stays within, on its way up the queue tree. The number grows when victims
// from its own branch leave, and so may the set of queues that it can reclaim from.
func (s *search) rights() (n int) {
	for q := s.own; q != nil; q = q.Parent {
		fair, quota := s.own.Within(s.Request, q.Parent)
		for _, isWithin := range [...]bool{fair, quota, s.isWithinGPUQuota(q.Parent)} {
			if isWithin {
				n++
			}
		}
	}
	return n
}

// exceeds reports whether the work of a queue uses more than the given amount of any contested resource. What the decision has promised to
// the queue counts only against other promises, because no running work may be stopped for its sake, and no lost pod may lose its room.
func (s *search) exceeds(q *queue.Queue, contested snapshot.Resources, amount snapshot.ResourceLimit) bool {
	used := q.Working()
	switch charged := q.Allocated().Sub(q.Finished); {
	case !s.lost.IsZero():
		used = used.Add(s.lost).Min(charged)
	case s.isAboutStake:
		used = charged
	}
	return amount.Exceeded(used, contested) != snapshot.NumDimensions
}
