package execute

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/clock"
)

const (
	// kubeRayDeletionTimeout is how long KubeRay may take to delete the pods in workersToDelete. It does not look at a worker group while an
	// earlier worker is still terminating, and the gang that waits for the capacity should not depend on that.
	kubeRayDeletionTimeout = 10 * time.Second
	deletionPollInterval   = 100 * time.Millisecond
)

// deleteOptions returns the options for deleting a pod that capmgr began to stop at some time. A Ray pod gets only what the drain has
// left of its grace period.
func (e *environment) deleteOptions(gang snapshot.ObjectRef, pod plan.PodRef, began time.Time) metav1.DeleteOptions {
	options := metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(pod.UID)}
	g := e.cache.Gang(gang.GangID())
	if g == nil || g.Ray.Cluster.UID == "" {
		return options
	}
	if k := slices.IndexFunc(g.Members, func(p *snapshot.Pod) bool { return p.UID == pod.UID }); k >= 0 {
		// With no grace period at all, the API server would remove the pod while its containers still use the GPUs.
		left := max(time.Second, g.GracePeriodOf(g.Members[k])-e.now().Sub(began).Truncate(time.Second))
		if left < g.Members[k].TerminationGracePeriod() {
			options.GracePeriodSeconds = new(int64(left / time.Second))
		}
	}
	return options
}

// awaitDeletionByKubeRay waits until KubeRay has begun to delete the workers of a resize, or until the timeout. It returns false if ctx is done.
//
// capmgr must not delete them first. If a named pod vanishes after KubeRay has listed it, KubeRay counts it as running, and deletes another
// worker in its place. Once KubeRay has deleted a pod itself, it leaves the group alone until the pod is gone from its list.
func (e *environment) awaitDeletionByKubeRay(ctx context.Context, workers []plan.RemovedWorker) bool {
	limited, cancel := context.WithTimeout(ctx, kubeRayDeletionTimeout)
	defer cancel()
	remains := func(w plan.RemovedWorker) bool { return e.cache.IsBound(types.UID(w.UID)) }
	for slices.ContainsFunc(workers, remains) {
		if !clock.Sleep(limited, deletionPollInterval) {
			break
		}
	}
	return ctx.Err() == nil
}

// shortenGracePeriods deletes workers that KubeRay has been told to delete, because KubeRay would give them their whole grace period. Of
// several deletions, the API server keeps the shortest. Errors are only logged, because the pods go in any case.
func (e *environment) shortenGracePeriods(ctx context.Context, kube kubernetes.Interface, s stop, workers []plan.RemovedWorker) {
	for _, w := range workers {
		options := e.deleteOptions(s.gang(), w.PodRef, s.Began)
		if !w.Bound || options.GracePeriodSeconds == nil {
			continue
		}
		if err := evictionError(w.PodRef, kube.CoreV1().Pods(w.Namespace).Delete(ctx, w.Name, options)); err != nil && ctx.Err() == nil {
			e.log.Error(err, "Failed to shorten the grace period of a drained worker")
		}
	}
}
