package preempt

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// Victims are chosen pod by pod, so a later one may free enough to make an earlier one unnecessary. This file takes such
// evictions back.

// maxRearranged is the largest preemptor, in pods, whose pods are all placed again in order to spare a victim.
const maxRearranged = 16

// Needed returns the victims that a preemptor really needs, and takes back the eviction of the others. The preemptor's pods must have
// been placed. They may move to any capacity that the preemptor's search allows.
func (c Cluster) Needed(p Preemptor, victims []*Victim) ([]*Victim, error) {
	s := c.newSearch(p)
	s.victims = victims
	err := s.spareUnneeded()
	return s.victims, err
}

// Spare takes back the eviction of a victim.
func (c Cluster) Spare(v *Victim) {
	c.unmark(v)
	c.countEviction(v, -1)
}

func (c Cluster) unmark(v *Victim) {
	c.Victims.mark(v, -1)
	for _, p := range v.Pods {
		c.Nodes.Evict(p, -1)
	}
}

// spareUnneeded takes back the evictions that the preemptor can do without, starting with the victims that lose most.
func (s *search) spareUnneeded() error {
	unused := s.unusedOnVacatedNodes()
	for _, v := range slices.Backward(s.cheapestFirst(s.victims)) {
		mayRearrange := len(s.Pods) > 1 && len(s.Pods) <= maxRearranged && s.Nodes.HasGPUs(v.Request.MilliGPU, s.Search.UpTo)
		stopsAnyway := !v.Whole && slices.ContainsFunc(s.victims, func(o *Victim) bool { return o.Whole && o.Gang == v.Gang })
		if stopsAnyway || (!mayRearrange && !v.Request.FitsIn(unused)) {
			continue
		}
		ok, err := s.spare(v, func(p *snapshot.Pod, n *placement.Node) bool {
			// Only the filters can tell whether a pod that depends on others fits beside the victim.
			mayCollide := v.RunsOn(n.Name) && (s.conflicts || s.Nodes.DependsOnOthers(p) || n.IsOvercommitted())
			return mayCollide || s.isRival(p, v)
		})
		if !ok && err == nil && mayRearrange {
			ok, err = s.spare(v, func(*snapshot.Pod, *placement.Node) bool { return true })
		}
		if err != nil {
			return err
		}
		if ok {
			unused = unused.Sub(v.Request)
		}
	}
	return nil
}

// keepsRights reports whether the preemptor may still evict its victims, although work in its own branch of the queue tree stays after all.
// If it reclaimed with a quota that this work goes on using, its queue would be reclaimed from in turn, and so on without end.
func (s *search) keepsRights() bool {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	for _, v := range s.victims {
		s.Spare(v)
	}
	again := s.newSearch(s.Preemptor)
	again.fullQueue = s.fullQueue
	for _, v := range s.victims {
		if !again.hasRight(v, contest{s.Request, true}) {
			s.protected = cmp.Or(s.protected, again.protected)
			return false
		}
		again.evict(v)
	}
	return true
}

// unusedOnVacatedNodes returns the capacity that the preemptor leaves unused on the nodes of its victims.
func (s *search) unusedOnVacatedNodes() (unused snapshot.Resources) {
	counted := map[string]bool{}
	for _, v := range s.victims {
		for _, p := range v.Pods {
			switch n := s.Nodes.ByName[p.Node]; {
			case n == nil: // The node takes no pods.
				unused = unused.Add(p.Request)
			case !counted[p.Node]:
				unused, counted[p.Node] = unused.Add(n.FreeSoon()), true
			}
		}
	}
	return unused
}

// spare takes back one eviction if the pods of the preemptor that have to move then find other places. Otherwise, it
// changes nothing.
func (s *search) spare(v *Victim, hasToMove func(*snapshot.Pod, *placement.Node) bool) (ok bool, err error) {
	checkpoint := s.Journal.Checkpoint()
	s.takeBack(v)
	if ok, err = s.stillFits(hasToMove); !ok {
		s.Journal.Rollback(checkpoint)
	}
	return ok, err
}

// takeBack removes a victim from the search.
func (s *search) takeBack(v *Victim) {
	if s.moves() {
		s.unmark(v)
	} else {
		s.Spare(v)
	}
	s.setVictims(slices.DeleteFunc(slices.Clone(s.victims), func(o *Victim) bool { return o == v }))
}

// stillFits reports whether the preemptor is within its limits, and whether its pods that have to move find places.
func (s *search) stillFits(hasToMove func(*snapshot.Pod, *placement.Node) bool) (bool, error) {
	if s.exceeded() != nil {
		return false, nil
	}
	ok, err := s.placeAgain(slices.DeleteFunc(slices.Clone(s.Pods), func(p *snapshot.Pod) bool {
		n := s.Nodes.NodeOf(p)
		return n == nil || !hasToMove(p, n)
	}))
	return ok && s.Nodes.StillAllows(s.Gang, s.Pods), err
}

// placeAgain takes some pods off their nodes and places them again. Pods whose node still has enough capacity stay there if they can, so
// that merely checking a pod against the filters does not change where it runs.
func (s *search) placeAgain(pods []*snapshot.Pod) (bool, error) {
	stays := map[*snapshot.Pod]*placement.Node{}
	for _, p := range pods {
		if n := s.Nodes.NodeOf(p); !n.IsOvercommitted() {
			stays[p] = n
		}
	}
	for _, p := range pods {
		s.Nodes.Unplace(p, s.Nodes.NodeOf(p))
	}
	if len(stays) > 0 {
		search := s.Search
		search.Admit = func(p *snapshot.Pod, n *placement.Node) bool { return stays[p] == nil || stays[p] == n }
		if ok, err := s.Nodes.Place(pods, search); ok || err != nil {
			return ok, err
		}
	}
	return s.Nodes.Place(pods, s.Search)
}
