package execute

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// RayHeads gives access to the heads of RayClusters, by the UID of the RayCluster.
type RayHeads interface {
	// Drain asks a Ray node to accept no more work.
	Drain(ctx context.Context, uid string, r gcs.DrainRequest) (gcs.Drained, error)
	// Last returns the last answer of a head; false if the head is not polled.
	Last(uid string) (gcs.HeadStatus, bool)
}

const (
	// drainPollInterval is the time between two checks of draining workers.
	drainPollInterval = 500 * time.Millisecond
	// firstHeadStatusTimeout is how long after the start a resize waits for the first answer of a head.
	firstHeadStatusTimeout = 10 * time.Second
)

// awaitsRayHead reports whether the Ray head has yet to answer after the start. Only the head knows which workers
// are draining, and until when.
func (e *Executor) awaitsRayHead(s plan.ResizeWorkerGroup) bool {
	if e.Heads == nil || e.Now().Sub(e.started) > firstHeadStatusTimeout {
		return false
	}
	for _, r := range s.RemovedWorkers {
		if r.Bound && r.RayNode == "" {
			return true
		}
	}
	return false
}

// drain is Ray workers that a resize or an eviction removes.
type drain struct {
	cluster  snapshot.ObjectRef
	workers  []plan.RemovedWorker
	deadline time.Time
	reason   string
}

// drainWorkers drains workers, and returns those that may be deleted. An idle worker that
// is busy again stays. A preempted worker has until the step's deadline; it is deleted without a drain if the
// head does not answer.
func (e *Executor) drainWorkers(ctx context.Context, s drain) ([]plan.RemovedWorker, error) {
	var finishing []plan.RemovedWorker
	busy, accepted := map[string]bool{}, map[string]bool{} // by replica
	for _, r := range s.workers {
		replica := replicaOf(r)
		if busy[replica] {
			continue
		}
		if r.Drain == plan.DrainIdle && !accepted[replica] {
			accepted[replica] = e.drainIdle(ctx, s, r)
			busy[replica] = !accepted[replica]
			continue
		}
		// The other hosts of an accepted replica are preempted: the replica is lost already.
		if r.Drain != plan.DrainNone && e.drainPreempted(ctx, s, r) {
			finishing = append(finishing, r)
		}
	}
	if err := e.awaitFinished(ctx, s, finishing); err != nil {
		return nil, err
	}
	for _, r := range s.workers {
		if !busy[replicaOf(r)] && !e.drainRejoined(ctx, s, r) {
			busy[replicaOf(r)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(s.workers), func(r plan.RemovedWorker) bool {
		return busy[replicaOf(r)]
	}), nil
}

// drainRejoined drains a worker again if it has joined the Ray cluster again: a drained Ray node exits, and the kubelet
// may restart its container before the pod is deleted. It returns false if the worker was idle and has been given work
// since.
func (e *Executor) drainRejoined(ctx context.Context, s drain, r plan.RemovedWorker) bool {
	if r.Drain == plan.DrainNone || e.Heads == nil {
		return true
	}
	status, _ := e.Heads.Last(s.cluster.UID)
	n, ok := status.State.Node(r.Name)
	if !ok || n.ID == r.RayNode {
		return true
	}
	r.RayNode = n.ID
	if r.Drain == plan.DrainIdle {
		return e.drainIdle(ctx, s, r)
	}
	e.drainPreempted(ctx, s, r)
	return true
}

// drainIdle drains a worker if it is still idle.
func (e *Executor) drainIdle(ctx context.Context, s drain, r plan.RemovedWorker) bool {
	d, err := e.drainRayNode(ctx, s, gcs.DrainRequest{Node: r.RayNode, Reason: gcs.IdleTermination, Message: s.reason})
	switch {
	case err != nil:
		e.Log.Error(err, "Failed to drain idle worker; keeping it", "pod", r.Name)
	case !d.Accepted:
		e.Log.V(1).Info("Idle worker is busy again; keeping it", "pod", r.Name, "reason", d.Message)
	}
	return err == nil && d.Accepted
}

// drainPreempted drains a worker, and reports whether it is draining.
func (e *Executor) drainPreempted(ctx context.Context, s drain, r plan.RemovedWorker) bool {
	d, err := e.drainRayNode(ctx, s, gcs.DrainRequest{
		Node:     r.RayNode,
		Reason:   gcs.Preemption,
		Deadline: s.deadline,
		Message:  s.reason,
	})
	if err != nil {
		e.Log.Error(err, "Failed to drain preempted worker", "pod", r.Name)
		return e.isDraining(s, r)
	}
	return d.Accepted
}

// isDraining reports whether a worker was draining when its head last answered.
func (e *Executor) isDraining(s drain, r plan.RemovedWorker) bool {
	if e.Heads == nil {
		return false
	}
	status, _ := e.Heads.Last(s.cluster.UID)
	n, ok := status.State.Node(r.Name)
	return ok && n.ID == r.RayNode && n.Status == demand.Draining
}

var errNoRayHeads = errors.New("polling of Ray heads is disabled")

func (e *Executor) drainRayNode(ctx context.Context, s drain, r gcs.DrainRequest) (gcs.Drained, error) {
	if e.Heads == nil {
		return gcs.Drained{}, errNoRayHeads
	}
	r.Message = e.readers.of(s.cluster.Namespace).Hide(r.Message) // Ray shows it to the users of the cluster
	return e.Heads.Drain(ctx, s.cluster.UID, r)
}

// awaitFinished waits until preempted workers are idle, or until the step's deadline.
func (e *Executor) awaitFinished(ctx context.Context, s drain, workers []plan.RemovedWorker) error {
	drained := e.Now()
	for len(workers) > 0 && e.Now().Before(s.deadline) && !e.finished(s, workers, drained) {
		if !clock.Sleep(ctx, min(drainPollInterval, s.deadline.Sub(e.Now()))) {
			return ctx.Err()
		}
	}
	return nil
}

// finished reports whether the head has answered since the drain that the workers are gone or idle. A draining Ray node
// is never reported as idle: it exits when its work ends.
func (e *Executor) finished(s drain, workers []plan.RemovedWorker, drained time.Time) bool {
	status, ok := e.Heads.Last(s.cluster.UID)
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
