package overview

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// WithPodless returns the input with Jobs that have not created any pod. The scheduler does not know them, so they are added to copies of
// the snapshot and the plan, and every page then treats them like other waiting workloads.
func (in Input) WithPodless(jobs []*snapshot.Gang) Input {
	if len(jobs) == 0 {
		return in
	}
	s, p := *in.Snapshot, *in.Plan
	all := make([]waiter, 0, len(s.Gangs)+len(jobs))
	for k, g := range s.Gangs {
		all = append(all, waiter{g, p.Statuses[k]})
	}
	in.podless = map[snapshot.GangID]bool{}
	for _, g := range jobs {
		if in.Snapshot.Gang(g.ID) != nil { // The status of a Job counts its pods with a delay.
			continue
		}
		status := plan.StatusOf(g)
		status.Reason, status.Obstacle.NeedsAction = plan.GangIncomplete, true
		status.Message = message.Plain("none of its pods has been created")
		status.Advice = message.Plain("Check the events of the Job for a missing ServiceAccount, a ResourceQuota or a refusal by a webhook")
		all, in.podless[g.ID] = append(all, waiter{g, &status}), true
	}
	slices.SortFunc(all, func(a, b waiter) int { return cmp.Compare(a.ID, b.ID) })
	s.Gangs, p.Statuses = nil, nil
	for _, w := range all {
		s.Gangs, p.Statuses = append(s.Gangs, w.Gang), append(p.Statuses, w.status)
	}
	in.Snapshot, in.Plan = &s, &p
	return in
}

// IsPodless reports whether WithPodless has added a gang.
func (in Input) IsPodless(id snapshot.GangID) bool { return in.podless[id] }
