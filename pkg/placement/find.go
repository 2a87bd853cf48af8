package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// put places a pod on a node that it fits.
func (m *Model) put(p *snapshot.Pod, n *Node, s *Search) (err error) {
	c, request := n.capacity, p.RequestOn(n.Node)
	c.free, c.freePods = c.free.Sub(request), c.freePods-1
	c.placedPods++
	placement := snapshot.PlannedChange{Pod: p, Node: n.Node}
	if p.Sharing.Count > 0 {
		placement.GPUGroups = m.chooseGPUs(p, n, request.MilliGPU)
		holders := len(c.shared)
		c.shared = withPod(c.shared, p, placement.GPUGroups, request, 1)
		c.freePods -= len(c.shared) - holders
	}
	if m.chooser != nil && len(n.Slices) > 0 {
		if placement.Devices, err = m.chooser.ChooseDevices(p, n.Node, m.Changes); err != nil {
			return err
		}
	}
	if m.placesByEnd(s) && request.MilliGPU > 0 {
		m.extend(n, &c, s.Gang)
	}
	m.occupy(p, n, s)
	m.useLeftOver(request, n, s)
	m.countPlacement(p, n, 1)
	m.changePlacement(placement, n, c)
	return nil
}

// candidate is a node that is being considered for a pod.
type candidate struct {
	*Node
	at Availability // This is when the capacity that the pod would use becomes available.
}

// find returns the best node for a pod, or nil if the pod fits no node.
func (m *Model) find(p *snapshot.Pod, s *Search) (*Node, error) {
	if n := s.Pinned[p]; n != nil {
		return m.findPinned(p, n, s)
	}
	if p.Sharing.Count > 0 {
		if n, err := m.findSharing(p, s); n != nil || err != nil {
			return n, err
		}
	}
	var best candidate
	var refused []candidate // These nodes have enough capacity, but a predicate refused them.
	for _, b := range m.sorted {
		if b.availability > s.UpTo || b.nodes.Len() == 0 || s.excludesBucket(p, b.nodes.At(0)) {
			continue
		}
		request := p.RequestOn(b.nodes.At(0).Node)
		for k := b.next(0, request); k < b.nodes.Len(); k = b.next(k+1, request) {
			n := candidate{b.nodes.At(k), b.availability}
			if best.Node != nil && !n.betterThan(&best, p) {
				break // The remaining nodes of the bucket are even worse.
			}
			if !n.suffices(p, request, false) || (s.HasTopology() && m.Excludes(p, n.Node, s)) {
				continue
			}
			switch reason, err := m.fits(p, n.Node, s, p.Node != ""); { // A pod that is moved starts again only after the evictions.
			case err != nil:
				return nil, err
			case reason == "":
				best, k = n, b.nodes.Len() // The remaining nodes of the bucket are worse.
			case p.NeedsPerNodeCheck || m.fit.FitsClass(p, n.Node.Node) == "":
				refused = append(refused, candidate{n.Node, max(n.at, Terminating)})
			default:
				k = b.nodes.Len() // The class does not match, so the pod fits no other node of the bucket either.
			}
		}
	}
	if s.UpTo < Terminating || !m.HasTerminatingPods() {
		return best.Node, nil
	}
	return m.findTerminating(p, s, best, refused)
}

// findPinned returns the node that a pod is pinned to if the pod fits there, and nil otherwise.
func (m *Model) findPinned(p *snapshot.Pod, n *Node, s *Search) (found *Node, err error) {
	soon := s.UpTo >= Terminating
	if n.Availability <= s.UpTo && !s.excludesBucket(p, n) && n.suffices(p, p.RequestOn(n.Node), soon) {
		var reason string
		if reason, err = m.fits(p, n, s, soon); reason == "" && err == nil {
			found = n
		}
	}
	return found, err
}

// findTerminating looks for a node that a pod fits once the terminating pods are gone, and returns it if it is better than the best
// node so far. A terminating pod may occupy the node itself. It may also run elsewhere and be the reason why a predicate refused the
// node, as with an anti-affinity that covers a whole zone.
func (m *Model) findTerminating(p *snapshot.Pod, s *Search, best candidate, refused []candidate) (*Node, error) {
	candidates := refused
	for r := range m.Drained.atLeast(leastGPUs(p)) {
		candidates = append(candidates, candidate{r.node, Terminating})
	}
	for _, n := range candidates {
		if !n.suffices(p, p.RequestOn(n.Node.Node), true) ||
			s.excludesBucket(p, n.Node) || (best.Node != nil && !n.betterThan(&best, p)) {
			continue
		}
		reason, err := m.fits(p, n.Node, s, true)
		if err != nil {
			return nil, err
		}
		if reason == "" {
			best = n
		}
	}
	return best.Node, nil
}

// fits returns why a pod cannot be placed on a node that has enough capacity for it, or "" if it can. Fitter explains soon.
func (m *Model) fits(p *snapshot.Pod, n *Node, s *Search, soon bool) (string, error) {
	m.Evaluated++
	if (s.Accept != nil && !s.Accept(n)) || (s.Admit != nil && !s.Admit(p, n)) ||
		(!n.DrainAt.IsZero() && m.outlasts(p, n)) ||
		m.IsShunned(p, n) ||
		(s.HasTopology() && m.Excludes(p, n, s)) ||
		(n.Reservation != nil && !n.isOpenTo(p, s, m.snapshot.Now)) {
		return "excluded", nil // Diagnose works out which rule applies.
	}
	if m.ModelRefusal(s.Gang, p, n.Node) != "" || m.isWithheld(p, n, s) {
		return "excluded", nil
	}
	return m.filter(p, n.Node, soon)
}

// filter asks the Fitter whether a pod fits beside the pods that the decision has placed, and counts the refusals.
func (m *Model) filter(p *snapshot.Pod, n *snapshot.Node, soon bool) (string, error) {
	reason, err := m.ask(p, n, soon)
	if reason != "" {
		m.refusals++
		if m.fit.FitsClass(p, n) == "" {
			m.conflicts++
		}
	}
	return reason, err
}

// betterThan reports whether a is a better node for a pod than b. These criteria apply in order: GPU nodes are kept for pods that
// request GPUs, capacity that is available sooner wins, nodes that have refused a bind are avoided, and nodes that are paid for anyway
// are preferred. After that, the fullest node wins, so that whole nodes stay free.
func (a *candidate) betterThan(b *candidate, p *snapshot.Pod) bool {
	keepsGPUs := func(n *Node) bool { return p.Request.MilliGPU > 0 || n.Allocatable.MilliGPU == 0 }
	if keepsGPUs(a.Node) != keepsGPUs(b.Node) {
		return keepsGPUs(a.Node)
	}
	if a.at == b.at && a.RefusedBind != b.RefusedBind {
		return b.RefusedBind
	}
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.expense(), b.expense()), compareFor(p, a.Node, b.Node)) < 0
}

// IsAvoided reports whether the anti-affinity of other pods may keep one of some pods off nodes. What is found out about such pods says
// nothing about other pods of their class.
func (m *Model) IsAvoided(pods ...*snapshot.Pod) bool {
	labels, ok := m.fit.(LabelReader)
	return ok && slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return labels.IsAvoided(p, m.Changes) })
}

// Rivalry is LabelReader.Rivalry. It returns nil if the Fitter does not know about anti-affinity.
func (m *Model) Rivalry(p *snapshot.Pod) func(other *snapshot.Pod) (labels []string) {
	if labels, ok := m.fit.(LabelReader); ok {
		return labels.Rivalry(p, m.Changes)
	}
	return nil
}

// DependsOnOthers reports whether other pods can keep one of some pods off a node that has enough CPU, memory and GPUs for it.
func (m *Model) DependsOnOthers(pods ...*snapshot.Pod) bool {
	return slices.ContainsFunc(pods, func(p *snapshot.Pod) bool { return p.NeedsPerNodeCheck || len(p.Claims) > 0 }) || m.IsAvoided(pods...)
}

// FitsEmpty returns why a pod does not fit an empty node, or "" if it does. It does not check resources. Most such nodes do not exist
// yet, so terminating pods are treated as already gone.
func (m *Model) FitsEmpty(p *snapshot.Pod, n *snapshot.Node) (string, error) {
	m.Evaluated++
	return m.fit.Fits(p, n, nil, true)
}

// FitsNew returns why a pod does not fit a node that could be bought, beside the pods that the decision has placed. It
// returns "" if the pod fits.
func (m *Model) FitsNew(p *snapshot.Pod, n *snapshot.Node) (string, error) {
	m.Evaluated++
	return m.filter(p, n, true)
}

// MayFit reports whether a pod may fit one of the nodes when nothing else runs there.
func (m *Model) MayFit(p *snapshot.Pod) bool {
	return slices.ContainsFunc(m.sorted, func(b *bucket) bool {
		for n := range b.nodes.From(0) {
			if p.Request.Memory <= n.Allocatable.Memory {
				return m.Suits(p, n.Node)
			}
		}
		return false
	}) || slices.ContainsFunc(m.unusable, func(n *snapshot.Node) bool { return unusable(p, n).Kind == Unusable })
}

// Suits reports whether a pod can use a node of this size and class.
func (m *Model) Suits(p *snapshot.Pod, n *snapshot.Node) bool {
	return p.RequestOn(n).FitsIn(n.Allocatable) && m.fit.FitsClass(p, n) == ""
}

// FitsSoon reports whether a pod may use a node with enough capacity when the terminating pods are gone.
func (m *Model) FitsSoon(p *snapshot.Pod, n *Node, s Search) (bool, error) {
	reason, err := m.fits(p, n, &s, true)
	return reason == "" && err == nil, err
}
