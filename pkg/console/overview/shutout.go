package overview

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/health"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// This file makes one problem of all workloads that a queue shuts out, whether they wait or still run.

// isShutOut reports whether a gang is not fine only because its queue is missing or invalid, has children, or excludes its namespace.
func isShutOut(w waiter, v health.Verdict) bool {
	symptoms := []health.Symptom{health.Blocked, health.CannotRecover, health.CannotRestart, health.CannotUpdate, health.LacksPods}
	reasons := []plan.Reason{plan.QueueNotFound, plan.Misconfigured, plan.NotLeafQueue, plan.NotPermitted}
	return w.Queue != "" && w.Invalid == "" && slices.Contains(symptoms, v.Symptom) && slices.Contains(reasons, plan.Reason(v.Reason))
}

func (f *finder) addShutOut(w waiter, v health.Verdict) {
	if v.Symptom != health.Blocked {
		f.atRisk[w.Gang] = v
	}
	id := "shut-out/" + v.Reason + "/" + w.Queue
	if plan.Reason(v.Reason) == plan.NotPermitted {
		id += "/" + w.Namespace
	}
	f.wait(id, w, func(all []waiter) (p finding) {
		if first := all[0]; f.isAtRisk(first) {
			p = f.describeVerdict(first, f.atRisk[first.Gang])
		} else {
			p = f.advised(all)
		}
		p.Since = f.Snapshot.MissingQueues[w.Queue]
		return p
	})
}

func (f *finder) isAtRisk(w waiter) bool { return f.atRisk[w.Gang].Symptom != health.Fine }

// reasonOf returns why a gang waits, or why it is at risk.
func (f *finder) reasonOf(w waiter) plan.Reason {
	if f.isAtRisk(w) {
		return plan.Reason(f.atRisk[w.Gang].Reason)
	}
	return w.status.Reason
}

// atRiskText says what a problem means for the running gangs. If the cause already names the first of them, that is not repeated.
func (f *finder) atRiskText(running []waiter, cause message.Text) (text message.Text) {
	if len(running) == 0 {
		return text
	}
	first, workloads := running[0], map[snapshot.ObjectRef]bool{}
	for _, w := range running {
		workloads[w.Workload()] = true
	}
	if !cause.Names(func(o message.Object) bool { return o == first.Workload().Object() }) {
		text = message.Format("%s keeps running, but %s", workload(first.Workload()), predicates[f.atRisk[first.Gang].Symptom])
	}
	if others := len(workloads) - 1; others > 0 {
		text = message.Sentences(text, message.Format("%s %s at risk too", plan.Count(others, "other running workload"), verb(others, "is", "are")))
	}
	together := message.Format("%s %s at risk", plan.Count(len(workloads), "running workload"), verb(len(workloads), "is", "are"))
	return text.Or(together)
}
