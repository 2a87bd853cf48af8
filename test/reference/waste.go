package reference

import (
	"slices"
)

// A scheduler that serves gangs in turn cannot find the best plan for all of them together. What it loses by that is therefore counted in
// Judge.Waste, and is no violation.
const (
	WasteAcrossGangs Property = "waste across gangs"
	EvictionChain    Property = "chain of evictions"
)

// blame returns the property that a plan breaks if a question about a gang has a better answer. That answer only shows waste across gangs
// if it may rearrange the waiting pods of other gangs, or use what their victims leave.
func (d *decision) blame(p Property, g *gang, q question) Property {
	movesOthers := slices.ContainsFunc(q.pods, func(p *pod) bool { return p.role.gang != g && d.nodeOf(p) == nil })
	othersEvict := slices.ContainsFunc(d.evictions, func(e eviction) bool { return e.beneficiary != g })
	for other, pods := range d.leftovers {
		othersEvict = othersEvict || (other != g && len(pods) > 0)
	}
	if movesOthers || othersEvict || len(without(d.restarting, []*gang{g})) > 0 {
		return WasteAcrossGangs
	}
	return p
}

// noteChains counts the gangs that evict others in order to get back what they have lost by an eviction.
func (d *decision) noteChains() {
	for _, a := range d.bound {
		delete(d.history.displaced, a.pod.role.gang.key())
	}
	for _, e := range d.evictions {
		if d.history.displaced[e.beneficiary.key()] && e.gang != e.beneficiary {
			d.violated(EvictionChain, "a victim evicts another gang", "%s evicts %s", e.beneficiary, e.gang)
		}
		d.history.displaced[e.gang.key()] = true
	}
}
