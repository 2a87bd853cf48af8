package cluster

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A change to a Queue blocks new work at once. It may be a mistake, however, so whatever cannot be undone has to wait: evictions, and
// giving up nodes. These waits also hold if no manager was running at the time of the change.

// RefusalOfQueue returns why the queue of a gang would not admit it even if nothing else ran there. It returns nil if the queue would admit
// the gang, or if the gang itself is the obstacle.
func (s *State) RefusalOfQueue(g *gang.Info) *facts.Result {
	if r := s.NotAdmitted(g); r != nil {
		switch r.Cause {
		case facts.MissingQueue, facts.InvalidQueue, facts.ParentQueue, facts.OtherNamespace:
			return r
		}
		return nil
	}
	if limit := s.Quotas.Exceeded(&queue.Item{Gang: g, Pods: g.Missing, Request: g.Minimum}, queue.Nothing); limit != nil {
		return &facts.Result{Reason: ReasonOf(limit), Limit: limit}
	}
	return nil
}

// slip is a change to a Queue that would keep a workload from getting its lost pods back.
type slip struct {
	// Refusal still applies to the pods that the workload did not have.
	Refusal *facts.Result
	// Restored has the positions of the units that replace lost pods.
	Restored []int
}

// forgiveSlips finds the gangs of a workload that ask only for what it has lost, and that their queue refuses all the same. It replaces them
// with gangs that are admitted.
func (s *State) forgiveSlips(loss snapshot.Loss, gangs []*gang.Info) {
	since, isMissing := s.Snapshot.MissingQueues[loss.Admission.Queue]
	if isMissing && s.Snapshot.Now.Sub(since) >= preempt.MissingQueueGrace {
		return
	}
	restores := func(pods []*snapshot.Pod) bool {
		replaced, rest := loss.Split(pods)
		isCovered := len(replaced.Pods) == len(pods) && gang.Sum(pods).FitsIn(replaced.Request())
		if isCovered {
			loss = rest
		}
		return isCovered
	}
	lost := loss
	for k, g := range gangs {
		if g.Queue != loss.Admission.Queue || !restores(g.Lacking()) {
			continue
		}
		found := slip{Refusal: cmp.Or(s.RefusalOfQueue(g), s.loweredLimit(g, lost))}
		for _, u := range g.Elastic {
			if restores(u.Pods) {
				found.Restored = append(found.Restored, u.Order)
			}
		}
		if found.Refusal != nil && (!g.HasMinimum || len(found.Restored) > 0) {
			marked := *g.Gang
			marked.Place.DespiteQueue = true
			s.replaceGang(&marked)
			gangs[k], s.Slips[g.ID] = s.Gangs[g.ID], found
		}
	}
}

// loweredLimit returns the limit that has no room for lost pods although nothing has taken their room, or nil if there is none.
func (s *State) loweredLimit(g *gang.Info, lost snapshot.Loss) *facts.Result {
	limit := cmp.Or(s.Queues.Exceeded(g, lost.Request(), queue.Staying), s.Quotas.ExceededByAmounts(g, lost.GPUsOfModel, queue.Staying))
	if limit != nil {
		return &facts.Result{Reason: ReasonOf(limit), Limit: limit}
	}
	return nil
}

// HasNoTurn reports whether a gang may get pods although its queue does not exist. Its claim then has to cover all that it needs.
func (s *State) HasNoTurn(g *gang.Info) bool {
	return g.Place.DespiteQueue && s.Queues.ByName[g.Queue] == nil
}
