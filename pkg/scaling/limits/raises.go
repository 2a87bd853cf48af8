package limits

import (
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
