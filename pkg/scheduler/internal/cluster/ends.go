package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
)

// ByEnd returns the running gangs with a known end, in the order in which they end. The caller must not modify the result.
func (s *State) ByEnd() []*gang.Info {
	if s.byEnd == nil {
		s.byEnd = slices.SortedFunc(maps.Values(s.Ending), compareEnds)
	}
	return s.byEnd
}

// addEnding records a running gang that has a known end.
func (s *State) addEnding(g *gang.Info) {
	s.Ending[g.ID] = g
	if s.byEnd != nil {
		at, _ := slices.BinarySearchFunc(s.byEnd, g, compareEnds)
		s.byEnd = slices.Insert(s.byEnd, at, g)
	}
}

func (s *State) removeEnding(g *gang.Info) {
	delete(s.Ending, g.ID)
	if at, found := slices.BinarySearchFunc(s.byEnd, g, compareEnds); found {
		s.byEnd = slices.Delete(s.byEnd, at, at+1)
	}
}

func compareEnds(a, b *gang.Info) int {
	return cmp.Or(a.ExpectedEnd.Compare(b.ExpectedEnd), cmp.Compare(a.ID, b.ID))
}
