package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// StartPolicy decides who may start work on the nodes of node groups, and thereby keep them from being terminated. It is asked within the
// search, so that pods which are refused on one node can still use others.
type StartPolicy interface {
	// Allows reports whether a pod may start on a node. The pod may have been placed there already.
	Allows(a Arrival) bool
	// IsLimited reports whether an arrival may leave less for the gang's other pods.
	IsLimited(a Arrival) bool
	// MayAllow reports whether a number of pods like that of an arrival, which has no node, may be allowed on some vacancies together. It
	// returns false only if Allows would refuse one of them in every placement.
	MayAllow(a Arrival, vacancies Vacancies, pods int) bool
	// Excludes reports whether the new work of a queue can never get a node, or others of its kind, however much other work ends.
	Excludes(queue string, n *snapshot.Node) bool
}

// Arrival is a pod that would start on a node.
type Arrival struct {
	Pod  *snapshot.Pod
	Node *Node
	// Gang is nil for a running pod that is moved.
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

// asksPolicy reports whether the StartPolicy has a say about an arrival. Waiting pods in a search for no gang only keep places that were
// granted earlier.
func (m *Model) asksPolicy(a Arrival) bool {
	return m.Starts != nil && a.Node.Group != "" && (a.Gang != nil || a.Pod.Node != "")
}

// AllowsArrival reports whether the StartPolicy allows an arrival, or has no say about it.
func (m *Model) AllowsArrival(a Arrival) bool { return !m.asksPolicy(a) || m.Starts.Allows(a) }

// Restrict applies a policy to all further placements.
func (m *Model) Restrict(starts StartPolicy) {
	m.Starts = starts
	clear(m.accepted)
}

// MayEverUse reports whether a pod of a gang could start on a node of this kind if the node were empty.
func (m *Model) MayEverUse(g *snapshot.Gang, p *snapshot.Pod, n *snapshot.Node) bool {
	return m.Suits(p, n) && (m.Starts == nil || !m.Starts.Excludes(g.Queue, n))
}

// StillAllows reports whether the StartPolicy allows the places that some pods have got, after other pods have come or gone.
func (m *Model) StillAllows(g *gang.Info, pods []*snapshot.Pod) bool {
	return m.Starts == nil || !slices.ContainsFunc(m.PlacedSince(0, g.ID), func(c snapshot.PlannedChange) bool {
		return !m.AllowsArrival(Arrival{c.Pod, m.Find(c.Node), g, pods}) && slices.Contains(pods, c.Pod)
	})
}

// isWithheld reports whether the StartPolicy keeps a pod off a node.
func (m *Model) isWithheld(p *snapshot.Pod, n *Node, s *Search) bool {
	if m.AllowsArrival(Arrival{p, n, s.Gang, s.pods}) {
		return false
	}
	m.hasWithheld = true
	return true
}

// occupy notes whether a pod that is about to be placed uses up a limit that the other pods of its search may need.
func (m *Model) occupy(p *snapshot.Pod, n *Node, s *Search) {
	a := Arrival{p, n, s.Gang, s.pods}
	if len(s.pods) > 1 && m.asksPolicy(a) && m.Starts.IsLimited(a) {
		m.limitedArrivals++
	}
}

// WithheldNodes returns the number of nodes that would fit the pod if the StartPolicy allowed it. The diagnosis may be nil.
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
