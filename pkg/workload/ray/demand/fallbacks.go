package demand

import "slices"

// withFallbacks returns a state in which each request uses the first of its selectors that some node could match.
func (s *State) withFallbacks(groups []Group) *State {
	var empty *simulation // Most work has no fallbacks, and needs no simulation.
	choose := func(shape Shape) Shape {
		if len(shape.Fallbacks) == 0 {
			return shape
		}
		if empty == nil {
			empty = newEmptySimulation(s, groups)
		}
		for _, selector := range slices.Concat([][]Selector{shape.Selector}, shape.Fallbacks) {
			other := shape
			if other.Selector, other.Fallbacks = selector, nil; len(empty.groupsFor(other)) > 0 {
				return other
			}
		}
		return shape
	}
	chosen := *s
	chosen.Requests, chosen.Gangs = slices.Clone(s.Requests), slices.Clone(s.Gangs)
	for k := range chosen.Requests {
		chosen.Requests[k].Shape = choose(s.Requests[k].Shape)
	}
	for k, g := range s.Gangs {
		chosen.Gangs[k].Bundles = make([]Shape, len(g.Bundles))
		for i, b := range g.Bundles {
			chosen.Gangs[k].Bundles[i] = choose(b)
		}
	}
	return &chosen
}
