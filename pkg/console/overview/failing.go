package overview

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file describes the workloads that are not fine, and finds the services that cannot answer.

// addVerdict reports a workload that is not fine. The replicas of a Deployment are one problem.
func (f *finder) addVerdict(w waiter, v health.Verdict) {
	id := "failing/" + string(w.Workload().GangID())
	if f.causes[id] == nil {
		f.add(id, f.describeVerdict(w, v))
	}
}

func (f *finder) describeVerdict(w waiter, v health.Verdict) finding {
	p := finding{
		Class:   KeepsWaiting,
		Since:   v.Since,
		Cause:   message.Format("%s %s", workload(w.Workload()), predicates[v.Symptom]),
		Effect:  statusText(w.status, w.status.Message.Capitalized()),
		Help:    message.Plain("Find the cause, and correct the workload"),
		Command: f.explainCommand(w.Gang),
	}
	switch v.Symptom {
	case health.Fails:
		f.describeFailure(w, &p)
	case health.FailedToStart:
		p.Effect, p.Action = w.FailedStarts.Last.Text(w.Namespace, "failed").Capitalized(), message.Plain("capmgr tries again")
	case health.NotReady:
		p.Action = message.Plain("It keeps its nodes, because it may only be slow")
		p.Command = kubectl(ListPods(w.Namespace), "describe", "pod", v.Pod)
	case health.DoesNotStop:
		p.Class, p.Help = Wastes, message.Plain("Check the finalizers and the node of the pod")
		p.Command = kubectl(ListPods(w.Namespace), "describe", "pod", v.Pod)
	case health.Stalled:
		p.Effect = message.Sentences(p.Effect, w.LastWarningText())
	case health.CannotRecover, health.CannotRestart, health.CannotUpdate:
		p.Class = AtRisk
	}
	if v.Pod == "" {
		p.Help, p.Action = statusText(w.status, w.status.Advice), actionOf(w)
	}
	return p
}

// predicates complete a sentence that begins with a workload.
var predicates = map[health.Symptom]string{
	health.Fails:         "is failing",
	health.FailedToStart: "has failed to start",
	health.Stalled:       "takes too long to start",
	health.DoesNotStop:   "has a pod that does not terminate",
	health.NotReady:      "has a pod that does not become ready",
	health.LacksPods:     "does not get all the pods that it asks for",
	health.CannotRecover: "may not get a lost pod back",
	health.CannotRestart: "could not start again if it were stopped",
	health.CannotUpdate:  "cannot grow or be updated",
}

func (f *finder) describeFailure(w waiter, p *finding) {
	p.Effect, p.Command = w.Failure.Text(w.Namespace, "fails").Capitalized(), kubectl(ListPods(w.Namespace), w.Failure.KubectlArgs()...)
	if w.Health != snapshot.Failing {
		p.Cause = message.Format("%s has failing pods beyond its minimum", workload(w.Workload()))
		if !w.Ray.NeedsAllPodsToStart {
			p.Class = Wastes
		}
		return
	}
	p.Action = actionOf(w)
	if _, hourly := f.heldBy(w.Gang); w.Workload() == w.Ref() {
		p.Effect = message.Sentences(p.Effect, f.costSince(hourly, p.Since))
	}
}

// findServicesDown reports the services of which no replica runs, whatever they wait for.
func (f *finder) findServicesDown() {
	down, isCovered := map[snapshot.ObjectRef]waiter{}, map[snapshot.ObjectRef]bool{}
	for k, g := range f.Snapshot.Gangs {
		if !g.Serves() || health.IsStoppedOnPurpose(g) || f.IsPodless(g.ID) {
			continue
		}
		w, service := waiter{g, f.Plan.Statuses[k]}, cmp.Or(g.RootOwner, g.Workload())
		if isDown(w) {
			down[service] = cmp.Or(down[service], w)
		} else {
			isCovered[service] = true
		}
	}
	for service, w := range down {
		if isCovered[service] {
			continue
		}
		delete(f.expected, w.Gang)
		f.add("down/"+string(service.GangID()), finding{
			Class:   KeepsWaiting,
			Cause:   message.Format("The service %s is down", workload(service)),
			Effect:  statusText(w.status, message.Format("%s: %s", w.status.State(), w.status.Message)),
			Action:  actionOf(w),
			Help:    statusText(w.status, w.status.Advice),
			Command: f.explainCommand(w.Gang),
		})
	}
}

// isDown reports whether one replica or cluster of a service cannot answer. A first start that is in progress or paused does not count, and
// a failure is reported as such.
func isDown(w waiter) bool {
	if w.Failure != nil || w.FailedStarts != nil || w.status.Reason == plan.Running && w.Health != snapshot.Starting {
		return false
	}
	switch w.status.Reason {
	case plan.Running, plan.WaitingForNodes, plan.WaitingForPreemption, plan.WaitingForVolumes, plan.GangIncomplete, plan.Paused:
		if w.NeverWorked && w.PreemptedFor == "" {
			return false
		}
	}
	return !answersInPart(w.Gang)
}

// answersInPart reports whether a Ray cluster below its minimum still has a ready head and a ready worker.
func answersInPart(g *snapshot.Gang) bool {
	head, ready := rayHead(g), 0
	for _, p := range g.Members {
		if p.Ready && !p.Terminating {
			ready++
		}
	}
	return head != nil && head.Ready && ready > 1
}
