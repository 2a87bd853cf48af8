package execute

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// workerGroupRetryInterval is how long to wait after an error before changing the same worker group again.
const workerGroupRetryInterval = time.Second

// resizer writes replicas and maxReplicas of the worker groups of RayClusters.
type resizer struct {
	*environment
	ray       *rayClient
	drainer   *workerDrainer
	conflicts *conflictDetector
	store     *stateStore
}

// startResize changes the replicas of a worker group in the background. Removed workers are drained first, which may
// take until the step's deadline.
func (r *resizer) startResize(ctx context.Context, s plan.ResizeWorkerGroup) {
	r.startChange(ctx, s.Cluster, s.Name, func() error { return r.resize(ctx, s, r.now()) })
}

// startSetMaxReplicas changes maxReplicas of a worker group whose replicas Ray's autoscaler writes.
func (r *resizer) startSetMaxReplicas(ctx context.Context, s plan.SetMaxReplicas) {
	r.startChange(ctx, s.Cluster, s.Name, func() error { return r.setMaxReplicas(ctx, s) })
}

// startChange changes a worker group in the background, unless another change to it is still running. A stale change is
// skipped, because the next plan will be based on the current state.
func (r *resizer) startChange(
	ctx context.Context, cluster snapshot.ObjectRef, group string, change func() error,
) {
	r.tasks.start("worker group "+cluster.UID+"/"+group, func() {
		switch err := change(); {
		case err == nil || ctx.Err() != nil:
		case isStale(err):
			r.log.V(1).Info("Skipped stale change of a worker group",
				"cluster", cluster.String(), "group", group, "err", err)
		default:
			r.log.Error(err, "Failed to change worker group", "cluster", cluster.String(), "group", group)
			clock.Sleep(ctx, workerGroupRetryInterval)
		}
	})
}

// recordPreemptions records that workers are removed for some gangs. If none is removed after all, withdraw lets the gangs preempt again.
// It first waits until the report that called the workers idle has expired, because the next plan would be the same otherwise.
func (r *resizer) recordPreemptions(gangs []snapshot.ObjectRef) (withdraw func(context.Context)) {
	before := map[snapshot.GangID]state.Preemption{}
	for _, o := range gangs {
		before[o.GangID()] = r.cache.RecordPreemption(o.GangID(), r.now())
	}
	return func(ctx context.Context) {
		if len(before) == 0 || !clock.Sleep(ctx, gcs.FreshWithin) {
			return
		}
		for gang, last := range before {
			r.cache.RestorePreemption(gang, last)
		}
	}
}

func (r *resizer) resize(ctx context.Context, s plan.ResizeWorkerGroup, began time.Time) error {
	if r.awaitsRayHead(s) {
		return stalef("the Ray head has not answered since the start")
	}
	if _, err := r.readForResize(ctx, s, s.RemovedWorkers); err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	withdrawPreemptions := r.recordPreemptions(s.Beneficiaries)
	staying := r.assumeEvictionRequested(s)
	defer func() { r.cache.AssumeEvictionWithdrawn(staying) }()
	for _, worker := range s.RemovedWorkers {
		if !worker.Bound && r.cache.IsBound(types.UID(worker.UID)) {
			return stalef("pod %s is being bound", worker.Name)
		}
	}
	running := stop{Began: began, Resize: &s}
	defer r.store.keepStop(ctx, running)()
	removed, err := r.drainer.drain(ctx, running)
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To < s.From {
		s.To = s.From - countReplicas(removed)
		if s.To == s.From && len(s.CompletedDeletions) == 0 {
			r.log.V(1).Info("Canceled resize: the workers are busy again",
				"cluster", s.Cluster.String(), "group", s.Name)
			withdrawPreemptions(ctx)
			return nil
		}
	}
	w, err := r.readForResize(ctx, s, removed)
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	annotations, err := ResizeAnnotations(w.cluster.GetAnnotations(), r.now(), s, removed)
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To != s.From {
		paused, err := r.conflicts.check(ctx, fieldWrite{gang: s.Gang, group: w, field: "replicas", current: s.From}, annotations)
		if paused || err != nil {
			return err
		}
	}
	p := w.guardedPatch()
	p.test(w.path+"/replicas", s.From)
	if s.To != s.From {
		p.set(w.path+"/replicas", s.To)
	}
	w.setWorkersToDelete(&p, s.NewWorkersToDelete(removed))
	p.annotate(w.cluster.GetAnnotations(), annotations)
	if err := r.ray.patchAndAssume(ctx, w.cluster, p); err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	staying = slices.DeleteFunc(staying, func(uid types.UID) bool {
		return slices.ContainsFunc(removed, func(worker plan.RemovedWorker) bool { return worker.UID == string(uid) })
	})
	r.reportResize(s, removed)
	if r.awaitDeletionByKubeRay(ctx, removed) {
		r.shortenGracePeriods(ctx, r.ray.kube, running, removed)
	}
	return nil
}

// awaitsRayHead reports whether a resize has to wait because this process has just become the leader, and planned the resize
// before the Ray head had responded. Only the head knows which workers are already draining, and until when.
func (r *resizer) awaitsRayHead(s plan.ResizeWorkerGroup) bool {
	if !r.drainer.isNewLeader() {
		return false
	}
	return slices.ContainsFunc(s.RemovedWorkers, func(w plan.RemovedWorker) bool { return w.Bound && w.RayNode == "" })
}

// assumeEvictionRequested tells the cache which workers are leaving, and returns their UIDs. Later plans then do not bind the
// pending workers, and can promise the resources of the preempted workers to other gangs.
func (r *resizer) assumeEvictionRequested(s plan.ResizeWorkerGroup) (pods []types.UID) {
	for _, worker := range s.RemovedWorkers {
		if !worker.Bound || len(s.Beneficiaries) > 0 || worker.Drain == plan.DrainPreempt {
			pods = append(pods, types.UID(worker.UID))
		}
	}
	r.cache.AssumeEvictionRequested(pods)
	return pods
}

func (r *resizer) reportResize(s plan.ResizeWorkerGroup, removed []plan.RemovedWorker) {
	if s.From == s.To {
		return
	}
	text := message.Format("Resized worker group %s from %d to %d: %s", s.Name, s.From, s.To, s.Reason)
	var names []string
	for _, worker := range removed {
		names = append(names, worker.Name)
	}
	if len(names) > 0 {
		text = text.And("removed: %s", strings.Join(names, ", "))
	}
	r.log.Info("Resized worker group", "cluster", s.Cluster.String(), "group", s.Name,
		"from", s.From, "to", s.To, "removed", names, "reason", s.Reason)
	r.event(s.Cluster, "Normal", "WorkerGroupResized", text)
}

// readForResize reads the group and its pods, and checks everything that the step assumes.
func (r *resizer) readForResize(
	ctx context.Context, s plan.ResizeWorkerGroup, removed []plan.RemovedWorker,
) (*workerGroup, error) {
	w, err := r.ray.readWorkerGroup(ctx, s.Cluster, s.WorkerGroupRef)
	if err != nil {
		return nil, err
	}
	if n := w.integer("replicas"); n != s.From {
		return nil, stalef("replicas is %d, not %d", n, s.From)
	}
	if err := checkUsersReplicas(w, s); err != nil {
		return nil, err
	}
	if list := w.workersToDelete(); !slices.Equal(list, s.WorkersToDelete) {
		return nil, stalef("workersToDelete is %v, not %v", list, s.WorkersToDelete)
	}
	if len(removed) == 0 && len(s.CompletedDeletions) == 0 {
		return w, nil
	}
	pods, err := r.ray.listClusterPods(ctx, s.Cluster)
	if err != nil {
		return nil, err
	}
	for _, name := range s.CompletedDeletions {
		if pods[name] != nil {
			return nil, stalef("pod %s still exists", name)
		}
	}
	return w, checkRemovedWorkers(s, removed, pods)
}

// checkUsersReplicas returns a stale error if a user has asked for other replicas since the step was planned. The field alone does not show
// that if capmgr has changed it in the meantime, and the user has then set the old number again.
func checkUsersReplicas(w *workerGroup, s plan.ResizeWorkerGroup) error {
	rc, err := ray.DecodeCluster(w.cluster)
	if err != nil {
		return err
	}
	groups, err := ray.WorkersOf(rc)
	if err != nil {
		return err
	}
	if g := groups[s.Index]; g != nil && g.ChangedByOthers && g.DesiredReplicas != s.DesiredReplicas {
		return stalef("the user wants %d replicas, not %d", g.DesiredReplicas, s.DesiredReplicas)
	}
	return nil
}

// checkRemovedWorkers returns a stale error if it is no longer safe to add the pods to workersToDelete. KubeRay deletes every
// pod in that list. If the group is then still larger than its replicas, KubeRay deletes further pods of its own choice.
func checkRemovedWorkers(s plan.ResizeWorkerGroup, removed []plan.RemovedWorker, pods map[string]*corev1.Pod) error {
	isRemoved := map[string]bool{}
	for _, r := range removed {
		p := pods[r.Name]
		switch {
		case p == nil || string(p.UID) != r.UID:
			return stalef("pod %s does not exist in this cluster", r.Name)
		case p.Labels[ray.GroupLabel] != s.Name || p.Labels[ray.NodeTypeLabel] != "worker":
			return stalef("pod %s is not a worker of this group", r.Name)
		case !r.Bound && p.Spec.NodeName != "" && p.DeletionTimestamp == nil:
			return stalef("pod %s was bound", r.Name)
		}
		isRemoved[r.Name] = true
	}
	remaining, running, removedRunning := 0, 0, 0
	for _, p := range pods {
		if p.Labels[ray.GroupLabel] != s.Name || p.Status.Phase == corev1.PodFailed ||
			p.Status.Phase == corev1.PodSucceeded {
			continue
		}
		runs := p.Spec.NodeName != "" && p.DeletionTimestamp == nil
		if isRemoved[p.Name] {
			if runs {
				removedRunning++
			}
			continue
		}
		if runs {
			running++
		}
		remaining++
		for _, r := range removed {
			if r.Replica != "" && p.Labels[ray.ReplicaLabel] == r.Replica {
				return stalef("pod %s of replica %s would remain", p.Name, r.Replica)
			}
		}
	}
	if removedRunning > 0 && running < s.Min {
		return stalef("%d running pods would remain, less than the minimum %d", running, s.Min)
	}
	if to := s.From - countReplicas(removed); len(removed) > 0 && remaining > to*s.Hosts {
		return stalef("%d pods would remain for %d replicas: KubeRay would delete others", remaining, to)
	}
	return nil
}

// countReplicas counts the replicas that pods belong to.
func countReplicas(workers []plan.RemovedWorker) int {
	replicas := map[string]bool{}
	for _, r := range workers {
		replicas[replicaOf(r)] = true
	}
	return len(replicas)
}

// replicaOf identifies the replica of a worker. Unless replicas have several hosts, each pod is its own replica.
func replicaOf(r plan.RemovedWorker) string {
	if r.Replica != "" {
		return "replica " + r.Replica
	}
	return r.Name
}

func (r *resizer) setMaxReplicas(ctx context.Context, s plan.SetMaxReplicas) error {
	w, err := r.ray.readWorkerGroup(ctx, s.Cluster, s.WorkerGroupRef)
	if err != nil {
		return fmt.Errorf("set maxReplicas of %s of %s: %w", s.Name, s.Cluster, err)
	}
	current := math.MaxInt32
	_, isSet := w.fields["maxReplicas"]
	if isSet {
		current = w.integer("maxReplicas")
	}
	if current != s.From {
		return stalef("maxReplicas is %d, not %d", current, s.From)
	}
	annotations, err := MaxReplicasAnnotations(w.cluster.GetAnnotations(), r.now(), s)
	if err != nil {
		return fmt.Errorf("set maxReplicas of %s of %s: %w", s.Name, s.Cluster, err)
	}
	p := w.guardedPatch()
	if isSet {
		p.test(w.path+"/maxReplicas", s.From)
	}
	if s.To != s.From {
		paused, err := r.conflicts.check(ctx, fieldWrite{gang: s.Gang, group: w, field: "maxReplicas", current: s.From}, annotations)
		if paused || err != nil {
			return err
		}
		p.set(w.path+"/maxReplicas", s.To)
	}
	w.setScaleGate(&p, s.ScaleGate)
	p.annotate(w.cluster.GetAnnotations(), annotations)
	// Before KubeRay 1.8, the CRD has no scale gates. The API server then drops the field, and should not warn about it every time.
	if err := r.ray.patchAndAssume(ctx, w.cluster, p, client.FieldValidation(metav1.FieldValidationIgnore)); err != nil {
		return fmt.Errorf("set maxReplicas of %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To == s.From {
		r.log.V(1).Info("Changed scale gate of worker group",
			"cluster", s.Cluster.String(), "group", s.Name, "gate", s.ScaleGate, "reason", s.Reason)
		return nil
	}
	r.log.Info("Changed maxReplicas of worker group",
		"cluster", s.Cluster.String(), "group", s.Name, "from", s.From, "to", s.To, "reason", s.Reason)
	r.event(s.Cluster, "Normal", "MaxReplicasChanged",
		message.Format("Changed maxReplicas of worker group %s from %d to %d: %s", s.Name, s.From, s.To, s.Reason))
	return nil
}
