package memory

import (
	"maps"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// HasDigests reports whether any record depends on the hash of a gang's spec.
func (m Memory) HasDigests() bool { return len(m.Health)+len(m.FailedStarts) > 0 }

// WithDigests returns a copy in which the records of a gang apply to it again, after an edit that has changed its hash but not its meaning.
func (m Memory) WithDigests(gangs []*snapshot.Gang, digests func(*snapshot.Gang) (before, after string)) Memory {
	m.Health, m.FailedStarts = maps.Clone(m.Health), maps.Clone(m.FailedStarts)
	for _, g := range gangs {
		before, after := digests(g)
		if h := m.Health[g.ID]; h != nil && h.Version.Spec == before {
			h = new(*h)
			h.Version.Spec, m.Health[g.ID] = after, h
		}
		if r := m.FailedStarts[workloadKey(g)]; r != nil && r.Version.Spec == before {
			r = new(*r)
			r.Version.Spec, m.FailedStarts[workloadKey(g)] = after, r
		}
	}
	return m
}
