// Package whatif answers what would have to change for waiting gangs to start. A status names only the first limit that
// is in the way. This package finds all of them, so that following one piece of advice does not lead to the next limit.
//
// It costs too much to do this in every decision, so it works on the snapshot and the plan of a finished one.
package whatif

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// QueueRaise is a limit or quota of a queue, with the value that it needs.
type QueueRaise struct {
	plan.QueueLimit

	To int64
	// GPUModels is what the queue's annotation has to say after all raises. It is set for a GPU model, unless that annotation is invalid.
	GPUModels []snapshot.ModelQuota
}

// QueueRaises returns the limits and quotas that are too low for some gangs to start together, beside what the plan
// says that their queues and the ancestors of these use, or have promised to other work. They are ordered by queue and resource, and those
// for GPU models come last.
func QueueRaises(s *snapshot.Snapshot, p *plan.Plan, gangs ...*snapshot.Gang) (raises []QueueRaise) {
	needed, nonPreemptible := map[string]snapshot.Resources{}, map[string]snapshot.Resources{}
	for _, g := range gangs {
		minimum := gang.New(g).Minimum
		for q := range s.Ancestry(g.Queue) {
			needed[q.Name] = needed[q.Name].Add(minimum)
			if g.NonPreemptible {
				nonPreemptible[q.Name] = nonPreemptible[q.Name].Add(minimum)
			}
		}
	}
	for _, status := range p.Queues {
		q := s.Queue(status.Name)
		if q == nil {
			continue
		}
		ofOthers := status.Promised.Sub(lostBy(s, gangs, q.Name).Request()).Max(snapshot.Resources{})
		for d := range snapshot.NumDimensions {
			check := func(isQuota bool, allowed snapshot.ResourceLimit, used, more snapshot.Resources) {
				if total := d.Of(used) + d.Of(more); d.Of(more) > 0 && total > allowed.Of(d) {
					limit := plan.QueueLimit{Queue: q.Name, Resource: d, IsQuota: isQuota, Allowed: allowed.Of(d)}
					raises = append(raises, QueueRaise{QueueLimit: limit, To: total})
				}
			}
			check(false, q.Limit, status.Allocated.Add(ofOthers), needed[q.Name])
			check(true, q.Quota, status.NonPreemptible, nonPreemptible[q.Name])
		}
	}
	return append(raises, modelRaises(s, p.Queues, gangs)...)
}

// lostBy returns the lost pods whose place is kept for the given gangs. It counts only the gangs in a queue and its descendants.
func lostBy(s *snapshot.Snapshot, gangs []*snapshot.Gang, queue string) (lost snapshot.Loss) {
	for _, g := range gangs {
		if loss, hasLoss := s.Losses[g.ReplacedBy()]; hasLoss && slices.Contains(s.Path(g.Queue), queue) {
			lost.Pods = append(lost.Pods, loss.Kept().Pods...)
		}
	}
	return lost
}
