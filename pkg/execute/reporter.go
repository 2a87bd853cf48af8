package execute

import (
	"context"
	"slices"
	"time"

	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
)

// reporter tells users what a plan says about their gangs, pods, queues and CapacityBuffers. A write that fails is not
// retried, because the next plan submits the status again.
type reporter struct {
	readers *readers
	gangs   *gangStatusWriter
	pods    *podConditionWriter
	queues  *queueStatusWriter
	buffers *bufferStatusWriter

	now func() time.Time
	// restsUntil is when the statuses of gangs may be reported again.
	restsUntil time.Time
	// postponed is true if the statuses of the last plan have not been reported.
	postponed bool
}

// restAfter returns the minimum time between two reports, given the number of gangs.
//
// A report compares the status of every gang, which takes longer than most decisions. In a large, busy cluster, most statuses
// would also be outdated before they could be written. A small cluster needs no pause.
func restAfter(gangs int) time.Duration {
	const perGang, shortest, longest = 250 * time.Microsecond, 50 * time.Millisecond, time.Second
	return min(longest, (time.Duration(gangs) * perGang).Truncate(shortest))
}

func newReporter(env *environment, kube kubernetes.Interface, c client.Client) *reporter {
	return &reporter{
		now:     env.now,
		readers: env.readers,
		gangs:   newGangStatusWriter(env, c),
		pods:    &podConditionWriter{environment: env, kube: kube},
		queues:  &queueStatusWriter{environment: env, client: c, writtenAt: map[string]time.Time{}},
		buffers: &bufferStatusWriter{
			environment: env,
			conditions:  conditionApplier{client: c, now: env.now, manager: bufferFieldManager},
		},
	}
}

// report writes the statuses of a plan in the background. outdated has the UIDs of the gangs whose status in the plan
// has turned out to be wrong.
func (r *reporter) report(ctx context.Context, p *plan.Plan, outdated map[string]bool) {
	r.queues.submit(ctx, p.Queues)
	r.buffers.submit(ctx, p.Buffers)

	now := r.now()
	if r.postponed = now.Before(r.restsUntil); r.postponed {
		return
	}
	r.restsUntil = now.Add(restAfter(len(p.Statuses)))
	statuses := r.readers.statuses(p.Statuses)
	r.gangs.submit(ctx, slices.Concat(statuses, plan.ForControllers(statuses)), outdated)
	r.pods.submit(ctx, statuses, p)
}

// requeueAfter returns how soon report must be called again to make a postponed write. It returns 0 if nothing was postponed.
func (r *reporter) requeueAfter() time.Duration {
	if r.postponed { // The pause is never longer than minQueueStatusInterval, so this also covers postponed queue statuses.
		return max(time.Millisecond, r.restsUntil.Sub(r.now()))
	}
	return r.queues.requeueAfter()
}
