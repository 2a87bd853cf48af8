package preempt

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
)

const (
	// maxRelocated is how many pods are relocated for one gang at most.
	maxRelocated = 16
	// minAge is how long work has run at least before it is restarted elsewhere.
	minAge = 10 * time.Minute
)

// mayRelocate reports whether a victim may be restarted on another node for the preemptor: not if it has a higher
// priority, and not for a queue beyond its quota if its own is within.
func (s *search) mayRelocate(v *Victim) bool {
	own := s.Queues.Of(v.Gang.Queue)
	if v.Gang.End != nil || v.Gang.Priority > s.Gang.Priority ||
		len(v.Pods) > maxRelocated || !s.ranFor(v, max(minAge, own.MinRuntime)) {
		return false
	}
	_, quota := s.entitled(nil)
	return quota || exceeds(own, v.Request, own.Quota)
}

// placeVictims places all victims on other nodes, or on other GPUs if they share them.
func (s *search) placeVictims() (ok bool, err error) {
	pods := 0
	for _, v := range s.victims {
		pods += len(v.Pods)
		if pods > maxRelocated {
			return false, nil
		}
		unplaced, err := s.Nodes.PlaceAll(v.Pods, cluster.Search{
			UpTo: cluster.Terminating,
			Accept: func(n *cluster.Node) bool {
				return v.Pods[0].Sharing.Count > 0 || !slices.Contains(v.nodes, n.Name)
			},
		})
		if unplaced != nil || err != nil {
			return false, err
		}
	}
	return true, nil
}
