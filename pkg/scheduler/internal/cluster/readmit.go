package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// checkRunning keeps running gangs from gaining a queue or a priority just by changing their labels. Such a gang keeps the settings with
// which it was admitted, unless it could also have started with the new labels. checkRunning replaces these gangs in a copy of the
// snapshot, and the rest of the decision sees only the replacements.
func (s *State) checkRunning() {
	asked := s.Snapshot
	s.Snapshot, s.NotReadmitted = new(*asked), map[snapshot.GangID]*facts.Result{}
	s.Snapshot.Gangs = slices.Clone(asked.Gangs)
	admissions := slices.DeleteFunc(slices.Clone(asked.Admissions), func(a snapshot.Admission) bool {
		return asked.Gang(a.Gang) == nil // The gang was left out after a panic.
	})
	var successors []*snapshot.Gang
	for _, a := range admissions {
		admitted := *asked.Gang(a.Gang)
		admitted.Queue, admitted.Priority, admitted.NonPreemptible, admitted.LacksQuota = a.Queue, a.Priority, a.NonPreemptible, a.LacksQuota
		if admitted.HasRunningPods() {
			s.replaceGang(&admitted)
		} else {
			successors = append(successors, &admitted)
		}
	}
	s.admitSuccessors(successors)
	for _, a := range admissions {
		g := asked.Gang(a.Gang)
		if !g.HasRunningPods() {
			continue
		}
		if why := s.whyNotReadmitted(g); why != nil {
			s.NotReadmitted[g.ID] = why
			continue
		}
		s.replaceGang(g)
		s.Readmitted = append(s.Readmitted, g.ID)
	}
	for _, g := range s.Snapshot.Gangs { // Non-preemptible work needs a quota, so it becomes preemptible if its queue stays missing.
		since, missing := asked.MissingQueues[g.Queue]
		if missing && g.NonPreemptible && asked.Now.Sub(since) >= preempt.MissingQueueGrace {
			preemptible := *g
			preemptible.NonPreemptible = false
			s.replaceGang(&preemptible)
		}
	}
}

// admitSuccessors puts waiting gangs into the queue in which their lost predecessors ran, as long as they need no more than those had.
func (s *State) admitSuccessors(gangs []*snapshot.Gang) {
	open := maps.Clone(s.Snapshot.Losses)
	slices.SortStableFunc(gangs, func(a, b *snapshot.Gang) int { return a.Created.Compare(b.Created) })
	for _, g := range gangs {
		info := gang.New(g)
		replaced, rest := open[g.ReplacedBy()].Untaken().Split(info.Missing)
		isSuccessor := len(replaced.Pods) > 0 && info.MissingRequest.MilliGPU <= replaced.Request().MilliGPU
		if isSuccessor && s.NotAdmitted(info) == nil && s.Queues.Exceeded(info, info.MissingRequest, queue.Allocated) == nil {
			open[g.ReplacedBy()] = rest
			s.replaceGang(g)
		}
	}
}

// whyNotReadmitted returns the reason why a running gang could not have started with its new labels, or nil if it could have.
func (s *State) whyNotReadmitted(g *snapshot.Gang) *facts.Result {
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	admitted, asked := s.Gangs[g.ID], gang.New(g)
	if r := s.NotAdmitted(asked); r != nil {
		return r
	}
	// The work of a namespace falls back to the default queue if its own is deleted. A service must not lose its protection by a slip.
	since, isMissing := s.Snapshot.MissingQueues[admitted.Queue]
	if isMissing && admitted.NonPreemptible && g.LacksQuota && s.Snapshot.Now.Sub(since) < preempt.MissingQueueGrace {
		return &facts.Result{Reason: plan.QueueNotFound, Cause: facts.MissingQueue, Gang: admitted}
	}
	if g.Queue != admitted.Queue && !g.NonPreemptible {
		if spent := limits.NewBudgets(s.Snapshot).Spent(g.Queue); spent != nil {
			return &facts.Result{Reason: plan.BudgetExceeded, OverBudget: &facts.OverBudget{Budget: *spent}}
		}
	}
	s.Queues.Release(admitted, admitted.Allocated)
	for _, p := range admitted.Running {
		s.Quotas.Charge(admitted, p.GPUModel, -p.Request.MilliGPU)
	}
	for _, v := range s.Snapshot.Losses { // The gang can wait where it is, unlike the successors of the queue's lost pods.
		if v.Admission.Queue == g.Queue && g.Queue != admitted.Queue {
			s.Queues.Charge(asked, v.Untaken().Request())
			s.Quotas.CountLost(asked, v.Untaken(), 1)
		}
	}
	runsOn := func(model string) int64 { return snapshot.GPUsOfModel(asked.Running, model) }
	total := s.Queues.Exceeded(asked, asked.Allocated.Add(asked.MissingRequest), queue.Allocated)
	if limit := cmp.Or(total, s.Quotas.ExceededByAmounts(asked, runsOn, queue.Allocated)); limit != nil {
		return &facts.Result{Reason: ReasonOf(limit), Limit: limit}
	}
	return nil
}

// replaceGang replaces the gang with the same ID in the model, and in the scheduler's copy of the snapshot.
func (s *State) replaceGang(g *snapshot.Gang) {
	gangs := s.Snapshot.Gangs
	at, _ := slices.BinarySearchFunc(gangs, g, func(a, b *snapshot.Gang) int { return cmp.Compare(a.ID, b.ID) })
	s.removeGang(gangs[at])
	gangs[at] = g
	s.addGang(g)
}
