package limits

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Raise is a limit that a purchase exceeds. To is the value that would allow the purchase, in the same unit as Allowed.
type Raise struct {
	Exceeded

	To int64
}

// Raises returns all limits that would have to be raised for a purchase, whereas Take returns only the first one. It leaves out limits on
// new nodes per hour if waiting is enough to meet them. path has the queue and its ancestors, starting with the queue itself.
func (l *Account) Raises(path []string, g *snapshot.NodeGroup, count int) (out []Raise) {
	for _, e := range l.allExceeded(path, g, count) {
		switch {
		case e.Kind.CountsExistingNodes():
			out = append(out, Raise{e, max(1, e.Used+e.Needed())})
		case e.Kind == NotConfigured && e.Source == InConfiguration: // An invalid annotation needs a correction, and not a higher value.
			out = append(out, Raise{e, max(1, l.used(e.Queue).milliGPU+amountOfNodes(g, count).milliGPU)})
		case e.Needed() > e.Allowed:
			out = append(out, Raise{e, e.Needed()})
		}
	}
	return out
}

// Value formats To in the way that a user would write it in the setting.
func (r *Raise) Value() string { return r.Kind.Unit().Value(r.To) }

// Assume counts a purchase whatever the limits are, so that the raises for the next one include it.
func (l *Account) Assume(path []string, g *snapshot.NodeGroup, count int) { l.add(path, g, count) }

// FreeReserved returns how many more nodes the reservations of a group are known to hold. If the cloud does not count them, the group's
// maximum is all that is known.
func FreeReserved(g *snapshot.NodeGroup) (free int) {
	for _, r := range g.Reservations {
		free += r.Available
	}
	if slices.ContainsFunc(g.Reservations, func(r snapshot.CapacityReservation) bool { return r.Uncounted }) {
		return min(free, max(0, g.Max-LiveInstances(g)))
	}
	return free
}

// ExceedsReservation reports whether the nodes that a limit refuses would have to be reserved, and are not known to be. A higher limit would
// then not help.
func (e *Exceeded) ExceedsReservation() bool {
	g := e.Group
	if !e.Kind.IsPerGroup() || !g.OnlyReserved() {
		return false
	}
	refusesOnlyNewNodes := e.Allowed > 0 // Only a limit of 0 keeps a queue off the reserved nodes that exist.
	return (refusesOnlyNewNodes && FreeReserved(g) == 0) || e.Used+e.Needed() > int64(LiveInstances(g)+FreeReserved(g))
}
