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

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// workerGroupRetryInterval is the time after an error until the worker group may be changed again.
const workerGroupRetryInterval = time.Second

// startResize changes the replicas of a worker group in the background. Removed workers are drained first, which may
// take until the step's deadline.
func (e *Executor) startResize(ctx context.Context, s plan.ResizeWorkerGroup) {
	e.startWorkerGroupChange(ctx, s.Cluster, s.Name, func() error { return e.resize(ctx, s) })
}

// startSetMaxReplicas changes maxReplicas of a worker group whose replicas Ray's autoscaler writes.
func (e *Executor) startSetMaxReplicas(ctx context.Context, s plan.SetMaxReplicas) {
	e.startWorkerGroupChange(ctx, s.Cluster, s.Name, func() error { return e.setMaxReplicas(ctx, s) })
}

// startWorkerGroupChange runs one change of a worker group at a time. A stale change is skipped: the next plan
// is based on the current state.
func (e *Executor) startWorkerGroupChange(
	ctx context.Context, cluster snapshot.ObjectRef, group string, change func() error,
) {
	e.startUnlessRunning("worker group "+cluster.UID+"/"+group, func() {
		switch err := change(); {
		case err == nil || ctx.Err() != nil:
		case isStale(err):
			e.Log.V(1).Info("Skipped stale change of a worker group",
				"cluster", cluster.String(), "group", group, "err", err)
		default:
			e.Log.Error(err, "Failed to change worker group", "cluster", cluster.String(), "group", group)
			clock.Sleep(ctx, workerGroupRetryInterval)
		}
	})
}

func (e *Executor) resize(ctx context.Context, s plan.ResizeWorkerGroup) error {
	if e.awaitsRayHead(s) {
		return stalef("the Ray head has not answered since the start")
	}
	if _, err := e.readForResize(ctx, s, s.RemovedWorkers); err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	for _, o := range s.Beneficiaries {
		e.Cache.RecordPreemption(o.GangID(), e.Now())
	}
	staying := e.assumeEvictionRequested(s)
	defer func() { e.Cache.AssumeEvictionWithdrawn(staying) }()
	for _, r := range s.RemovedWorkers {
		if !r.Bound && e.Cache.IsBound(types.UID(r.UID)) {
			return stalef("pod %s is being bound", r.Name)
		}
	}
	removed, err := e.drainWorkers(ctx, drain{s.Cluster, s.RemovedWorkers, s.Deadline, s.Reason})
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To < s.From {
		s.To = s.From - countReplicas(removed)
		if s.To == s.From && len(s.CompletedDeletions) == 0 {
			e.Log.V(1).Info("Canceled resize: the workers are busy again",
				"cluster", s.Cluster.String(), "group", s.Name)
			return nil
		}
	}
	w, err := e.readForResize(ctx, s, removed)
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	annotations, err := ResizeAnnotations(w.cluster.GetAnnotations(), e.Now(), s, removed)
	if err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To != s.From {
		paused, err := e.checkFieldConflict(ctx, w, s.Gang, s.WorkerGroupRef, "replicas", s.From, annotations)
		if paused || err != nil {
			return err
		}
	}
	p := w.guardedPatch(s.WorkerGroupRef)
	p.test(w.path+"/replicas", s.From)
	if s.To != s.From {
		p.set(w.path+"/replicas", s.To)
	}
	w.setWorkersToDelete(&p, s.NewWorkersToDelete(removed))
	p.annotate(w.cluster.GetAnnotations(), annotations)
	if err := e.patchWorkerGroup(ctx, w, p); err != nil {
		return fmt.Errorf("resize %s of %s: %w", s.Name, s.Cluster, err)
	}
	staying = slices.DeleteFunc(staying, func(uid types.UID) bool {
		return slices.ContainsFunc(removed, func(r plan.RemovedWorker) bool { return r.UID == string(uid) })
	})
	e.reportResize(s, removed)
	return nil
}

// assumeEvictionRequested makes the next plans count on the resources of workers that are being drained for
// other gangs, and not bind pending workers that are being removed. It returns these workers.
func (e *Executor) assumeEvictionRequested(s plan.ResizeWorkerGroup) (pods []types.UID) {
	for _, r := range s.RemovedWorkers {
		if !r.Bound || len(s.Beneficiaries) > 0 {
			pods = append(pods, types.UID(r.UID))
		}
	}
	e.Cache.AssumeEvictionRequested(pods)
	return pods
}

func (e *Executor) reportResize(s plan.ResizeWorkerGroup, removed []plan.RemovedWorker) {
	if s.From == s.To {
		return
	}
	message := fmt.Sprintf("Resized worker group %s from %d to %d: %s", s.Name, s.From, s.To, s.Reason)
	var names []string
	for _, r := range removed {
		names = append(names, r.Name)
	}
	if len(names) > 0 {
		message += "; removed: " + strings.Join(names, ", ")
	}
	e.Log.Info("Resized worker group", "cluster", s.Cluster.String(), "group", s.Name,
		"from", s.From, "to", s.To, "removed", names, "reason", s.Reason)
	e.event(s.Cluster, "Normal", "WorkerGroupResized", message)
}

// readForResize reads the group and its pods, and checks everything that the step assumes.
func (e *Executor) readForResize(
	ctx context.Context, s plan.ResizeWorkerGroup, removed []plan.RemovedWorker,
) (*workerGroup, error) {
	w, err := e.readWorkerGroup(ctx, s.Cluster, s.WorkerGroupRef)
	if err != nil {
		return nil, err
	}
	if n := w.integer("replicas"); n != s.From {
		return nil, stalef("replicas is %d, not %d", n, s.From)
	}
	if list := w.workersToDelete(); !slices.Equal(list, s.WorkersToDelete) {
		return nil, stalef("workersToDelete is %v, not %v", list, s.WorkersToDelete)
	}
	if len(removed) == 0 && len(s.CompletedDeletions) == 0 {
		return w, nil
	}
	pods, err := e.listClusterPods(ctx, s.Cluster)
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

// checkRemovedWorkers returns why pods must not be added to workersToDelete. KubeRay deletes every pod named
// there, and then corrects the number of replicas with pods of its own choice.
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

// replicaOf identifies the replica of a worker; without multi-host replicas, each pod is one.
func replicaOf(r plan.RemovedWorker) string {
	if r.Replica != "" {
		return "replica " + r.Replica
	}
	return r.Name
}

func (e *Executor) setMaxReplicas(ctx context.Context, s plan.SetMaxReplicas) error {
	w, err := e.readWorkerGroup(ctx, s.Cluster, s.WorkerGroupRef)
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
	annotations, err := MaxReplicasAnnotations(w.cluster.GetAnnotations(), e.Now(), s)
	if err != nil {
		return fmt.Errorf("set maxReplicas of %s of %s: %w", s.Name, s.Cluster, err)
	}
	p := w.guardedPatch(s.WorkerGroupRef)
	if isSet {
		p.test(w.path+"/maxReplicas", s.From)
	}
	if s.To != s.From {
		paused, err := e.checkFieldConflict(ctx, w, s.Gang, s.WorkerGroupRef, "maxReplicas", s.From, annotations)
		if paused || err != nil {
			return err
		}
		p.set(w.path+"/maxReplicas", s.To)
	}
	w.setScaleGate(&p, s.ScaleGate)
	p.annotate(w.cluster.GetAnnotations(), annotations)
	// CRDs before KubeRay 1.8 have no scale gates: the API server drops them, and must not warn about each.
	if err := e.patchWorkerGroup(ctx, w, p, client.FieldValidation(metav1.FieldValidationIgnore)); err != nil {
		return fmt.Errorf("set maxReplicas of %s of %s: %w", s.Name, s.Cluster, err)
	}
	if s.To == s.From {
		e.Log.V(1).Info("Changed scale gate of worker group",
			"cluster", s.Cluster.String(), "group", s.Name, "gate", s.ScaleGate, "reason", s.Reason)
		return nil
	}
	e.Log.Info("Changed maxReplicas of worker group",
		"cluster", s.Cluster.String(), "group", s.Name, "from", s.From, "to", s.To, "reason", s.Reason)
	e.event(s.Cluster, "Normal", "MaxReplicasChanged",
		fmt.Sprintf("Changed maxReplicas of worker group %s from %d to %d: %s", s.Name, s.From, s.To, s.Reason))
	return nil
}

// ResizeAnnotations returns the annotations that record a resize on the RayCluster.
func ResizeAnnotations(
	annotations map[string]string, now time.Time, s plan.ResizeWorkerGroup, removed []plan.RemovedWorker,
) (map[string]string, error) {
	list := s.NewWorkersToDelete(removed)
	return updateRecord(annotations, now, v1alpha1.DesiredReplicasAnnotation, s.Name, s.To, s.DesiredReplicas, func(
		g *ray.GroupRecord, now time.Time,
	) {
		if s.From != s.To || len(s.CompletedDeletions) == 0 { // otherwise only workersToDelete is written
			g.Replicas = &s.To
		}
		for _, r := range removed {
			g.Deleted = append(g.Deleted, r.Name)
		}
		g.Deleted = slices.DeleteFunc(g.Deleted, func(name string) bool { return !slices.Contains(list, name) })
		if s.To > s.From || s.RemovesRunning(removed) {
			g.RecordScaling(s.From, s.To, now)
		}
	})
}

// MaxReplicasAnnotations returns the annotations that record a change of maxReplicas on the RayCluster.
func MaxReplicasAnnotations(
	annotations map[string]string, now time.Time, s plan.SetMaxReplicas,
) (map[string]string, error) {
	return updateRecord(annotations, now, v1alpha1.DesiredMaxReplicasAnnotation, s.Name, s.To, s.UserMaxReplicas, func(
		g *ray.GroupRecord, now time.Time,
	) {
		g.MaxReplicas, g.ScaleGate = &s.To, s.ScaleGate
		g.RecordScaling(s.From, s.To, now)
	})
}

// updateRecord changes the record of what capmgr wrote into one group. The user's own value is kept in
// userValueAnnotation while the field has another one.
func updateRecord(
	annotations map[string]string, now time.Time, userValueAnnotation, group string,
	to, userValue int, change func(*ray.GroupRecord, time.Time),
) (map[string]string, error) {
	record, err := ray.ReadRecord(annotations)
	if err != nil {
		return nil, err
	}
	userValues, err := ray.ParseCounts(annotations[userValueAnnotation])
	if err != nil {
		return nil, err
	}
	delete(userValues, group)
	if to != userValue {
		userValues[group] = userValue
	}
	g := record[group]
	change(&g, now.UTC().Truncate(time.Second))
	record[group] = g
	return map[string]string{
		userValueAnnotation:        ray.FormatCounts(userValues),
		v1alpha1.WorkersAnnotation: record.String(),
	}, nil
}
