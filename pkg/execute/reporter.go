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
}

func newReporter(env *environment, kube kubernetes.Interface, c client.Client) *reporter {
	return &reporter{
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
	statuses := r.readers.statuses(p.Statuses)
	r.gangs.submit(ctx, slices.Concat(statuses, plan.ForControllers(statuses)), outdated)
	r.pods.submit(ctx, statuses, p.Nominations)
	r.queues.submit(ctx, p.Queues)
	r.buffers.submit(ctx, p.Buffers)
}

// requeueAfter returns when report has to be called again for a write that it has postponed, or 0 if there is none.
func (r *reporter) requeueAfter() time.Duration { return r.queues.requeueAfter() }
