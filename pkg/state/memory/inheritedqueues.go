package memory

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Running work stays in its former queue while the new queue of its namespace is too small for it. What replaces that work has to start in
// the former queue too, or else a service would shrink with every pod that it loses.

// admissionIn returns how a running gang was admitted, and whether it waits to move to the queue of its namespace.
func admissionIn(s *snapshot.Snapshot, g *snapshot.Gang) (a snapshot.Admission, awaitsMove bool) {
	k := slices.IndexFunc(s.Admissions, func(a snapshot.Admission) bool { return a.Gang == g.ID })
	if k < 0 {
		return snapshot.Admission{Queue: g.Queue, Priority: g.Priority, NonPreemptible: g.NonPreemptible}, false
	}
	a, q := s.Admissions[k], s.Queue(g.Queue)
	a.Gang = ""
	return a, a.Queue != g.Queue && q != nil && q.ClaimsNamespaces
}

// inheritQueues adds the admissions of the waiting gangs that may replace such work. The decision checks how many of them do.
func inheritQueues(s *snapshot.Snapshot) {
	isNeeded := false
	for _, v := range s.Losses {
		isNeeded = isNeeded || v.AwaitedMove
	}
	if !isNeeded {
		return
	}
	for _, g := range s.Gangs {
		if v := s.Losses[g.ReplacedBy()]; v.AwaitedMove && v.Admission.Queue != g.Queue && !g.HasRunningPods() {
			v.Admission.Gang = g.ID
			s.Admissions = append(s.Admissions, v.Admission)
		}
	}
}

// keepInheritedQueues records the admissions of the gangs that have started with an inherited one.
func (m *Memory) keepInheritedQueues(s, previous *snapshot.Snapshot) {
	for _, a := range previous.Admissions {
		before, g := previous.Gang(a.Gang), s.Gang(a.Gang)
		if g == nil || before.HasRunningPods() || !g.HasRunningPods() {
			continue
		}
		a.Gang = ""
		m.editGang(g.ID, func(r *Gang) { r.Admission = a })
		s.Admissions = m.Admissions(s)
	}
}
