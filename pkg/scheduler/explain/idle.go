package explain

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
)

// This file says what the idle policy of a queue does to a workload.

// These are the reasons of the events for the warnings in a status.
const (
	UnhealthyGPU = "UnhealthyGPU"
	IdleGPUs     = "IdleGPUs"
	MaxRuntime   = "MaxRuntime"
	BlocksDrain  = "BlocksDrain"
)

var stopAdvice = message.Plain("Stop it if you no longer need it")

// addIdlePolicy warns the owner of a running gang of what the policy of its queue is about to do.
func (x *Explainer) addIdlePolicy(g *gang.Info, s *plan.Status) {
	policy, now := x.Queues.Of(g.Queue).IdlePolicy, x.Snapshot.Now
	switch until := policy.RunsUntil(g.Gang); {
	case until.IsZero():
	case !now.Before(until.Add(-snapshot.ReclaimNotice)):
		warn(s, MaxRuntime, maxRuntimeText(g, policy, until))
	case !g.MayRunUntil.IsZero() && x.NotReadmitted[g.ID] == nil: // The user who has moved the gang may not know the new queue's policy.
		caution(s, "%s", maxRuntimeText(g, policy, until))
	}
	idle := g.Idleness()
	hasPassed := func(at time.Time) bool { return !at.IsZero() && !now.Before(at) }
	switch {
	case hasPassed(policy.ReportAt(idle)):
		warn(s, IdleGPUs, followedBy(idleSinceText(g, idle), reclaimText(g, policy, idle)))
		if g.End == nil { // The status of a finished gang already has such advice.
			advise(s, stopAdvice)
		}
	case hasPassed(g.SuspensionPreventedAt()):
		since := g.SuspensionPreventedAt().Add(-2 * g.Ray.IdleTimeout)
		warn(s, IdleGPUs, message.Format("it has held GPUs without any Ray work for them since %s", date(since)))
		advise(s, stopAdvice)
	case len(g.Elastic) > 0 && workers.StaysIdle(g.Gang, policy, now):
		s.Message = s.Message.Then("It gets its other workers when Ray has work for them")
	}
}

// idleSinceText does not call a Ray cluster idle if its workers may be busy with their CPUs.
func idleSinceText(g *gang.Info, idle snapshot.Idleness) message.Text {
	_, use := g.RayWorkersIdleSince()
	workersAreIdle := use == snapshot.RayUnused || use == snapshot.RayResourcesRequested
	if idle.Confirmed || workersAreIdle || g.Ray.Cluster.UID == "" {
		return message.Format("its GPUs have been idle since %s", date(idle.Since))
	}
	return message.Format("it has not used its GPUs since %s", date(idle.Since))
}

// maxRuntimeText says what happens to a gang when it reaches the maximum runtime of its queue.
func maxRuntimeText(g *gang.Info, policy snapshot.IdlePolicy, until time.Time) message.Text {
	outcome := "it is suspended on " + date(until)
	if g.Ray.Suspendable.UID == "" {
		outcome = "please end it by " + date(until) + ", because capmgr cannot suspend it"
	}
	return message.Format("%s allows a runtime of %s, so %s", message.Queue(g.Queue), policy.MaxRuntime, outcome)
}

// reclaimText says what happens to an idle gang, and when. It is empty if nothing does.
func reclaimText(g *gang.Info, policy snapshot.IdlePolicy, idle snapshot.Idleness) message.Text {
	at := policy.ReclaimAt(idle)
	if at.IsZero() {
		return message.Text{}
	}
	suspendable := policy.SuspendableAt(idle)
	canSuspend := g.Ray.Suspendable.UID != ""
	var what string
	switch {
	case losesIdleWorkers(g, policy):
		what = "its elastic workers are removed"
		if canSuspend {
			what += laterSuspensionText(g, at, suspendable)
		}
	case !canSuspend:
		return message.Text{}
	case suspendable.IsZero():
		return message.Format("it is not suspended while %s", driverTexts[g.Ray.Status.Drivers])
	case policy.Action == snapshot.ReclaimAlways:
		at, what = suspendable, "it is suspended soon after"
	default:
		at, what = suspendable, "it is suspended"
	}
	if policy.Action == snapshot.ReclaimWhenNeeded {
		return message.Format("if another workload needs them after %s, %s", clock(at), what)
	}
	return message.Format("unless it gets work by %s, %s", clock(at), what)
}

// losesIdleWorkers reports whether capmgr removes workers from an idle gang before it suspends the gang. It leaves the workers of Ray's
// autoscaler alone, and a finished gang makes room for others only as a whole.
func losesIdleWorkers(g *gang.Info, policy snapshot.IdlePolicy) bool {
	goesAsWhole := g.HasDeadHead() || (g.End != nil && policy.Action == snapshot.ReclaimWhenNeeded)
	hasElasticWorkers := func(grp snapshot.Subgroup) bool {
		return grp.Workers != nil && grp.Workers.Replicas > workers.IdleReplicas(g.Gang, &grp)
	}
	return g.Ray.ReplicasOwner == snapshot.ReplicasOwnerCapmgr && !goesAsWhole && slices.ContainsFunc(g.Groups, hasElasticWorkers)
}

// laterSuspensionText continues the sentence that announces the removal of workers.
func laterSuspensionText(g *gang.Info, removal, suspendable time.Time) string {
	switch {
	case suspendable.IsZero():
		return ", but it is not suspended while " + driverTexts[g.Ray.Status.Drivers]
	case suspendable.After(removal):
		return ", and after " + clock(suspendable) + " it is suspended"
	}
	return ", and then it is suspended"
}

// IdleTooLong says why the GPUs of a gang are reclaimed although nobody waits for them.
func IdleTooLong(g *snapshot.Gang, policy snapshot.IdlePolicy) message.Text {
	return message.Format("its GPUs have been idle for longer than the %s that %s allows", policy.After, message.Queue(g.Queue))
}

// suspensionText says why a gang is suspended although no other gang needs its capacity.
func suspensionText(s *snapshot.Snapshot, step plan.Suspend) message.Text {
	g := s.Gang(step.Gang.GangID())
	switch policy := workers.IdlePolicyOf(s, g); {
	case step.Mode == snapshot.SuspendedAtMaxRuntime:
		return message.Format("it has run for the %s that %s allows", policy.MaxRuntime, message.Queue(g.Queue))
	case g.IsAbandoned() && g.RayUnattendedSince().IsZero(): // Only the policy acts without Ray's confirmation.
		return IdleTooLong(g, policy)
	case g.Ray.IdleTimeout > 0 && s.Now.Sub(g.RayUnattendedSince()) >= 2*g.Ray.IdleTimeout:
		return message.Format("it has been idle for %s", 2*g.Ray.IdleTimeout)
	default:
		return IdleTooLong(g, policy)
	}
}

// suspendedTexts says who has suspended a gang.
func suspendedTexts(g *gang.Info) resultTexts {
	t := resultTexts{advice: message.Plain("To resume it, set spec.suspend to false")}
	switch g.Ray.SuspendedFor {
	case snapshot.SuspendedIdle:
		t.message = message.Plain("capmgr suspended it, because it was idle")
	case snapshot.SuspendedAtMaxRuntime:
		t.message = message.Plain("capmgr suspended it, because it had reached the longest runtime of its queue")
	default:
		t.message = message.Plain("a user or a controller has set spec.suspend")
	}
	if tool := g.Ray.SuspensionUndoneBy; tool != "" {
		t.message = t.message.Then("%s keeps spec.suspend false, so its pods stay pending instead", tool)
		t.advice = message.Plain("To resume it, remove spec.suspend from its manifest in Git, or remove its annotation capmgr.io/suspension")
	}
	return t
}
