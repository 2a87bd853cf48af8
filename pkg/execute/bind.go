package execute

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/metrics"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// maxParallelWrites keeps an API server busy and stays within its default priority and fairness level.
const maxParallelWrites = 24

// gangBind binds pods of one gang.
type gangBind struct {
	plan.Bind

	before  *snapshot.Gang      // as it was when the bind was planned; nil if it no longer exists
	evicts  bool                // the plan evicts others for the gang
	minimum string              // value of MinimumWhenBoundAnnotation
	rounds  [][]plan.Assignment // yet to be bound; a round begins when the one before has succeeded

	volumes     *fit.PodVolumes       // that its claims get before it is bound; nil: none
	volumeError error                 // why they could not be chosen
	gpus        map[string]string     // shared ones by group; see holdGPUs
	lacks       snapshot.StartFailure // the volume or shared GPU that it waited for in vain; zero: none

	mu     sync.Mutex
	bound  []plan.Assignment
	failed []plan.Assignment
	errs   []error // one for each in failed, or one if no bind was tried
}

// bindFailures counts the failed binds of a gang in a row.
type bindFailures struct {
	count    int
	rejected map[string]bool // pods whose bind was rejected, by UID
}

// startBinds binds gangs in the background, so that the next cycle does not wait for the API server. The cache assumes
// all pods of a gang to be bound from now on. A gang with a stale assignment is skipped, and one that is being bound
// already waits for a later plan. It returns the gangs that do not run yet, as their status in the plan says: they wait
// for volumes first.
func (e *Executor) startBinds(ctx context.Context, binds []plan.Bind, p *plan.Plan) (waiting map[string]bool) {
	waiting = map[string]bool{}
	for _, b := range binds {
		if e.isBinding(b.Gang.UID) || !e.assumeBound(b) {
			continue
		}
		g := e.newGangBind(b)
		g.evicts = p.EvictsFor(b.Gang)
		g.volumes, g.volumeError = guard.Get("reserve volumes for "+b.Gang.String(), func() (*fit.PodVolumes, error) {
			return e.reserveVolumes(ctx, b)
		})
		waiting[b.Gang.UID] = g.volumes != nil || g.volumeError != nil
		e.startUnlessRunning(bindKey(b.Gang.UID), func() { e.bindGang(ctx, g) })
	}
	return waiting
}

func bindKey(gangUID string) string { return "bind " + gangUID }

// isBinding reports whether pods of a gang are being bound, or their bind backs off after a panic.
func (e *Executor) isBinding(gangUID string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.isBusy(bindKey(gangUID))
}

// bindGang binds the pods of a gang, and reports it or handles its failure. Pods that were rejected before are bound
// first, so that another rejection leaves nothing to roll back.
func (e *Executor) bindGang(ctx context.Context, g *gangBind) {
	step := "bind " + g.Gang.String()
	if err := guard.Run(step, func() error { return e.prepareBind(ctx, g) }); err != nil {
		g.errs = []error{err}
	}
	callCtx, cancel := context.WithTimeout(ctx, executeTimeout)
	defer cancel()
	for len(g.rounds) > 0 && len(g.errs) == 0 {
		var group errgroup.Group
		group.SetLimit(maxParallelWrites)
		for _, a := range g.rounds[0] {
			group.Go(func() error {
				e.bindSlots <- struct{}{}
				defer func() { <-e.bindSlots }()
				g.add(a, guard.Run(step, func() error { return e.bindPod(callCtx, a, g) }))
				return nil
			})
		}
		_ = group.Wait() // errors are collected in g
		g.rounds = g.rounds[1:]
	}
	if len(g.errs) > 0 {
		e.handleBindFailure(ctx, g)
		return
	}
	id := g.Gang.GangID()
	e.forgetBindFailures(id)
	if !g.evicts {
		e.Cache.ForgetPreemption(id)
	}
	if g.before != nil && !hasMinimum(g.before) {
		metrics.RecordScheduledGang(g.Queue, e.Now().Sub(g.before.WaitingSince()))
	}
	e.reportBound(g.Bind)
}

// prepareBind gives a gang the volumes and shared GPUs that it needs. No pod of it is bound before, so that it starts
// as a whole or not at all.
func (e *Executor) prepareBind(ctx context.Context, g *gangBind) error {
	if err := e.bindVolumes(ctx, g); err != nil {
		return err
	}
	holderCtx, cancel := context.WithTimeout(ctx, holderTimeout)
	defer cancel()
	var err error
	if g.gpus, err = e.holdGPUs(holderCtx, g.Assignments); err != nil {
		g.lacks = snapshot.StartFailure{Action: snapshot.ShareGPU, Message: err.Error()}
		return err
	}
	if len(g.gpus) == 0 && g.volumes == nil {
		return nil
	}
	return e.checkNodes(g.Assignments) // it had to wait
}

// assumeBound assumes all pods of a gang to be bound, or none if one of the assignments is stale.
func (e *Executor) assumeBound(b plan.Bind) bool {
	for _, a := range b.Assignments {
		if obstacle := e.Cache.BindObstacle(types.UID(a.UID), a.Node); obstacle != "" {
			e.Log.V(1).Info("Skipped stale bind", "gang", b.Gang.String(), "pod", a.Pod, "reason", obstacle)
			return false
		}
	}
	for _, a := range b.Assignments {
		e.Cache.AssumeAllocated(types.UID(a.UID), a.Claims)
		e.Cache.AssumeBound(types.UID(a.UID), a.Node, a.GPUGroups...)
	}
	return true
}

func (e *Executor) newGangBind(b plan.Bind) *gangBind {
	id := b.Gang.GangID()
	before := e.Cache.Gang(id)
	g := &gangBind{Bind: b, before: before, minimum: ray.FormatMinimum(before)}
	e.mu.Lock()
	defer e.mu.Unlock()
	var first, second []plan.Assignment
	for _, a := range b.Assignments {
		if f := e.bindFailures[id]; f != nil && f.rejected[a.UID] {
			first = append(first, a)
		} else {
			second = append(second, a)
		}
	}
	for _, round := range [][]plan.Assignment{first, second} {
		if len(round) > 0 {
			g.rounds = append(g.rounds, round)
		}
	}
	return g
}

func (g *gangBind) add(a plan.Assignment, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		g.failed, g.errs = append(g.failed, a), append(g.errs, err)
		return
	}
	g.bound = append(g.bound, a)
}

// bindPod gives a pod its devices and binds it. The API server rejects the UID of a deleted pod, and a pod that is
// bound. The minimum of the gang is written with the bind, for a manager that finds the gang partially bound, and so
// are shared GPUs, which the kubelet copies into the environment of the container.
func (e *Executor) bindPod(ctx context.Context, a plan.Assignment, g *gangBind) error {
	annotations, labels := map[string]string{}, map[string]string{}
	if rights := state.RightsOf(g.before); rights != "" {
		annotations[v1alpha1.RightsWhenBoundAnnotation] = rights
	}
	if g.minimum != "" {
		annotations[v1alpha1.MinimumWhenBoundAnnotation] = g.minimum
	}
	if len(a.GPUGroups) > 0 {
		annotations[v1alpha1.GPUGroupsAnnotation] = strings.Join(a.GPUGroups, ",")
		annotations[v1alpha1.VisibleGPUsAnnotation] = visibleGPUs(a.GPUGroups, g.gpus)
		annotations[v1alpha1.GPUPortionAnnotation] = e.Cache.GPUPortion(types.UID(a.UID), a.Node)
		labels[v1alpha1.GPUGroupLabel] = a.GPUGroups[0]
	}
	if err := e.allocateClaims(ctx, a); err != nil {
		return err
	}
	err := e.Kube.CoreV1().Pods(a.Namespace).Bind(ctx, &corev1.Binding{
		ObjectMeta: metav1.ObjectMeta{
			Namespace:   a.Namespace,
			Name:        a.Pod,
			UID:         types.UID(a.UID),
			Annotations: annotations,
			Labels:      labels,
		},
		Target: corev1.ObjectReference{Kind: "Node", Name: a.Node},
	}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("bind %s/%s to %s: %w", a.Namespace, a.Pod, a.Node, err)
	}
	return nil
}

func (e *Executor) reportBound(b plan.Bind) {
	const maxPods = 8 // keeps the event short
	var pods []string
	for k, a := range b.Assignments {
		if k == maxPods {
			pods = append(pods, fmt.Sprintf("and %d more", len(b.Assignments)-maxPods))
			break
		}
		pods = append(pods, a.Pod+" to "+a.Node)
	}
	e.Log.Info("Bound pods", "gang", b.Gang.String(), "queue", b.Queue, "pods", len(b.Assignments))
	message := fmt.Sprintf("Bound %s: %s", countPods(len(b.Assignments)), strings.Join(pods, ", "))
	if b.Gang.Kind == "Pod" { // as kube-scheduler words it
		message = fmt.Sprintf("Successfully assigned %s/%s", b.Gang.Namespace, strings.Join(pods, ", "))
	}
	e.event(b.Gang, "Normal", "Scheduled", message)
}

// handleBindFailure deals with a gang that was bound partially. After a transient error, the next plan binds the
// rest. After a rejection, the gang is rolled back.
func (e *Executor) handleBindFailure(ctx context.Context, g *gangBind) {
	if ctx.Err() == nil {
		e.Log.Error(errors.Join(g.errs...), "Failed to bind pods", "gang", g.Gang.String(), "queue", g.Queue)
	}
	for _, round := range g.rounds {
		for _, a := range round {
			e.Cache.ForgetAssumedBind(types.UID(a.UID))
		}
	}
	for k, a := range g.failed {
		if isRejected(g.errs[k]) {
			e.Cache.RecordRefusedBind(a.Node, e.Now())
		}
		if isDefinite(g.errs[k]) {
			e.forgetBind(ctx, a)
			continue
		}
		e.startUnlessRunning("confirm bind "+a.UID, func() { e.confirmBind(ctx, a) })
	}
	lasting := slices.ContainsFunc(g.errs, wouldFailAgain) || g.lacks.Action != ""
	if wait := backoffAfter(e.recordBindFailure(g).count, lasting); wait > 0 {
		e.Cache.BackOffStart(g.Gang.GangID(), e.Now().Add(wait), g.failure())
	}
	if slices.ContainsFunc(g.errs, isRejected) {
		e.rollBack(ctx, g)
	}
}

// failure says why a gang was not bound.
func (g *gangBind) failure() snapshot.StartFailure {
	switch {
	case g.lacks.Action != "":
		return g.lacks
	case g.volumeError != nil:
		return snapshot.StartFailure{Action: snapshot.BindVolume, Message: g.volumeError.Error()}
	}
	k := max(0, slices.IndexFunc(g.errs, isRejected))
	failure := snapshot.StartFailure{Action: snapshot.BindPod, Message: messageOf(g.errs[k])}
	if k < len(g.failed) {
		failure.Node = g.failed[k].Node
	}
	return failure
}

// forgetBind gives back what a pod got that was not bound.
func (e *Executor) forgetBind(ctx context.Context, a plan.Assignment) {
	if len(a.Claims) == 0 {
		e.Cache.ForgetAssumedBind(types.UID(a.UID))
		return
	}
	e.startUnlessRunning("release claims of "+a.UID, func() {
		e.retry(ctx, func() error {
			return e.releaseClaims(ctx, a)
		}, "Failed to release resource claims; will retry", "pod", a.Namespace+"/"+a.Pod)
		e.Cache.ForgetAssumedBind(types.UID(a.UID)) // not before, because the next bind allocates them again
	})
}

// confirmBind finds out whether a bind without an answer was made. Until then the pod is assumed to be
// bound, so that its resources are not given to another one.
func (e *Executor) confirmBind(ctx context.Context, a plan.Assignment) {
	e.retry(ctx, func() error {
		pod, err := e.Kube.CoreV1().Pods(a.Namespace).Get(ctx, a.Pod, metav1.GetOptions{})
		if apierrors.IsNotFound(err) || err == nil && (string(pod.UID) != a.UID || pod.Spec.NodeName == "") {
			e.forgetBind(ctx, a)
			return nil
		}
		return err
	}, "Failed to get pod after an unconfirmed bind; will retry", "pod", a.Namespace+"/"+a.Pod)
}

// isDefinite reports whether the API server answered that a write was not made. After a lost connection, a
// timeout or an internal error it may have been made.
func isDefinite(err error) bool {
	switch apierrors.ReasonForError(err) {
	case metav1.StatusReasonNotFound, metav1.StatusReasonConflict,
		metav1.StatusReasonForbidden, metav1.StatusReasonInvalid,
		metav1.StatusReasonBadRequest, metav1.StatusReasonUnauthorized, metav1.StatusReasonTooManyRequests:
		return true
	default:
		return false
	}
}

// isRejected reports whether the API server rejected the content of a request, as an admission policy does.
// The same request fails again.
func isRejected(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
}

// rollBack evicts the pods that were bound of a gang whose bind was rejected. A gang that was running keeps its pods.
// One that has never had its minimum loses all of them after its grace period.
func (e *Executor) rollBack(ctx context.Context, g *gangBind) {
	id := g.Gang.GangID()
	running, expired := e.runningPods(g.before)
	evict := g.bound
	switch {
	case expired:
		evict = append(evict, running...)
	case len(running) > 0:
		return
	}
	for _, a := range evict {
		p := plan.PodRef{Namespace: a.Namespace, Name: a.Pod, UID: a.UID}
		e.startUnlessRunning("roll back "+p.UID, func() { e.evictUnlessComplete(ctx, id, p, g.failed) })
	}
}

// recordBindFailure adds a failure to those of the gang. Deleted gangs are forgotten.
func (e *Executor) recordBindFailure(g *gangBind) *bindFailures {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.bindFailures, func(id snapshot.GangID, _ *bindFailures) bool { return e.Cache.Gang(id) == nil })
	if e.bindFailures == nil {
		e.bindFailures = map[snapshot.GangID]*bindFailures{}
	}
	id := g.Gang.GangID()
	f := e.bindFailures[id]
	if f == nil {
		f = &bindFailures{rejected: map[string]bool{}}
		e.bindFailures[id] = f
	}
	for k, a := range g.failed {
		if isRejected(g.errs[k]) {
			f.rejected[a.UID] = true
		}
	}
	f.count++
	return f
}

func (e *Executor) forgetBindFailures(gang snapshot.GangID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.bindFailures, gang)
}

// runningPods returns the bound pods of a gang, and whether it has been bound in part for longer than its grace period.
func (e *Executor) runningPods(g *snapshot.Gang) (pods []plan.Assignment, expired bool) {
	if g == nil {
		return nil, false
	}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			pods = append(pods, plan.Assignment{Namespace: p.Namespace, Pod: p.Name, UID: p.UID, Node: p.Node})
		}
	}
	return pods, !g.BelowMinimumSince.IsZero() && !g.WasComplete &&
		g.BelowMinimumGrace >= 0 && e.Now().Sub(g.BelowMinimumSince) >= g.BelowMinimumGrace
}

// evictUnlessComplete evicts a pod, and retries until that succeeds or its gang has reached its minimum: a
// PodDisruptionBudget may block the eviction for that long.
func (e *Executor) evictUnlessComplete(
	ctx context.Context, gang snapshot.GangID, p plan.PodRef, failed []plan.Assignment,
) {
	e.retry(ctx, func() error {
		if g := e.Cache.Gang(gang); g != nil && hasMinimum(e.withoutFailedBinds(g, failed)) {
			return nil
		}
		return e.evict(ctx, p, false)
	}, "Failed to roll back bind; will retry", "pod", p.Namespace+"/"+p.Name)
}

// withoutFailedBinds returns a gang without the pods that a snapshot assumes to be bound although that has failed.
func (e *Executor) withoutFailedBinds(g *snapshot.Gang, failed []plan.Assignment) *snapshot.Gang {
	out := *g
	out.Members = slices.DeleteFunc(slices.Clone(g.Members), func(p *snapshot.Pod) bool {
		return slices.ContainsFunc(failed, func(a plan.Assignment) bool {
			return a.UID == p.UID && e.Cache.BindObstacle(types.UID(a.UID), a.Node) == "" // it is pending again
		})
	})
	return &out
}

// hasMinimum reports whether every group of a gang has its minimum of bound pods.
func hasMinimum(g *snapshot.Gang) bool {
	bound := map[string]int{}
	for _, p := range g.Members {
		if p.Node != "" && !p.Terminating {
			bound[p.Group]++
		}
	}
	return !slices.ContainsFunc(g.Groups, func(grp snapshot.Subgroup) bool { return bound[grp.Name] < grp.Min })
}
