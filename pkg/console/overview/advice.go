package overview

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/whatif"
	"github.com/capmgr/capmgr/pkg/workload/lint"
)

// FullAdvice returns the advice of a status with the parts that are too slow to find in every cycle: the queue that a misspelled
// name stands for, a finished workload that is in the way, and the values that limits would need.
func FullAdvice(s *snapshot.Snapshot, p *plan.Plan, status *plan.Status) message.Text {
	if isAdviceInsufficient(s, status) {
		return finishedUserOf(s, status.Obstacle.Limit)
	}
	switch status.Reason {
	case plan.WaitingForQuota, plan.NonPreemptibleOverQuota:
		return message.Sentences(status.Advice, roomInQueues(s, p, status), finishedUserOf(s, status.Obstacle.Limit))
	case plan.ExceedsLimit:
		return message.Sentences(status.Advice, roomInQueues(s, p, status))
	case plan.BudgetExceeded, plan.ScalingLimitReached:
		return adviceWithValues(s, p, status)
	default:
		return lint.AdviceAmong(s.QueueNames(), status)
	}
}

// isAdviceInsufficient reports whether a status advises a higher limit, although the gang would then only wait for nodes instead.
func isAdviceInsufficient(s *snapshot.Snapshot, status *plan.Status) bool {
	g := s.Gang(status.Gang.GangID())
	return status.Reason == plan.WaitingForQuota && !status.Advice.IsZero() && g != nil && whatif.LacksNodes(s, []*snapshot.Gang{g})
}

// roomInQueues says how high the limits and quotas would have to be for a gang that waits for the other workloads of its queue. It
// counts all gangs that wait for the same limit, because any of them could take the added room.
func roomInQueues(s *snapshot.Snapshot, p *plan.Plan, status *plan.Status) message.Text {
	g := s.Gang(status.Gang.GangID())
	if g == nil || status.Advice.IsZero() { // A gang gets no advice if it only waits for pods to terminate.
		return message.Text{}
	}
	gangs := []*snapshot.Gang{g}
	for _, w := range waitersOf(Input{Snapshot: s, Plan: p}) {
		if w.Gang != g && w.status.Reason == status.Reason && w.status.Obstacle.Limit == status.Obstacle.Limit {
			gangs = append(gangs, w.Gang)
		}
	}
	var settings []message.Text
	var queues []string
	remedy := whatif.RemedyFor(s, p, gangs...)
	if remedy.LacksNodes && status.Reason == plan.WaitingForQuota {
		if p.Places()[g.ID] > 1 { // The gangs ahead of it may take the nodes, so no value is sure to help.
			return message.Text{}
		}
		gangs, remedy = gangs[:1], whatif.RemedyFor(s, p, g)
	}
	for _, r := range remedy.Queues {
		settings = append(settings, message.Format("%s to %s", explain.QueueSetting(r.QueueLimit), queueValue(r)))
		queues = append(queues, r.Queue)
	}
	if len(settings) == 0 {
		return message.Text{}
	}
	whom := "it"
	if len(gangs) > 1 {
		whom = "everything that waits for this setting"
	}
	text := forReadersOf(message.Format("To make room for %s, set %s", whom, message.List(settings...)), queues...)
	purchases := forReadersOf(scalingText("To buy the nodes, also set", remedy), append(queues, ownersOf(remedy.Scaling)...)...)
	return message.Sentences(text, purchases)
}

// finishedUserOf names a finished workload that uses a part of a GPU limit, and that capmgr may not evict. It is empty if there is none.
func finishedUserOf(s *snapshot.Snapshot, limit plan.QueueLimit) message.Text {
	for _, g := range s.Gangs {
		if limit.Resource != snapshot.GPU || g.End == nil || !g.NonPreemptible || !slices.Contains(s.Path(g.Queue), limit.Queue) {
			continue
		}
		gpus := gang.New(g).Allocated.MilliGPU
		if limit.GPUModel != "" {
			gpus = snapshot.GPUsOfModel(gang.New(g).Running, limit.GPUModel)
		}
		if gpus > 0 {
			freed := snapshot.FormatGPUsOfModel(gpus, limit.GPUModel)
			return message.Format("Deleting the finished %s would free %s", g.Ref().Mention(), freed).Optional()
		}
	}
	return message.Text{}
}

// adviceWithValues adds to the advice of a status how high the limits on purchases would have to be.
func adviceWithValues(s *snapshot.Snapshot, p *plan.Plan, status *plan.Status) message.Text {
	g := s.Gang(status.Gang.GangID())
	if g == nil {
		return status.Advice
	}
	remedy := whatif.RemedyFor(s, p, g)
	raises, values := remedy.Scaling, scalingText("To buy its nodes, set", remedy)
	adviceNamesIt := len(raises) == 1 && raises[0].ID() == status.Obstacle.ScalingLimit && !status.Obstacle.NeedsAction
	if adviceNamesIt && !status.Advice.IsZero() {
		values = message.Sentences(message.Format("The suggested value is %s", valueWithUnit(raises[0])), assumption(remedy))
	}
	return message.Sentences(status.Advice, forReadersOf(values, ownersOf(raises)...))
}

// forReadersOf restricts suggested values to the readers who may see each of the queues, because the values reveal what others use.
// The empty name stands for the whole cluster.
func forReadersOf(values message.Text, queues ...string) message.Text {
	for _, queue := range queues {
		if queue == "" {
			values = message.ForOperators(values)
		} else {
			values = message.ForQueue(queue, values)
		}
	}
	return values
}

// ownersOf returns the queue to which each limit belongs, or the empty name for a limit of the cluster.
func ownersOf(raises []limits.Raise) (queues []string) {
	for _, r := range raises {
		queues = append(queues, r.Queue)
	}
	return queues
}
