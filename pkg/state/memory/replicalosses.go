package memory

import (
	"maps"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// ObserveReplicas records which non-preemptible services have lost a pod. changed has the previous versions of the gangs that have changed.
// Nothing on a pending pod tells whether it is a successor, or the first replica of a service that nobody relies on yet.
func (m *Memory) ObserveReplicas(s *snapshot.Snapshot, changed []*snapshot.Gang) {
	for _, g := range changed {
		if g.NonPreemptible && g.Serves() && isLosingPods(g, s.Gang(g.ID)) {
			m.ReplicaLosses[g.ReplacedBy()] = s.Now
		}
	}
	maps.DeleteFunc(m.ReplicaLosses, func(_ string, at time.Time) bool { return s.Now.Sub(at) > lossRetention })
	if len(m.ReplicaLosses) > 0 {
		s.ReplicaLosses = maps.Clone(m.ReplicaLosses)
	}
}

// isLosingPods counts a pod again when it has finished terminating, because some controllers replace it only then.
func isLosingPods(before, after *snapshot.Gang) bool {
	hasLeft := func(p *snapshot.Pod) bool {
		isSame := func(other *snapshot.Pod) bool { return other.UID == p.UID }
		return p.Node != "" && p.Terminating && (after == nil || !slices.ContainsFunc(after.Members, isSame))
	}
	return len(runningOnlyIn(before, after)) > 0 || slices.ContainsFunc(before.Members, hasLeft)
}
