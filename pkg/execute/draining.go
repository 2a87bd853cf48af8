package execute

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/clock"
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

// drainPollInterval is the time between two checks of draining workers.
const drainPollInterval = 500 * time.Millisecond

// workerDrainer asks Ray to stop giving work to workers whose pods are about to be deleted, and waits for them to
// finish.
type workerDrainer struct {
	*environment
	// heads is nil if Ray heads are not polled.
	heads RayHeads
}

// isEnabled reports whether Ray heads are polled. Workers cannot be drained otherwise.
func (d *workerDrainer) isEnabled() bool { return d.heads != nil }

// drainOrder names the Ray workers that a resize or an eviction removes.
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
func (d *workerDrainer) drain(ctx context.Context, order drainOrder) ([]plan.RemovedWorker, error) {
	var finishing []plan.RemovedWorker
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
		if r.Drain != plan.DrainNone && d.drainPreempted(ctx, order, r) {
			finishing = append(finishing, r)
		}
	}
	if err := d.awaitFinished(ctx, order, finishing); err != nil {
		return nil, err
	}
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

// awaitFinished waits until preempted workers are idle, or until the deadline.
func (d *workerDrainer) awaitFinished(ctx context.Context, order drainOrder, workers []plan.RemovedWorker) error {
	drained := d.now()
	for len(workers) > 0 && d.now().Before(order.deadline) && !d.finished(order, workers, drained) {
		if !clock.Sleep(ctx, min(drainPollInterval, order.deadline.Sub(d.now()))) {
			return ctx.Err()
		}
	}
	return nil
}

// finished reports whether the head has confirmed, in a response newer than the drain, that all workers are gone or idle. A
// draining Ray node is never reported as idle, because it exits as soon as its work ends.
func (d *workerDrainer) finished(order drainOrder, workers []plan.RemovedWorker, drained time.Time) bool {
	status, ok := d.heads.Last(order.cluster.UID)
	if !ok || !status.Known() || !status.At.After(drained) {
		return false
	}
	for _, r := range workers {
		if n, ok := status.State.Node(r.Name); ok && n.ID == r.RayNode && n.Status != demand.Idle {
			return false
		}
	}
	return true
}
