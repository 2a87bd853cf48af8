package placement

import (
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// placeInOrder places pods until one gets no node, and returns how many did.
func (p *placer) placeInOrder(pods []*snapshot.Pod) (placed int) {
	for placed < len(pods) && p.err == nil && p.placeFirst(pods[placed:]) {
		placed++
	}
	return placed
}

// placeFirst places the first of some equal pods on a node that has room, or else asks the suppliers to make room. In a thorough
// search, the node is a choice that the explorer can revisit. Nodes that are interchangeable with one that was already tried are
// skipped.
func (p *placer) placeFirst(pods []*snapshot.Pod) bool {
	if !p.search.isThorough {
		return p.placeOnBest(pods, &p.search) || p.supply(pods, &p.search)
	}
	var refused []*Node
	others := p.search
	others.Accept = func(n *Node) bool {
		return (p.search.Accept == nil || p.search.Accept(n)) &&
			!slices.ContainsFunc(refused, func(r *Node) bool { return p.areInterchangeable(r, n) })
	}
	nodes := func(yield func(*Node) bool) {
		for {
			n, err := p.find(pods[0], &others)
			if p.fail(err) || !yield(n) || n == nil {
				return
			}
			refused = append(refused, n)
		}
	}
	for step, n := range choose(&p.explorer, nodes) {
		if n == nil {
			return p.supply(pods, &others)
		}
		if !p.fail(p.put(pods[0], n, &p.search)) {
			p.explorer.reconsider(step, false)
			return true
		}
	}
	return false
}

// areInterchangeable reports whether it makes no difference to any pod of the search which of two nodes it gets.
func (p *placer) areInterchangeable(a, b *Node) bool {
	return a == b || (a.bucket == b.bucket && a.free == b.free && a.terminating == b.terminating &&
		len(a.shared)+len(b.shared) == 0 && !p.DependsOnOthers(p.pods...))
}

// placeOnBest places the first of some equal pods on the fullest node that fits, unless another node is cheaper or the pod prefers it.
func (p *placer) placeOnBest(pods []*snapshot.Pod, s *Search) bool {
	fullest, err := p.find(pods[0], s)
	if p.fail(err) || fullest == nil {
		return false
	}
	n, hasChoice := fullest, !p.search.isThorough && s.Pinned[pods[0]] == nil
	if hasChoice && p.placesByEnd(s) {
		n = p.cheapest(pods, s, n)
	}
	if hasChoice {
		n = p.forQuickStart(pods, s, n)
	}
	if hasChoice && p.chooser != nil {
		n = p.preferred(pods[0], s, n)
	}
	p.isContested = p.isContested || (n != fullest && !allAlike(p.pods)) // The preference may be in the way of a later pod.
	return !p.fail(p.put(pods[0], n, s))
}

// supply asks the suppliers to make room for the first of some equal pods, and then places that pod.
func (p *placer) supply(pods []*snapshot.Pod, s *Search) bool {
	if len(s.Suppliers) == 0 || p.err != nil {
		return false
	}
	for step, o := range choose(&p.explorer, optionsFor(pods, s)) {
		if p.cannotWin(step, o) {
			continue
		}
		ok, err := o.Apply()
		if ok && err == nil && (p.placeOnBest(pods, s) || (o.IsPartial && p.supply(pods, s))) {
			if o.MayCostMore || p.search.isThorough {
				p.explorer.reconsider(step, o.MayCostMore)
			}
			p.supplied++
			return true
		}
		if p.fail(err) {
			break
		}
	}
	return false
}

// cannotWin reports whether an option is not worth trying, because a cheaper placement has been found.
//
// Only the choice at which the attempt deviates from an earlier one is judged. To skip all options of a later choice would look like a
// failure, and lead the attempt on to regions that are meant only as a fallback.
func (p *placer) cannotWin(at *step, o Option) bool {
	e := &p.explorer
	isDeviation := e.least != nil && at.depth == len(e.prescribed)
	return isDeviation && o.CostsMoreThan != nil && len(p.search.Suppliers) == 1 && o.CostsMoreThan(e.least)
}

// optionsFor yields the options of all suppliers.
func optionsFor(pods []*snapshot.Pod, s *Search) iter.Seq[Option] {
	return func(yield func(Option) bool) {
		for _, supplier := range s.Suppliers {
			for o := range supplier.Options(pods, s) {
				if !yield(o) {
					return
				}
			}
		}
	}
}
