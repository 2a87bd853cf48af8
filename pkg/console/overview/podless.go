package overview

import (
	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// WithPodless returns the input with workloads whose pods are not being created. Every page then treats them like other waiting workloads.
func (in Input) WithPodless(gangs []*snapshot.Gang) Input {
	in.podless = map[snapshot.GangID]bool{}
	for _, g := range gangs {
		in.podless[g.ID] = in.Snapshot.Gang(g.ID) == nil
	}
	in.Snapshot, in.Plan = health.WithPodless(in.Snapshot, in.Plan, gangs)
	return in
}

// IsPodless reports whether WithPodless has added a gang.
func (in Input) IsPodless(id snapshot.GangID) bool { return in.podless[id] }
