package placement

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// VacancyPolicy decides who may start work on the vacant nodes of node groups, and thereby keep them from being terminated. It is asked
// within the search, so that pods which are refused on one node can still use others. It records its changes in the journal.
type VacancyPolicy interface {
	// Allows reports whether a pod may be the first on a vacant node.
	Allows(a Arrival) bool
	// Occupy is called before the first pod is placed on a vacant node. It reports whether that leaves less for the gang's other pods.
	Occupy(a Arrival) (isLimited bool)
	// Vacate is called when the last pod that was placed on a node has been taken off again.
	Vacate(n *Node)
}

// Arrival is a pod that would be the first on a vacant node.
type Arrival struct {
	Pod  *snapshot.Pod
	Node *Node
	// Gang is nil if the search is for no gang. Such pods only keep places that were granted earlier, so Allows is not asked.
	Gang *gang.Info
	// Together has all pods that the search places.
	Together []*snapshot.Pod
}

// IsVacant reports whether a node has no work, apart from pods that are leaving.
func (n *Node) IsVacant() bool {
	if n.placedPods > 0 {
		return false
	}
	leaving := n.terminatingPods
	for _, p := range n.Pods {
		if !p.BelongsToNode || p.GoesSoon() {
			leaving--
		}
		if leaving < 0 {
			return false
		}
	}
	return true
}

// asksPolicy reports whether the VacancyPolicy has a say about a node. Purchases have their own checks.
func (m *Model) asksPolicy(n *Node) bool {
	isInGroup := n.Group != "" && n.Availability != Purchased
	return m.Vacancies != nil && isInGroup && n.IsVacant()
}

// AllowsArrival reports whether the VacancyPolicy allows an arrival, or has no say about it.
func (m *Model) AllowsArrival(a Arrival) bool { return !m.asksPolicy(a.Node) || m.Vacancies.Allows(a) }

// isWithheld reports whether the VacancyPolicy keeps a pod off a node.
func (m *Model) isWithheld(p *snapshot.Pod, n *Node, s *Search) bool {
	if s.Gang == nil || m.AllowsArrival(Arrival{p, n, s.Gang, s.pods}) {
		return false
	}
	m.hasWithheld = true
	return true
}

// occupy tells the VacancyPolicy about a pod that is about to be placed.
func (m *Model) occupy(p *snapshot.Pod, n *Node, s *Search) {
	if m.asksPolicy(n) && m.Vacancies.Occupy(Arrival{p, n, s.Gang, s.pods}) {
		m.limitedArrivals++
	}
}

// WithheldNodes returns the number of vacant nodes that would fit the pod if the VacancyPolicy allowed it. The diagnosis may be nil.
func (d *Diagnosis) WithheldNodes() int {
	if d == nil {
		return 0
	}
	for _, o := range d.Obstacles {
		if o.Rule.Kind == Withheld {
			return o.Nodes
		}
	}
	return 0
}
