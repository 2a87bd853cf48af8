package execute

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// RayHeads gives access to the heads of RayClusters. A head is identified by the UID of its RayCluster.
type RayHeads interface {
	// Drain asks a Ray node to accept no more work.
	Drain(ctx context.Context, uid string, r gcs.DrainRequest) (gcs.Drained, error)
	// Last returns the latest response of a head. It returns false if the head is not being polled.
	Last(uid string) (gcs.HeadStatus, bool)
}

const (
	// drainPollInterval is the time between two checks of draining workers.
	drainPollInterval = 500 * time.Millisecond
	// drainCallsTimeout limits the time for telling a head about all workers of a stop.
	drainCallsTimeout = 5 * time.Second
	// firstHeadStatusTimeout is how long a new leader postpones stops while it waits for a Ray head's first response.
	firstHeadStatusTimeout = 10 * time.Second
)

// workerDrainer asks Ray to stop giving work to workers whose pods are about to be deleted, and waits for them to
// finish.
type workerDrainer struct {
	*environment
	// heads is nil if Ray heads are not polled.
	heads RayHeads
	// firstPlanAt is when this process executed its first plan.
	firstPlanAt time.Time

	// urgent has the UrgentDeadlines of the latest plan. It is nil before the first one.
	urgent atomic.Pointer[map[string]time.Time]
}

// notePlan must be called before the steps of each plan.
func (d *workerDrainer) notePlan(p *plan.Plan) {
	d.urgent.Store(new(p.UrgentDeadlines))
	if d.firstPlanAt.IsZero() {
		d.firstPlanAt = d.now()
	}
}

// isNewLeader reports whether there may be heads that this process has not asked yet.
func (d *workerDrainer) isNewLeader() bool {
	return d.isEnabled() && d.now().Sub(d.firstPlanAt) <= firstHeadStatusTimeout
}

// awaitsFirstAnswer reports whether the plan was made before a new leader had asked the head of a gang. Such a plan knows neither what the
// workers run nor how to drain them. The answer, or the failure to get one, starts another cycle.
func (d *workerDrainer) awaitsFirstAnswer(gang snapshot.ObjectRef) bool {
	g := d.cache.Gang(gang.GangID())
	if g == nil || g.Ray.Status == nil || !g.Ray.Status.UnreachableSince.IsZero() || g.Ray.Status.Fresh || !d.isNewLeader() {
		return false
	}
	return slices.ContainsFunc(g.Members, func(p *snapshot.Pod) bool { return p.Group == ray.HeadGroup && p.Ready && !p.Terminating })
}

// awaitHead waits until a new leader has heard from a head, but not beyond the deadline.
func (d *workerDrainer) awaitHead(ctx context.Context, order drainOrder) {
	for d.isNewLeader() && d.now().Before(order.deadline) {
		if status, _ := d.heads.Last(order.cluster.UID); status.Known() || !clock.Sleep(ctx, drainPollInterval) {
			return
		}
	}
}

// isEnabled reports whether Ray heads are polled. Workers cannot be drained otherwise.
func (d *workerDrainer) isEnabled() bool { return d.heads != nil }

// drainOrder names the Ray workers that a stop removes.
type drainOrder struct {
	cluster  snapshot.ObjectRef
	workers  []plan.RemovedWorker
	deadline time.Time
	reason   message.Text
}

// drain drains workers and returns the ones that may be deleted.
//
// A worker that was chosen because it was idle is kept if it has become busy again, and so are the other hosts of its replica.
// A preempted worker has until the deadline to finish its work. If the head does not respond, that worker is deleted without a
// drain.
func (d *workerDrainer) drain(ctx context.Context, s stop) ([]plan.RemovedWorker, error) {
	order := s.drainOrder()
	var preempted []plan.RemovedWorker
	busy, accepted := d.replicasInUse(order), map[string]bool{} // Both maps are keyed by replica.
	for _, r := range order.workers {
		replica := replicaOf(r)
		if busy[replica] {
			continue
		}
		if r.Drain == plan.DrainIdle && !accepted[replica] {
			accepted[replica] = d.drainIdle(ctx, order, r)
			busy[replica] = !accepted[replica]
			continue
		}
		// Once one host of an idle replica has accepted the drain, the replica is lost anyway. Its other hosts are therefore
		// drained like preempted workers, which cannot refuse.
		if r.Drain != plan.DrainNone {
			preempted = append(preempted, r)
		}
	}
	if err := d.awaitFinished(ctx, s, order, d.drainAll(ctx, order, preempted)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, drainCallsTimeout)
	defer cancel()
	for _, r := range order.workers {
		if !busy[replicaOf(r)] && !d.drainRejoined(ctx, order, r) {
			busy[replicaOf(r)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(order.workers), func(r plan.RemovedWorker) bool {
		return busy[replicaOf(r)]
	}), nil
}

// replicasInUse returns the replicas that were chosen for being idle, but now use a GPU or run a driver. Ray would not refuse to drain them.
func (d *workerDrainer) replicasInUse(order drainOrder) map[string]bool {
	inUse := map[string]bool{}
	for _, r := range order.workers {
		if r.Drain != plan.DrainIdle || !d.isEnabled() {
			continue
		}
		status, _ := d.heads.Last(order.cluster.UID)
		if status.State.Drivers.RunOn(r.RayNode) || d.cache.GPUUse(types.UID(r.UID)) == snapshot.InUse {
			inUse[replicaOf(r)] = true
		}
	}
	return inUse
}

// drainRejoined drains a worker a second time if it has rejoined the Ray cluster. This can happen because a drained Ray node
// exits, and the kubelet may restart its container before the pod is deleted. It returns false if the worker was chosen for
// being idle and has been given work since.
func (d *workerDrainer) drainRejoined(ctx context.Context, order drainOrder, r plan.RemovedWorker) bool {
	if r.Drain == plan.DrainNone || !d.isEnabled() {
		return true
	}
	status, _ := d.heads.Last(order.cluster.UID)
	n, ok := status.State.Node(r.Name)
	if !ok || n.ID == r.RayNode {
		return true
	}
	r.RayNode = n.ID
	if r.Drain == plan.DrainIdle {
		return d.drainIdle(ctx, order, r)
	}
	d.drainPreempted(ctx, order, r)
	return true
}

// drainIdle drains a worker if it is still idle, and reports whether Ray accepted the drain.
func (d *workerDrainer) drainIdle(ctx context.Context, order drainOrder, r plan.RemovedWorker) bool {
	answer, err := d.drainRayNode(ctx, order, gcs.DrainRequest{Node: r.RayNode, Reason: gcs.IdleTermination})
	switch {
	case err != nil:
		d.log.Error(err, "Failed to drain idle worker; keeping it", "pod", r.Name)
	case !answer.Accepted:
		d.log.V(1).Info("Idle worker is busy again; keeping it", "pod", r.Name, "reason", answer.Message)
	}
	return err == nil && answer.Accepted
}

// drainAll drains preempted workers, and returns those that are draining. The calls run in parallel, so that a head that does not answer
// costs the time of one call.
func (d *workerDrainer) drainAll(ctx context.Context, order drainOrder, workers []plan.RemovedWorker) (draining []plan.RemovedWorker) {
	ctx, cancel := context.WithTimeout(ctx, drainCallsTimeout)
	defer cancel()
	var calls errgroup.Group
	calls.SetLimit(maxParallelWrites)
	accepted := make([]bool, len(workers))
	for k, r := range workers {
		calls.Go(func() error {
			guard.Do("drain worker "+r.Name, func() { accepted[k] = d.drainPreempted(ctx, order, r) })
			return nil
		})
	}
	_ = calls.Wait() // drainPreempted logs the errors.
	for k, r := range workers {
		if accepted[k] {
			draining = append(draining, r)
		}
	}
	return draining
}

// drainPreempted drains a worker, and reports whether it is draining.
func (d *workerDrainer) drainPreempted(ctx context.Context, order drainOrder, r plan.RemovedWorker) bool {
	answer, err := d.drainRayNode(ctx, order, gcs.DrainRequest{
		Node:     r.RayNode,
		Reason:   gcs.Preemption,
		Deadline: order.deadline,
	})
	if err != nil {
		d.log.Error(err, "Failed to drain preempted worker", "pod", r.Name)
		return d.isDraining(order, r)
	}
	return answer.Accepted
}

// isDraining reports whether a worker was draining when its head last answered.
func (d *workerDrainer) isDraining(order drainOrder, r plan.RemovedWorker) bool {
	if !d.isEnabled() {
		return false
	}
	status, _ := d.heads.Last(order.cluster.UID)
	n, ok := status.State.Node(r.Name)
	return ok && n.ID == r.RayNode && n.Status == demand.Draining
}

var errNoRayHeads = errors.New("polling of Ray heads is disabled")

func (d *workerDrainer) drainRayNode(ctx context.Context, order drainOrder, r gcs.DrainRequest) (gcs.Drained, error) {
	if !d.isEnabled() {
		return gcs.Drained{}, errNoRayHeads
	}
	// Ray shows the message to the users of the cluster.
	r.Message = order.reason.For(d.readers.of(order.cluster.Namespace)).String()
	return d.heads.Drain(ctx, order.cluster.UID, r)
}

// awaitFinished waits until the deadline, or until there is nothing left to wait for.
func (d *workerDrainer) awaitFinished(ctx context.Context, s stop, order drainOrder, workers []plan.RemovedWorker) error {
	drained := d.now()
	for len(workers) > 0 && d.now().Before(order.deadline) {
		status, _ := d.heads.Last(order.cluster.UID)
		isSilent := !status.Fresh(d.now(), gcs.FreshWithin) && d.now().Sub(drained) > gcs.FreshWithin
		if isSilent || status.At.After(drained) && areEmpty(&status.State, workers) {
			return nil
		}
		deadline := d.hurried(order)
		if g := d.cache.Gang(s.gang().GangID()); g != nil && s.Suspension != nil {
			if isAboutToFail(g, &status.State) {
				return nil
			}
			// A Spot notice may arrive during a longer drain.
			if last := d.cache.Snapshot().LastDrainDeadline(g.Members); !last.IsZero() && last.Before(deadline) {
				deadline = last
			}
		}
		if deadline.Before(order.deadline) {
			order.deadline = deadline
			d.drainAll(ctx, order, workers)
		}
		if !clock.Sleep(ctx, min(drainPollInterval, order.deadline.Sub(d.now()))) {
			return ctx.Err()
		}
	}
	return nil
}

// hurried returns the deadline of a drain, which is earlier if non-preemptible work has begun to wait for one of its workers.
func (d *workerDrainer) hurried(order drainOrder) time.Time {
	deadline, urgent := order.deadline, ptr.Deref(d.urgent.Load(), nil)
	for _, w := range order.workers {
		if at, isAwaited := urgent[w.UID]; isAwaited && at.Before(deadline) {
			deadline = at
		}
	}
	return deadline
}

// areEmpty reports whether all workers are gone or idle. A draining Ray node exits as soon as its work ends.
func areEmpty(state *demand.State, workers []plan.RemovedWorker) bool {
	return !slices.ContainsFunc(workers, func(r plan.RemovedWorker) bool {
		n, ok := state.Node(r.Name)
		return ok && n.ID == r.RayNode && n.Status != demand.Idle
	})
}

// isAboutToFail reports whether somebody else, such as Karpenter, has deleted a pod that the program cannot do without. Only an immediate
// suspension then keeps a RayJob from failing.
func isAboutToFail(g *snapshot.Gang, state *demand.State) bool {
	stays := map[string]bool{}
	for _, p := range g.Members {
		stays[p.Name] = p.TerminatesBy.IsZero()
	}
	return slices.ContainsFunc(state.Nodes, func(n demand.Node) bool {
		return n.Pod != "" && !stays[n.Pod] && (n.Work.Fragile || n.Group == ray.HeadGroup)
	})
}
