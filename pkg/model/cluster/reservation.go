package cluster

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Reservation is capacity of a node that is kept for a gang. Other work may use it if it ends early enough, or can be
// evicted (backfill).
type Reservation struct {
	Gang      *gang.Info
	Start     time.Time          // when the gang is expected to start; zero: unknown
	LatestEnd time.Time          // Work that ends by then may use the capacity.
	Spare     snapshot.Resources // of the node, beside the gang
	Preempts  bool               // the gang can evict work of its queue with a lower priority at any time
}

// isOpenTo reports whether a pod may use the node beside its reservation.
func (n *Node) isOpenTo(p *snapshot.Pod, s *Search, now time.Time) bool {
	r, g := n.Reservation, s.Gang
	switch {
	case p.RequestOn(n.Node).FitsIn(r.Spare) || g != nil && g.ID == r.Gang.ID:
		return true
	case g == nil || s.UpTo == Purchased: // such work starts when its nodes have booted
		return false
	}
	return g.ExpectedRuntime > 0 && !now.Add(g.ExpectedRuntime).After(r.LatestEnd) ||
		r.Preempts && !g.NonPreemptible && g.Queue == r.Gang.Queue && g.Priority < r.Gang.Priority
}

// Unreserve ends the reservation of a node.
func (m *Model) Unreserve(n *Node) {
	r := n.Reservation
	n.Reservation = nil
	m.Reservations--
	m.journal.Record(func() {
		n.Reservation = r
		m.Reservations++
	})
}

// Reserve keeps capacity of a node for a gang.
func (m *Model) Reserve(n *Node, r Reservation) {
	n.Reservation = &r
	m.Reservations++
	m.journal.Record(func() {
		n.Reservation = nil
		m.Reservations--
	})
}
