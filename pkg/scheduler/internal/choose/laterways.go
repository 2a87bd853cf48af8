package choose

import (
	"time"

	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/internal/rules"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// A queue is not taken below its quota if stopping only borrowed work would do, even if that work is still within its minimum runtime. The
// young work may serve in another way than the present victims, for example without an exchange of nodes, so all ways are asked.

// attemptUnlessQuotaIsKeptLater is like attempt, but fails if the way takes a quota that a wait for minimum runtimes would keep.
func (ch *Chooser) attemptUnlessQuotaIsKeptLater(item *queue.Item, w rules.Way, within rules.Scope, refusal *facts.Result) facts.Result {
	checkpoint := ch.Journal.Checkpoint()
	found := ch.attempt(item, w, refusal)
	present := found.AllVictims()
	if len(present) == 0 || found.Relocated || !ch.Queues.HasMinRuntimes || !ch.Preemption.TakesQuota(item.Gang, present) {
		return found
	}
	ends := ch.Preemption.ProtectionEnds(item.Gang)
	if len(ends) == 0 || ch.Preemption.HasEnded(ends[len(ends)-1]) {
		return found
	}
	ch.Journal.Rollback(checkpoint)
	for _, other := range rules.Preemptions {
		if !within(other) || !ch.Rules.MayUse(item, other) || (other.Exchanges && !lacksRoom(refusal)) {
			continue
		}
		later := ch.victimsAt(ends[len(ends)-1], item, other, refusal)
		if young := ch.Preemption.WorthWaitingFor(preemptorOf(item, placement.Search{}), later, present); young != nil {
			return facts.Result{Protected: young}
		}
	}
	return ch.attempt(item, w, refusal)
}

// victimsAt returns the victims that a way would have once the protections up to some time have ended. It changes nothing.
func (ch *Chooser) victimsAt(at time.Time, item *queue.Item, w rules.Way, refusal *facts.Result) []*preempt.Victim {
	defer ch.Journal.Rollback(ch.Journal.Checkpoint())
	defer ch.pretendTime(at)()
	found := ch.attempt(item, w, refusal)
	return found.AllVictims()
}

// pretendTime lets searches assume that the protections up to some time have ended, until the returned function is called.
func (ch *Chooser) pretendTime(at time.Time) (restore func()) {
	before := ch.Preemption.WaitsUntil
	ch.Preemption.WaitsUntil = at
	return func() { ch.Preemption.WaitsUntil = before }
}
