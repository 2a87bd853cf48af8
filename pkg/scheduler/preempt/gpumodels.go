package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

// The quotas for a divided GPU model add one right and one protection to the total quota. An owner may reclaim the model from any queue
// that borrows it, and a borrower never takes it from a queue that does not.

// modelRights describes the divided models that a victim has and the preemptor wants. It is zero if there are none.
type modelRights struct {
	// isOwed is true if the preemptor owns such a model, and the other side borrows it.
	isOwed bool
	// isProtected is true if the preemptor would borrow such a model, and some of the victim's GPUs are within the quota for it. Its team
	// would take these back at once.
	isProtected bool
	// teamOwns is true if the victim's own team is within its quota for such a model, whatever its ancestors use, and the
	// preemptor may take its GPUs.
	teamOwns bool
}

// wishes returns the divided models that the preemptor wants. They narrow as its pods are placed.
func (s *search) wishes() []quota.Wish {
	if len(s.Queues.Models) == 0 {
		return nil
	}
	if version := s.Nodes.Version(); s.wishedIn != version {
		s.wished, s.wishedIn = s.Quotas.WishesOf(s.Gang, s.Pods), version
	}
	return s.wished
}

func (s *search) modelRightsOver(v *Victim) (r modelRights) {
	if len(s.Queues.Models) == 0 {
		return r
	}
	theirs := s.Queues.ByName[v.Gang.Queue]
	if theirs == nil {
		return r
	}
	own, _ := queue.Branches(s.own, theirs)
	if own == nil {
		return r
	}
	for _, w := range s.wishes() {
		lost := snapshot.GPUsOfModel(v.Pods, w.Tree.Model)
		if lost == 0 {
			continue
		}
		team := w.Tree.Of(theirs.Name)
		r.teamOwns = r.teamOwns || (!s.needsOnlyTotal && !s.borrowsModel(team))
		mayGetOther := s.needsOnlyTotal && s.Quotas.ModelOf(s.Gang, s.Pods) == ""
		if w.IsGuaranteed(own.Parent) {
			r.isOwed = r.isOwed || (!mayGetOther && s.isOwedBy(w, theirs))
		} else if !mayGetOther || s.needsNodesOfVictims {
			_, other := queue.Branches(w.Queue, team)
			r.isProtected = r.isProtected || !s.borrowsAll(team, lost) || !s.borrowsAll(other, lost) || team.HasInvalidModels()
		}
	}
	return r
}

// borrowsModel reports whether a queue in the tree of a model exceeds its quota.
func (s *search) borrowsModel(q *queue.Queue) bool {
	return s.exceeds(q, snapshot.GPU.Only(s.Request), q.Quota)
}

// borrowsAll reports whether a queue in the tree of a model still has its quota without some thousandths of GPUs.
func (s *search) borrowsAll(q *queue.Queue, milliGPU int64) bool {
	tooLittle := q.Quota
	tooLittle.MilliGPU += milliGPU - 1
	return s.borrowsModel(q) && s.exceeds(q, snapshot.GPU.Only(s.Request), tooLittle)
}

// isOwedBy reports whether the preemptor is within its quotas for a model and in total, and competes with a queue that borrows the model.
func (s *search) isOwedBy(w quota.Wish, theirs *queue.Queue) bool {
	own, other := queue.Branches(s.own, theirs)
	if own == nil || theirs.HasInvalidModels() {
		return false
	}
	return s.borrowsModel(w.Tree.Of(other.Name)) && w.IsGuaranteed(own.Parent) && s.isWithinGPUQuota(own.Parent)
}

// isOwedAnyModelBy is isOwedBy for all wishes.
func (s *search) isOwedAnyModelBy(name string) bool {
	theirs := s.Queues.ByName[name]
	return slices.ContainsFunc(s.wishes(), func(w quota.Wish) bool { return theirs != nil && s.isOwedBy(w, theirs) })
}

// modelsBelowQuota is like queuesBelowQuota for the divided models of a victim.
func (s *search) modelsBelowQuota(v *Victim, more int64) (n int64) {
	for _, t := range s.Queues.Models {
		if own := snapshot.GPUsOfModel(v.Pods, t.Model); t.IsDivided && own > 0 {
			n += countBelowQuota(t.ByName[v.Gang.Queue], t.Of(s.Gang.Queue), max(0, more-v.Request.MilliGPU+own))
		}
	}
	return n
}

// hasBorrowedModel reports whether the team of an evicted victim was above its quota for the model of its GPUs when the decision began.
func (c Cluster) hasBorrowedModel(v *Victim) bool {
	return slices.ContainsFunc(c.Queues.Models, func(t *queue.Tree) bool {
		team := t.Of(v.Gang.Queue)
		return snapshot.GPUsOfModel(v.Pods, t.Model) > 0 && team.Occupied.MilliGPU-team.Finished.MilliGPU > team.Quota.Of(snapshot.GPU)
	})
}

// mayGetNode reports whether the preemptor's queue may use a node for a pod, at least without a victim. Other victims would go in vain.
func (s *search) mayGetNode(p *snapshot.Pod, n *placement.Node, v *Victim) bool {
	if s.IsClosed != nil && s.IsClosed(s.Gang.Queue, n) {
		return false
	}
	if len(s.Queues.Models) == 0 {
		return true
	}
	limit := s.Quotas.ExceededOnNode(s.Gang, p, n.Node)
	return limit == nil || s.makesRoomIn(limit, v)
}

// assumeModelsEvicted counts a victim as leaving for its models, in a trial that does not take its pods off their nodes. A sign of -1
// assumes that an evicted victim stays. The caller has to roll back.
func (c Cluster) assumeModelsEvicted(v *Victim, sign int64) {
	for k := 0; k < len(v.Pods) && len(c.Queues.Models) > 0; k++ {
		c.Quotas.CountEviction(v.Pods[k], sign)
	}
}

// modelAtStake returns the model of the GPUs that a stake stands for, or "" if it is open.
func (c Cluster) modelAtStake(stake Stake) string {
	if len(c.Queues.Models) == 0 {
		return ""
	}
	if k := slices.IndexFunc(stake.Lost, func(p snapshot.LostPod) bool { return p.GPUModel != "" }); k >= 0 {
		return stake.Lost[k].GPUModel
	}
	for _, placed := range c.Nodes.PlacedSince(0, stake.Gang.ID) {
		if stake.IsCharged && placed.Pod.Request.MilliGPU > 0 {
			return placed.Node.GPUModel
		}
	}
	return c.Quotas.ModelOf(stake.Gang, stake.Gang.Missing)
}
