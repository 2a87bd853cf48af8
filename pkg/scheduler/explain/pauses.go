package explain

import (
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
)

// This file says when a gang that preempts nothing for now may do so.

// addPreemptionPause says that a gang preempts nothing for some time, whether or not there are victims for it.
func (x *Explainer) addPreemptionPause(g *gang.Info, r *facts.Result, s *plan.Status) {
	now := x.Snapshot.Now
	retry, ownDelay := g.VictimsEvictedAt.Add(preempt.RetryPause), g.WaitingSince().Add(g.PreemptionDelay)
	say := addNext
	hasOtherTime := !s.ETA.IsZero() && !s.ETA.Equal(r.ETA)
	if r.Holds || hasOtherTime { // It starts without preempting anything, or the forecast allows for the pause.
		say = addBackground
	}
	switch o := x.Outcomes[g]; {
	case o != nil && o.AwaitsRoom && !r.Holds:
		s.NextAction, s.Advice = plainSteps("capmgr buys its nodes when the nodes that were emptied for it have been terminated", "")
	case g.NeverPreempts:
	case g.HasEvictedInVain():
		say(s, message.Plain("It preempts nothing for an hour after its last attempt, because two attempts have not made room for it"))
	case now.Before(retry) && r.Holds: // The last attempt has made the room that it was meant to make.
	case now.Before(retry):
		if r.Reason == plan.NoNodeFits && !hasOtherTime { // Neither more nodes nor the end of other work may be needed.
			s.NextAction, s.Advice = message.Text{}, message.Text{}
		}
		say(s, message.Format("It may preempt again at %s, because its last attempt has not made room for it", x.clock(retry)))
	case g.PreemptionDelay > 0 && now.Before(ownDelay):
		say(s, message.Format("It preempts nothing before %s (kai.scheduler/preemption-delay)", x.clock(ownDelay)))
	case r.Reason == plan.WaitingForNodes && len(x.Victims.ByGang) > 0:
		if until := x.endOfQueueDelay(g, r); now.Before(until) {
			say(s, message.Format("It preempts nothing before %s (preemptionDelay of its queue)", x.clock(until)))
		}
	}
}

// endOfQueueDelay returns until when a gang prefers the nodes that are on their way to a preemption. It is zero if its
// queue sets no delay. The delay starts with the gang's own purchase, if it has made one.
func (x *Explainer) endOfQueueDelay(g *gang.Info, r *facts.Result) time.Time {
	switch delay := x.PreemptionDelay(g); {
	case delay == 0:
		return time.Time{}
	case r.Progress != nil:
		return r.Progress.Since.Add(delay)
	case r.Purchase != nil:
		return x.Snapshot.Now.Add(delay)
	default:
		return g.WaitingSince().Add(delay)
	}
}

// addReclaimTimeout says when the loss or the size of a victim ceases to protect it.
func (x *Explainer) addReclaimTimeout(g *gang.Info, p *preempt.Protection, s *plan.Status) {
	if p != nil && (p.LosesMore || p.TooLarge) && x.Queues.Of(p.Gang.Queue).ReclaimTimeout > 0 {
		until := preempt.ReclaimsFrom(x.Queues, g, p.Victim, x.Snapshot.Now)
		addTimed(s, message.Format("It tries to preempt on %s at the latest (reclaimTimeout)", date(until)))
	}
}
