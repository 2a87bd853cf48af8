package explain

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
)

// This file says what the program in a running Ray cluster waits for, and whether the cluster is idle.

// rayShortfalls says why the worker groups of a Ray cluster do not grow, and which work waits in it. The most telling reason is first.
func (x *Explainer) rayShortfalls(o *facts.Outcome) (all []shortfall) {
	if o.Next == nil {
		for _, c := range o.Capped {
			var f shortfall
			f.text = message.Format("Ray's autoscaler wants %s of group %s, but may have only %d: %s",
				plan.Count(c.Wanted, "replica"), c.WorkerGroup, c.Granted, c.Why)
			_, f.advice = x.nextSteps(o.Gang, c.Result)
			all = append(all, f)
		}
	}
	for k := range o.Groups {
		if f := x.opportunisticShortfall(o, &o.Groups[k]); !f.text.IsZero() {
			all = append(all, f)
		}
	}
	if status := o.Ray.Status; status != nil && status.Fresh && status.PendingDemand != "" {
		all = append(all, shortfall{cause: cause{text: message.Format("Ray work is waiting for resources%s", quote(o.Info, status.PendingDemand))}})
	}
	return all
}

// addInfeasibleWork tells of Ray work that would wait for ever.
func addInfeasibleWork(o *facts.Outcome, s *plan.Status) {
	if status := o.Ray.Status; status != nil && status.Fresh && status.InfeasibleDemand != "" {
		caution(s, "Some Ray work fits no worker group, even at maxReplicas%s", quote(o.Info, status.InfeasibleDemand))
		advise(s, message.Plain("Change what that work requests, or the worker groups"))
	}
}

// opportunisticShortfall says why a group does not get the further replicas for which its program has a use. Their pods are
// not created before there is capacity, so no waiting pod tells of them. It is empty if the group has no use for more.
func (x *Explainer) opportunisticShortfall(o *facts.Outcome, grp *snapshot.Subgroup) shortfall {
	r := o.Waits[grp.Name]
	if r == nil || r.Item == nil || !r.Item.Unit.Opportunistic || r.Item.Unit.Exists() || grp.Workers.RayDemand == nil {
		return shortfall{}
	}
	c := x.causeOf(r)
	c.text = message.Format("Its program has a use for %d replicas of group %s, but gets only %d: %s",
		gang.MostReplicas(o.Gang, grp), grp.Name, r.Item.Unit.First, c.text)
	return shortfall{
		cause:      c,
		nextAction: message.Plain("It grows when capacity is free"),
		advice:     message.Plain("To let it buy nodes or preempt other work, raise replicas"),
	}
}

// CeilingText says what stops a worker group after further replicas that were only tried out. Unlike Text, it does not say
// how much of a limit is used, because that amount includes these replicas and their nodes, which do not exist.
func (x *Explainer) CeilingText(r *facts.Result) message.Text {
	switch {
	case r.Limit != nil:
		return queueAllowanceText(r.Limit)
	case r.Unavailable != nil && r.Unavailable.Limit != nil && r.Unavailable.Limit.Kind != limits.NotConfigured:
		return allowanceText(r.Unavailable.Limit)
	}
	return message.Format("with that many, the next one would wait: %s", x.Text(r))
}

var rayUseTexts = map[snapshot.RayUse]string{
	snapshot.RayHeadSilent:         "capmgr has no recent report from its head",
	snapshot.RayPodUnreported:      "its head does not report on all of its pods",
	snapshot.RayWorkWaiting:        "Ray work is waiting",
	snapshot.RayWorkersBusy:        "its workers are in use",
	snapshot.RayResourcesRequested: "a program has asked for workers with request_resources",
	snapshot.RayGPUsInUse:          "its GPUs are in use",
}

// driverTexts complete the sentence "It is not suspended while".
var driverTexts = map[snapshot.Use]string{
	snapshot.InUse:      "a driver, such as a notebook, is connected",
	snapshot.UseUnknown: "capmgr cannot get the list of its Ray jobs",
}

// addIdleness says what keeps a Ray cluster with an idle timeout from being idle, or what happens because it is. The text
// does not depend on the present time, because a status is only written again when the gang changes.
func addIdleness(g *snapshot.Gang, s *plan.Status) {
	if g.Ray.IdleTimeout <= 0 {
		return
	}
	if g.HasDeadHead() {
		caution(s, "It counts as idle, because its head keeps crashing and its GPUs are unused")
		s.NextAction = message.Format("It is suspended after %s without work", 2*g.Ray.IdleTimeout)
		return
	}
	since, use := g.RayWorkersIdleSince()
	if use != snapshot.RayUnused {
		remark(s, "It is not idle, because %s", rayUseTexts[use])
		return
	}
	caution(s, "Its workers have been idle since %s", clock(since))
	if g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr {
		s.NextAction = message.Format("It is scaled down to its minimum after %s without work", g.Ray.IdleTimeout)
	}
	if g.RayIdleSince().IsZero() {
		s.NextAction = message.Sentences(s.NextAction, message.Plain("It is not suspended while tasks or actors run on its head"))
		s.Advice = message.Plain(`Run "ray list actors" to see them. Ray Data leaves some behind`)
		return
	}
	if g.RayUnattendedSince().IsZero() {
		s.NextAction = message.Sentences(s.NextAction, message.Format("It is not suspended while %s", driverTexts[g.Ray.Status.Drivers]))
		s.Advice = message.Plain(`Run "ray list jobs" to see its drivers`)
		return
	}
	s.NextAction = message.Sentences(s.NextAction, message.Format("It is suspended after %s without work", 2*g.Ray.IdleTimeout))
}
