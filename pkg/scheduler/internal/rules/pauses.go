package rules

import (
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Paused returns the result for new work of a paused workload or queue, and nil for anything else. The unit is nil for the minimum.
func (ru *Rules) Paused(g *gang.Info, unit *gang.Unit) *facts.Result {
	q := ru.Queues.Of(g.Queue).PausedBy()
	if g.Pause == nil && q == nil {
		return nil
	}
	restriction := limits.Pause
	if g.IsKeptWaiting(ru.Snapshot) {
		restriction = limits.OwnPause
	}
	isExempt := ru.Accounts.IsExempt(g, unit, restriction)
	if isExempt && !ru.enlargesService(g, unit) {
		return nil
	}
	r := &facts.Result{Reason: plan.Paused, Cause: facts.QueuePaused, Gang: g, Queue: q, EnlargesService: isExempt}
	if g.Pause != nil {
		r.Cause = facts.WorkloadPaused
	}
	return r
}

// enlargesService reports whether pods would make their version of a service larger than the service was when its pause began. Standings
// alone do not prevent that, because a rollout starts new pods before it stops old ones, which then count as lost.
func (ru *Rules) enlargesService(g *gang.Info, unit *gang.Unit) bool {
	size, isService := ru.Snapshot.PausedServices[g.RootOwner.UID]
	if alreadyRuns := g.RestartOf != nil || (unit == nil && len(g.Running) > 0); !isService || alreadyRuns {
		return false
	}
	relatives := ru.Accounts.Relatives(g)
	return g.Outgrows(size, unit, relatives) && g.Outgrows(g.SizeKeptByUpdate(relatives), unit, relatives)
}

// PausedEntirely returns the result of Paused if it applies to all pods that a gang lacks, and otherwise nil.
func (ru *Rules) PausedEntirely(g *gang.Info) (r *facts.Result) {
	if !g.HasMinimum {
		return ru.Paused(g, nil)
	}
	for _, u := range g.FirstUnits {
		if r = ru.Paused(g, u); r == nil {
			return nil
		}
	}
	return r
}

// SetPausedAside takes paused work out of the queues, so that it gets no turn, no hold and no share of the capacity.
func (ru *Rules) SetPausedAside() {
	paused := map[*gang.Info]queue.Paused{}
	for _, g := range ru.WithPause {
		ru.setAside(g, paused)
	}
	for _, q := range ru.Queues.All {
		if q.PausedBy() == nil {
			continue
		}
		for g := range q.Gangs {
			ru.setAside(g, paused)
		}
	}
	ru.Queues.SetPaused(paused)
}

func (ru *Rules) setAside(g *gang.Info, paused map[*gang.Info]queue.Paused) {
	if g.Settled || ru.NotAdmitted(g) != nil {
		return
	}
	if r := ru.Paused(g, nil); r != nil && !g.HasMinimum {
		ru.Outcome(g).Result, paused[g] = *r, queue.Paused{Request: g.Requested, IsWhole: true}
		return
	}
	var part queue.Paused
	for k := range g.Elastic {
		if u := &g.Elastic[k]; (u.Exists() || !u.Opportunistic) && ru.Paused(g, u) != nil {
			part.Request = part.Request.Add(gang.Sum(u.Pods)).Min(g.Requested)
			paused[g] = part
		}
	}
}
