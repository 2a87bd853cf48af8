package placement

import (
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// CountOnNew returns how many of some pods fit together on a node that could be bought, in their order. It changes nothing. After an error
// of the fit check, it returns the pods so far, and leaves it to the real placement to report the error.
func (m *Model) CountOnNew(pods []*snapshot.Pod, next *snapshot.Node) int {
	defer m.journal.Rollback(m.journal.Checkpoint())
	m.AddPurchased(next)
	n := m.Upcoming[len(m.Upcoming)-1]
	for k, p := range pods {
		if !n.suffices(p, p.RequestOn(next), false) || m.IsShunned(p, n) {
			return k
		}
		m.Evaluated++
		if reason, err := m.ask(p, next, true); reason != "" || err != nil {
			return k
		}
		if err := m.put(p, n, &Search{}); err != nil {
			return k
		}
	}
	return len(pods)
}

// Slots returns for how many pods like p a node has the resources.
func Slots(p *snapshot.Pod, n *snapshot.Node) int { return slots(p, &Node{Node: n}, n.Free()) }
