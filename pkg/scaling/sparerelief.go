package scaling

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// RelievedNodes returns the nodes that a buffer does not have to keep although its pods are placed on them. A node whose work has just
// ended stays for its idle time in any case, so it can relieve a node of the same group whose idle time is over. Otherwise, both would be
// paid for. used has the names of all nodes that the decision uses.
func (m *Market) RelievedNodes(b snapshot.Buffer, used map[string]bool) (relieved []*placement.Node) {
	isInIdleTime := func(n *snapshot.Node) bool {
		end, _ := m.idleExtension(n)
		return m.Snapshot.Now.Before(end)
	}
	relievers := map[string]int{}
	for _, n := range m.Nodes.Notable {
		if isInIdleTime(n) && !used[n.Name] && m.Nodes.ByName[n.Name] != nil && m.Nodes.Suits(b.Groups[0].Template, n) {
			relievers[n.Group]++
		}
	}
	if len(relievers) == 0 {
		return nil
	}
	kept := m.Nodes.RunningOnlyFor(m.Nodes.PlacedSince(0, b.ID))
	slices.SortStableFunc(kept, func(x, y *placement.Node) int { return x.IdleSince.Compare(y.IdleSince) })
	for _, n := range kept {
		isDue := n.Availability == placement.Free && !n.IdleSince.IsZero() && !isInIdleTime(n.Node)
		if isDue && n.Reservation == nil && relievers[n.Group] > 0 {
			relievers[n.Group]--
			relieved = append(relieved, n)
		}
	}
	return relieved
}
