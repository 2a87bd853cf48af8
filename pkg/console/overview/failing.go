package overview

import (
	"cmp"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file finds workloads whose containers fail, and services that cannot answer.

// checkFailure reports a workload with failing pods. The replicas of a Deployment are one problem.
func (f *finder) checkFailure(w waiter) {
	ref := w.Workload()
	id := "failing/" + string(ref.GangID())
	if f.causes[id] != nil {
		return
	}
	failure := w.Failure.Text(w.Namespace, "fails").Capitalized()
	p := finding{
		Class:   Wastes,
		Cause:   message.Format("%s has failing pods beyond its minimum", workload(ref)),
		Effect:  failure,
		Help:    message.Plain("Find the cause, and correct the workload"),
		Command: kubectl(ListPods(w.Namespace), w.Failure.KubectlArgs()...),
	}
	if w.Ray.NeedsAllPodsToStart {
		p.Class = KeepsWaiting
	}
	if w.Health == snapshot.Failing {
		p.Class, p.Since, p.Action = KeepsWaiting, w.Failure.Since, actionOf(w)
		p.Cause = message.Format("%s is failing", workload(ref))
		if _, hourly := f.heldBy(w.Gang); ref == w.Ref() {
			p.Effect = message.Sentences(failure, f.costSince(hourly, p.Since))
		}
	}
	f.add(id, p)
}

// checkRetry reports a workload that has failed to start and is or will be tried again. Until it runs, the cause may still exist.
func (f *finder) checkRetry(w waiter) {
	id := "failing/" + string(w.Workload().GangID())
	if w.Health == snapshot.Running || isStoppedOnPurpose(w.Gang) || f.causes[id] != nil {
		return
	}
	f.add(id, finding{
		Class:   KeepsWaiting,
		Cause:   message.Format("%s has failed to start", workload(w.Workload())),
		Effect:  w.FailedStarts.Last.Text(w.Namespace, "failed").Capitalized(),
		Action:  message.Plain("capmgr tries again"),
		Help:    message.Plain("Find the cause, and correct the workload"),
		Command: f.explainCommand(w.Gang),
	})
}

func isStoppedOnPurpose(g *snapshot.Gang) bool {
	return g.Deleted || g.End != nil || g.Suspended && !g.Ray.SuspendedByCapmgr
}

// findServicesDown reports the services of which no replica runs, whatever they wait for.
func (f *finder) findServicesDown() {
	down, isCovered := map[snapshot.ObjectRef]waiter{}, map[snapshot.ObjectRef]bool{}
	for k, g := range f.Snapshot.Gangs {
		if !g.Serves() || isStoppedOnPurpose(g) {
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

// isDown reports whether one replica or cluster of a service cannot answer. A first start in progress does not count, and a failure is
// reported as such.
func isDown(w waiter) bool {
	if w.Failure != nil || w.FailedStarts != nil || w.status.Reason == plan.Running && w.Health != snapshot.Starting {
		return false
	}
	switch w.status.Reason {
	case plan.Running, plan.WaitingForNodes, plan.WaitingForPreemption, plan.WaitingForVolumes, plan.GangIncomplete:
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
