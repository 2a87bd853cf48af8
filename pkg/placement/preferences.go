package placement

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Chooser is implemented by a Fitter that can also choose among the nodes and devices that fit. If the Fitter is not a Chooser, the
// preferences of pods are ignored and pods get no devices.
type Chooser interface {
	// ChooseDevices returns the DRA devices for a pod on a node that it fits, or nil if the pod needs none.
	ChooseDevices(pod *snapshot.Pod, node *snapshot.Node, changes []snapshot.PlannedChange) (*snapshot.Devices, error)
	// MayPreferOthers reports whether Score may rank other nodes above one that the pod fits.
	MayPreferOthers(pod *snapshot.Pod, node *snapshot.Node) bool
	// Score returns how much a pod prefers each of the given nodes. The nodes must exist, and the pod must fit them.
	Score(pod *snapshot.Pod, nodes []*snapshot.Node, changes []snapshot.PlannedChange) ([]int64, error)
}

// maxScored is how many nodes of a bucket are scored for a pod. kube-scheduler scores only a sample too.
const maxScored = 100

// preferred returns the node that a pod prefers among those that pack GPUs as well as the fullest one. Preferences
// never keep a pod from running: after an error, or when half of the work budget is spent, they are ignored.
func (m *Model) preferred(p *snapshot.Pod, s *Search, fullest *Node) *Node {
	switch {
	case s.UpTo > Free, p.Sharing.Count > 0, m.isShortOfTime():
		return fullest
	case !m.chooser.MayPreferOthers(p, fullest.Node):
		return fullest
	}
	others := m.alternatives(p, s, fullest)
	if len(others) == 0 {
		return fullest
	}
	nodes := []*snapshot.Node{fullest.Node}
	for _, n := range others {
		nodes = append(nodes, n.Node)
	}
	scores, err := m.chooser.Score(p, nodes, m.Changes)
	if err != nil {
		return fullest
	}
	return m.ByName[nodes[slices.Index(scores, slices.Max(scores))].Name]
}

// alternatives returns the other nodes that a pod fits and that have as many free GPUs as the fullest node, sorted with the fullest
// first.
func (m *Model) alternatives(p *snapshot.Pod, s *Search, fullest *Node) (nodes []*Node) {
	least := snapshot.Resources{MilliGPU: fullest.free.MilliGPU, MilliCPU: p.Request.MilliCPU}
	// A zone only serves to keep the pods of a gang together, so a single pod may prefer a node in another zone.
	alone := s.Gang != nil && s.Gang.IsSinglePod() && !s.Gang.RequiresDomain()
	for _, b := range m.sorted {
		hasGPUs := b.milliGPU > 0
		if b.availability != Free || b.refusedBind || b.nodes.Len() == 0 || (!alone && s.excludesBucket(p, b.nodes.At(0))) ||
			hasGPUs != (fullest.Allocatable.MilliGPU > 0) {
			continue
		}
		limit := len(nodes) + maxScored
		for n := range b.nodes.From(b.next(0, least)) {
			if n.free.MilliGPU > least.MilliGPU || len(nodes) == limit {
				break
			}
			billsGPUs := hasGPUs && p.Request.MilliGPU == 0 && n.Group != "" // The pod would keep a GPU node running.
			if n == fullest || billsGPUs || n.expense() > fullest.expense() || !n.suffices(p, p.Request, false) {
				continue
			}
			if reason, err := m.fits(p, n, s, false); reason == "" && err == nil {
				nodes = append(nodes, n)
			}
		}
	}
	slices.SortFunc(nodes, func(a, b *Node) int { return compareFor(p, a, b) })
	return nodes
}
