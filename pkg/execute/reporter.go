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

// restAfter returns the time between two reports of so many gangs.
//
// A report compares the status of every gang, which takes longer than most decisions. While pods come and go in a large
// cluster, most statuses are also outdated before they can be written. A small cluster needs no rest.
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
	r.pods.submit(ctx, statuses, p.Nominations)
}

// requeueAfter returns when report has to be called again for a write that it has postponed, or 0 if there is none.
func (r *reporter) requeueAfter() time.Duration {
	if r.postponed { // No rest is longer than the wait for the status of a queue.
		return max(time.Millisecond, r.restsUntil.Sub(r.now()))
	}
	return r.queues.requeueAfter()
}
