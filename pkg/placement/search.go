package placement

import (
	"iter"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Search says which capacity pods may be placed on. The zero value allows free capacity that is not reserved. It does
// not mention the constraints of the pods, because Place reads them from the pods and their gang.
type Search struct {
	// UpTo is the latest availability that the pods may wait for.
	UpTo Availability
	// Accept limits the search to some nodes, unless it is nil.
	Accept func(*Node) bool
	// Admit is like Accept, but may tell the subgroups of the pods apart.
	Admit func(*snapshot.Pod, *Node) bool
	// Pinned has the only node that each of some pods may use. The other pods are not restricted.
	Pinned map[*snapshot.Pod]*Node
	// Gang is the gang that may use capacity which is reserved for it, or backfill what is reserved for others.
	Gang *gang.Info

	// Suppliers are asked in this order to make room for a pod that fits no node.
	Suppliers []Supplier
	// HasEqualZones reports whether new nodes cost the same in every zone. It may be nil.
	HasEqualZones func() bool
	// Finish is called when all pods have a node, unless it is nil. It may refine the placement, or reject it.
	Finish func() (bool, error)
	// IsSettled reports whether a cheaper placement than the one just found would be of no use to the caller. It may be nil.
	IsSettled func() bool
	// AnyDomain ignores the constraints that keep the pods together.
	AnyDomain bool
	// AnyCost ends the search at the first placement, instead of looking for a cheaper one.
	AnyCost bool
	// IsHopeless is true if the search is known to fail. It then makes only the first round, from which its suppliers learn why.
	IsHopeless bool

	// pods has all pods that are being placed.
	pods []*snapshot.Pod
	// regions has the domains that the pods are being placed in, the outermost first.
	regions    []region
	isThorough bool
}

// IsThorough reports whether this is the last round of attempts, in which the node of each single pod is a choice.
// Suppliers should then offer all of their options.
func (s *Search) IsThorough() bool { return s.isThorough }

// Supplier makes room for pods, by evicting others or by buying nodes. It records all of its changes in the journal.
type Supplier interface {
	// Room returns an upper bound for what the supplier could free on a node.
	Room(n *Node) snapshot.Resources
	// Prospects returns the kinds of nodes that the supplier could add.
	Prospects() []Prospect
	// Options yields the ways to make room for the first of some equal pods, the most promising one first.
	Options(pods []*snapshot.Pod, s *Search) iter.Seq[Option]
	// HasRegrets reports whether an option that was taken may have kept the supplier from making more room later.
	HasRegrets() bool
	// Cost returns the cost of everything that the supplier has supplied so far. Two costs are compared element by element.
	Cost() []int64
}

// Prospect is a kind of node that could be added.
type Prospect struct {
	Template *snapshot.Node
	// Next returns the next such node with its name, which matters where each node is a domain of its own. It must be called with Index,
	// so that hundreds of prospects can share one function.
	Next  func(index int) *snapshot.Node
	Index int
}

// Option is one way to make room for a pod.
type Option struct {
	// Apply makes the room. It returns false if that turns out to be impossible.
	Apply func() (bool, error)
	// MayCostMore is true if a later option may turn out to be cheaper in the end.
	MayCostMore bool
	// IsPartial is true if the pod may need another option besides this one.
	IsPartial bool
	// CostsMoreThan reports whether the supplier's cost is certain to exceed a given one if the option is taken. It may be nil.
	CostsMoreThan func(cost []int64) bool
}

// These limits on backtracking count evaluated nodes and victims. The first attempt of a round is not counted.
const (
	// maxRepairWork limits one round of a search that has not found a placement yet.
	maxRepairWork = 4_000
	// maxRepairWorkOfDecision limits all such searches of a decision together, because gangs that do not fit are tried again in every
	// decision.
	maxRepairWorkOfDecision = 10 * maxRepairWork
	// minRepairWork is granted to each search even beyond that limit, so that gangs that never fit do not starve the small gangs behind
	// them.
	minRepairWork = maxRepairWork / 4
	// maxImprovementWork limits a search that has found a placement and is looking for a cheaper one.
	maxImprovementWork = 20_000
)

// Place places the given pods of one gang within their constraints. If they do not all fit, it changes nothing. It is the only way in
// which pods get nodes. The first attempt is greedy, and for equal pods on free nodes it is also the last one. Further attempts choose
// other domains, another order of the roles, other victims and node groups, and finally other nodes.
func (m *Model) Place(pods []*snapshot.Pod, s Search) (bool, error) {
	if len(pods) == 0 {
		return true, nil
	}
	if len(s.Suppliers) == 0 && !m.HasGPUsFor(pods, s.UpTo) {
		return false, nil
	}
	p := m.newPlacer(pods, s)
	ok := p.run()
	return ok, p.err
}

// PlaceSome places as many pods as fit, in their order, and returns their number. If the pods have to share a domain,
// it places all of them or none, because the first ones would choose it without regard to the others.
func (m *Model) PlaceSome(pods []*snapshot.Pod, s Search) (placed int, err error) {
	if len(pods) == 0 {
		return 0, nil
	}
	p := m.newPlacer(pods, s)
	if p.gang == nil || s.AnyDomain || (!p.gang.RequiresDomain() && p.onOneModel == nil) {
		placed = p.placeInOrder(pods)
		return placed, p.err
	}
	if ok, err := m.Place(pods, s); !ok {
		return 0, err
	}
	return len(pods), nil
}

// HasGPUsFor reports whether all nodes together have enough free GPUs for some pods.
func (m *Model) HasGPUsFor(pods []*snapshot.Pod, upTo Availability) bool {
	var milliGPU int64
	for _, p := range pods {
		milliGPU += leastGPUs(p)
	}
	return m.HasGPUs(milliGPU, upTo)
}

// HasGPUs is like HasGPUsFor for some thousandths of GPUs.
func (m *Model) HasGPUs(milliGPU int64, upTo Availability) bool {
	missing := milliGPU - m.GPUsFreeSoon
	for k := 0; missing > 0 && upTo >= Booting && k < len(m.sorted); k++ {
		if b := m.sorted[k]; b.availability != Free {
			missing -= b.freeGPUs
		}
	}
	return missing <= 0
}

// gangOf returns the gang of a pod. It is nil if the gang no longer exists.
func (m *Model) gangOf(p *snapshot.Pod, s *Search) *snapshot.Gang {
	if s.Gang != nil {
		return s.Gang.Gang
	}
	return m.snapshot.Gang(p.Gang)
}
