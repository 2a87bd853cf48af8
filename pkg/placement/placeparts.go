package placement

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// placeBelow places the pods of a constraint, or of the whole gang if parent is nil. It first tries one role after the other, and then
// with the roles interleaved, which packs better if each node should get some pods of each role. A thorough search does
// that only for a topology spread, which may need the roles to take turns.
func (p *placer) placeBelow(parent *snapshot.TopologyConstraint, pods []*snapshot.Pod) bool {
	parts := p.split(pods, parent)
	if !mayInterleave(parts) || (p.search.isThorough && !slices.ContainsFunc(pods, isSpread)) {
		return p.placeParts(parts)
	}
	for step, interleaves := range choose(&p.explorer, slices.Values([]bool{false, true})) {
		supplied := p.supplied
		switch {
		case interleaves:
			if (p.isContested || p.explorer.isPrescribed(step)) && p.placeParts(interleaved(parts)) {
				return true
			}
		case p.placeParts(parts):
			if p.supplied > supplied {
				p.explorer.reconsider(step, true)
			}
			return true
		}
	}
	return false
}

// maxFreelyOrdered is the largest number of parts for which other orders are tried regardless of the budget, because there are so few
// of them.
const maxFreelyOrdered = 3

// placeParts places the parts in their order. A part that does not fit after the others is moved forward, and one that
// may need other pods beside it is moved back.
func (p *placer) placeParts(parts []*part) bool {
	if len(parts) == 1 {
		return p.placePart(parts[0])
	}
	var stuck *part // This part did not fit after another one. While it is nil, no part has been able to go first.
	older := len(p.explorer.alternatives)
	for step, next := range choose(&p.explorer, slices.Values(parts)) {
		mayHelp := stuck == nil || (next == stuck && !next.equals(parts[0]))
		isWorthIt := mayHelp && (len(parts) <= maxFreelyOrdered || p.hasBudget(false))
		if step.option > 0 && !isWorthIt && !p.explorer.isPrescribed(step) {
			continue
		}
		newer, supplied := len(p.explorer.alternatives), p.supplied
		if !p.placePart(next) {
			if !next.lacksOnlyRoom() {
				continue
			}
			// It fails even without the other parts, so no other choice for those can help.
			p.explorer.alternatives = slices.Delete(p.explorer.alternatives, older, newer)
			return false
		}
		if p.search.isThorough && step.option+1 < len(parts) {
			p.explorer.reconsider(step, false)
		}
		foundRoom, conflicts := p.supplied == supplied, p.conflicts
		if p.placeParts(without(parts, step.option)) {
			// The later parts may need less from the suppliers if they can choose their nodes first.
			mayBeInTheWay := foundRoom && p.supplied > supplied && p.conflicts > conflicts
			if mayBeInTheWay && step.option+1 < len(parts) {
				p.explorer.reconsider(step, true)
			}
			return true
		}
		stuck = cmp.Or(p.stuck, next) // A prescribed path may end without trying a part.
		p.isContested = p.isContested || step.option > 0 || stuck.equals(next)
	}
	return false
}

// placePart places a subgroup in one of its domains, or the pods of a role one after the other.
func (p *placer) placePart(t *part) (ok bool) {
	refusals, conflicts := p.refusals, p.conflicts
	if t.constraint != nil {
		ok = p.inSomeRegion(t.demand, func() bool { return p.placeBelow(t.constraint, t.pods) })
	} else {
		ok = p.placeInOrder(t.pods) == len(t.pods)
	}
	t.wasRefused, t.hadConflict = p.refusals > refusals, p.conflicts > conflicts && p.DependsOnOthers(t.pods...)
	if !ok {
		p.stuck, p.isContested = t, p.isContested || (len(p.pods) > 1 && !t.lacksOnlyRoom())
	}
	return ok
}
