package placement

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reservation is capacity on a node that is kept for a gang. Other work may backfill it, provided that this work ends early enough or
// can be evicted.
type Reservation struct {
	Gang      *gang.Info
	Start     time.Time          // This is when the gang is expected to start, or zero if that is unknown.
	LatestEnd time.Time          // Work that ends by then may use the capacity.
	LeftOver  snapshot.Resources // This is the part of the node that the gang does not need.
	Preempts  bool               // The gang can evict lower-priority work of its queue at any time.

	openTo *gang.Info // See OpenReservation.
}

// isOpenTo reports whether a pod may use the node despite its reservation.
func (n *Node) isOpenTo(p *snapshot.Pod, s *Search, now time.Time) bool {
	return p.RequestOn(n.Node).FitsIn(n.Reservation.LeftOver) || n.mayBackfill(s, now)
}

// useLeftOver counts a pod against the part of a reserved node that the reservation leaves to others, unless it will be gone in time.
func (m *Model) useLeftOver(request snapshot.Resources, n *Node, s *Search) {
	if r := n.Reservation; r != nil && !n.mayBackfill(s, m.snapshot.Now) {
		before := r.LeftOver
		r.LeftOver = before.Sub(request)
		m.journal.Record(func() { r.LeftOver = before })
	}
}

// mayBackfill reports whether the gang of a search may use the reserved part of the node.
func (n *Node) mayBackfill(s *Search, now time.Time) bool {
	r, g := n.Reservation, s.Gang
	switch {
	case g != nil && (g.ID == r.Gang.ID || g.RestartOf == r.Gang || g == r.openTo):
		return true
	case g == nil || s.UpTo == Purchased: // Work that buys nodes starts only when they have booted.
		return false
	}
	return (g.ExpectedRuntime > 0 && !now.Add(g.ExpectedRuntime).After(r.LatestEnd)) ||
		(r.Preempts && !g.NonPreemptible && g.Queue == r.Gang.Queue && r.Gang.OutranksInQueue(g.Gang))
}

// OpenReservation lets one other gang use the reserved capacity of a node, which stays closed to the rest.
func (m *Model) OpenReservation(node string, g *gang.Info) {
	n := m.ByName[node]
	if n == nil || n.Reservation == nil {
		return
	}
	r, before, version := n.Reservation, n.Reservation.openTo, m.version
	m.latest++ // Pods that did not fit may fit now.
	r.openTo, m.version = g, m.latest
	m.journal.Record(func() { r.openTo, m.version = before, version })
}

// Unreserve ends the reservations of some nodes.
func (m *Model) Unreserve(nodes ...*Node) {
	for _, n := range nodes {
		r := n.Reservation
		n.Reservation = nil
		m.Reservations--
		m.journal.Record(func() {
			n.Reservation = r
			m.Reservations++
		})
	}
}

// Reserve keeps capacity of a node for a gang.
func (m *Model) Reserve(n *Node, r Reservation) {
	before := n.Reservation
	n.Reservation = &r
	m.Reservations++
	m.journal.Record(func() {
		n.Reservation = before
		m.Reservations--
	})
}
