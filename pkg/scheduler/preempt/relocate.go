package preempt

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

const (
	// maxRelocated is the most pods that are relocated for one gang.
	maxRelocated = 16
	// minAge is how long work must have run before it may be restarted elsewhere.
	minAge = 10 * time.Minute
)

// mayRelocate reports whether a victim may be restarted on another node to make room for the preemptor. A victim with a higher priority
// stays. So does a victim whose queue is within its quota, if the preemptor would exceed its own quota.
func (s *search) mayRelocate(v *Victim) bool {
	own := s.Queues.Of(v.Gang.Queue)
	if s.Gang.LacksQuota || v.Gang.Priority > s.Gang.Priority {
		return false
	}
	if isPeer := own == s.own && v.Gang.Priority == s.Gang.Priority; isPeer && startsOver(v) {
		return false
	}
	canMove := !staysInPlace(v) && len(v.Pods) <= maxRelocated && v.Gang.GetsNewPods() && s.comesBack(v)
	if !canMove || !s.ranFor(v, max(minAge, own.MinRuntime)) || s.modelRightsOver(v).isProtected {
		return false
	}
	return s.own.Guarantees(s.Request, nil) || s.exceeds(own, v.Request, own.Quota)
}

// startsOver reports whether a victim is known to repeat all of its work after a move. That is an eviction in all but name.
func startsOver(v *Victim) bool {
	endsProgram := v.isFragile || (v.Whole && v.Gang.RunsRayJob())
	return endsProgram && v.Gang.CheckpointInterval == 0 && v.Gang.CheckpointTime == 0
}

// staysInPlace reports whether a victim is never moved, because its owner has not chosen to make it preemptible, or because a move could
// fail its job.
func staysInPlace(v *Victim) bool {
	return v.Gang.LacksQuota || v.Gang.Adopted || v.Gang.PredatesCapmgr || v.Gang.FailsIfStopped()
}

// comesBack reports whether the pods of a victim will be created again after their eviction, and may start then.
func (c Cluster) comesBack(v *Victim) bool {
	g := v.Gang
	isAdmitted := c.IsAdmitted == nil || c.IsAdmitted(g)
	if !isAdmitted || !v.comesBack() {
		return false
	}
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	if !c.Victims.IsEvicted(v.Pods[0]) {
		c.Queues.Release(g, v.Request)
	}
	return c.Queues.Exceeded(g, v.Request, queue.Allocated) == nil
}

// comesBack reports whether equal pods will take the victim's place after its eviction, and go on with its work.
func (v *Victim) comesBack() bool {
	switch g := v.Gang; {
	case slices.ContainsFunc(v.Pods, func(p *snapshot.Pod) bool { return p.Outdated }):
		return false
	case v.Whole:
		return g.CanBeStoppedAsWhole()
	case g.End != nil, v.isFragile && g.IsStandingCluster():
		return false
	}
	return !slices.ContainsFunc(v.Pods, func(p *snapshot.Pod) bool { return p.Irreplaceable })
}

// moveFewest moves only the workers that are in the way, if their gangs may keep their heads. It moves whole gangs if these workers fit
// nowhere by themselves, for example because they have to stay in the rack of the others.
func (s *search) moveFewest() (ok bool, err error) {
	if slices.ContainsFunc(s.victims, s.mayReduce) {
		checkpoint := s.Journal.Checkpoint()
		if err = s.keepHeads(); err == nil {
			ok, err = s.moveVictims()
		}
		if ok || err != nil {
			return ok, err
		}
		s.Journal.Rollback(checkpoint)
	}
	return s.moveVictims()
}

func (s *search) moveVictims() (ok bool, err error) {
	if !s.allowsSizes() || s.isDisproportionate() {
		return false, nil
	}
	ok, err = s.placeVictims()
	// The preemptor was placed while its victims paid for nothing. A move makes room on nodes, but none within a scaling limit.
	return ok && s.Nodes.StillAllows(s.Gang, s.Pods), err
}

// placeVictims places all victims on the capacity that the preemptor leaves. Some of their pods may return to the nodes that they are on
// now. They have to wait for their own termination anyway, so a node that is empty and billed is their last choice.
func (s *search) placeVictims() (ok bool, err error) {
	pods := 0
	for _, v := range s.victims {
		pods += len(v.Pods)
		if pods > maxRelocated {
			return false, nil
		}
		isDestination := s.destinationsOf(v)
		runsAnyway := func(n *placement.Node) bool { return n.RunsAnyway() && (!n.IsVacant() || isDestination(n)) }
		ok, err := s.PlaceAgain(v, placement.Search{UpTo: placement.Terminating, Accept: runsAnyway})
		if !ok && err == nil {
			ok, err = s.PlaceAgain(v, placement.Search{UpTo: placement.Terminating, Accept: isDestination})
		}
		if !ok {
			return false, err
		}
	}
	return true, nil
}

// destinationsOf selects the nodes that a victim may move to. A move to a vacant node keeps one more node running, so the scaling limits
// must allow that node for the preemptor or for the victim. A queue could otherwise grow without limit by moving its own work aside.
func (s *search) destinationsOf(v *Victim) func(*placement.Node) bool {
	replacement := *v.Pods[0]
	replacement.Node = ""
	return func(n *placement.Node) bool {
		return s.Nodes.AllowsArrival(placement.Arrival{Pod: s.Pods[0], Node: n, Gang: s.Gang, Together: s.Pods}) ||
			s.Nodes.AllowsArrival(placement.Arrival{Pod: &replacement, Node: n, Gang: v.Gang, Together: v.Pods})
	}
}

// PlaceAgain places the pods of a victim as their replacements will be placed. It changes nothing if they do not fit.
func (c Cluster) PlaceAgain(v *Victim, search placement.Search) (ok bool, err error) {
	largestFirst := func(a, b *snapshot.Pod) int { return compareRequests(b, a) }
	return c.Nodes.Place(slices.SortedStableFunc(slices.Values(v.Pods), largestFirst), search)
}

func compareRequests(a, b *snapshot.Pod) int { return a.Request.Compare(b.Request) }

// ComesBackElsewhere reports whether an evicted victim will start again on the capacity that is left. It changes nothing.
func (c Cluster) ComesBackElsewhere(v *Victim) bool {
	defer c.Journal.Rollback(c.Journal.Checkpoint())
	fits, _ := c.PlaceAgain(v, placement.Search{UpTo: placement.Terminating}) // An error is reported when the gang has its turn.
	return fits && c.comesBack(v)
}
