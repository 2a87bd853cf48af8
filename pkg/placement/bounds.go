package placement

import (
	"iter"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// A search proves that pods do not fit only by trying all of its choices, and does so again in every decision. Counting is much cheaper.
// The counts in this file ignore everything that could keep a pod off a node, apart from its resources and its class. They can therefore
// only be too high, and pods for which they are too low have no placement.

// Vacancies yields the nodes that have room for a pod, each with the most pods like it that could be placed there.
type Vacancies = iter.Seq2[*Node, int]

// VacanciesFor returns the vacancies for a pod within the capacity of some availability.
func (m *Model) VacanciesFor(p *snapshot.Pod, upTo Availability) Vacancies {
	return func(yield func(*Node, int) bool) {
		waitsFor := func(n *Node) bool { return upTo >= Terminating && n.Availability == Free && n.terminatingPods > 0 }
		offer := func(n *Node, free snapshot.Resources) bool {
			pods := slots(p, n, free)
			return pods <= 0 || m.fit.FitsClass(p, n.Node) != "" || yield(n, pods)
		}
		for _, b := range m.sorted {
			if b.availability > upTo || b.nodes.Len() == 0 {
				continue
			}
			request := p.RequestOn(b.nodes.At(0).Node)
			for k := b.next(0, request); k < b.nodes.Len(); k = b.next(k+1, request) {
				if n := b.nodes.At(k); !waitsFor(n) && !offer(n, n.free) {
					return
				}
			}
		}
		for r := range m.Drained.atLeast(leastGPUs(p)) {
			if waitsFor(r.node) && !offer(r.node, r.node.FreeSoon()) {
				return
			}
		}
	}
}

// CountAlike returns how many pods at the start of a list are known to fit the same nodes as the first one.
func CountAlike(pods []*snapshot.Pod) (count int) {
	first := pods[0]
	isAlike := func(p *snapshot.Pod) bool {
		sharesAlike := p.Sharing.Count == first.Sharing.Count && p.Sharing.Memory == first.Sharing.Memory
		return first.Class != "" && isLike(p, first) && sharesAlike && p.Node == first.Node
	}
	for count = 1; count < len(pods) && isAlike(pods[count]); {
		count++
	}
	return count
}

// RunsOf divides pods into runs of pods that fit the same nodes.
func RunsOf(pods []*snapshot.Pod) iter.Seq[[]*snapshot.Pod] {
	return func(yield func([]*snapshot.Pod) bool) {
		for rest := pods; len(rest) > 0; {
			count := CountAlike(rest)
			if !yield(rest[:count]) {
				return
			}
			rest = rest[count:]
		}
	}
}

// isHopeless reports whether no further round can place the pods. Only the caller knows how much its suppliers can provide.
func (p *placer) isHopeless() bool {
	if p.search.IsHopeless || len(p.search.Suppliers) > 0 {
		return p.search.IsHopeless
	}
	for run := range RunsOf(p.pods) {
		if !p.mayHold(run) {
			return true
		}
	}
	return false
}

// mayHold reports whether the nodes of the search may have room for a run of pods.
func (p *placer) mayHold(run []*snapshot.Pod) bool {
	vacancies := p.VacanciesFor(run[0], p.search.UpTo)
	if p.Starts != nil && p.search.Gang != nil {
		return p.Starts.MayAllow(Arrival{Pod: run[0], Gang: p.search.Gang, Together: p.pods}, vacancies, len(run))
	}
	missing := len(run)
	for _, pods := range vacancies {
		if missing -= pods; missing <= 0 {
			return true
		}
	}
	return false
}
