// Package execute carries out plans. It is the only package that changes the cluster and the cloud.
// Each step is checked against the current state first.
//
// Binds, evictions, launches and terminations run in the background and are never started twice. Each is recorded
// in the API server first, or its effect is part of the next snapshot, so that a new leader
// finishes what this process leaves behind.
package execute

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// Executor carries out plans. Its exported methods must be called from one goroutine, except for WatchInterruptions.
type Executor struct {
	Kube           kubernetes.Interface // for pods, nodes and ConfigMaps
	Client         client.Client        // for custom resources; must not read from a cache
	Cache          *state.Cache
	Observe        func(context.Context) error // reads the node groups from the cloud into the cache
	Providers      map[v1alpha1.Provider]cloud.Provider
	Volumes        *fit.VolumeBinder // nil: pods are bound before their claims
	Heads          RayHeads          // nil: Ray workers are deleted without being drained
	GPUHolders     sharing.HolderConfig
	StateConfigMap types.NamespacedName // where state.SavedState is persisted
	Events         record.EventRecorder
	Log            logr.Logger
	Now            func() time.Time

	// EvictOnRebalanceRecommendation treats a rebalance recommendation like the notice of an interruption.
	EvictOnRebalanceRecommendation bool

	started   time.Time         // when the first plan was executed
	heldNodes map[string]string // of the last plan, see plan.Plan; nil: there was none

	mu         sync.Mutex
	running    map[string]bool // background work by key, such as "terminate i-0abc"
	stopLaunch sync.Map        // by CapacityRequest: the context.CancelCauseFunc of its running launch
	background sync.WaitGroup
	panicked   failures // background work that backs off after a panic, by the same keys as running

	bindFailures map[snapshot.GangID]*bindFailures // guarded by mu
	failedSteps  failures                          // of those that Execute waits for

	delayedConditions atomic.Pointer[[]podScheduled] // of the last plan
	bindSlots         chan struct{}                  // limits the number of pods that are bound at once

	unconfirmed    []client.ObjectKey // CapacityRequests that may have been created
	saved          savedState
	statuses       statusWriter
	readers        readers
	queueReported  map[string]time.Time // by queue: when its status was last written
	queuesOutdated bool                 // a status has changed again too soon after that

	// by node group: since when its desired size differs from the number of its instances
	mismatchSince map[string]time.Time
}

// executeTimeout limits the calls that Execute waits for, so that an API server that does not answer cannot block the
// next plan.
const executeTimeout = 30 * time.Second

// planned is what Execute collects from a plan before it acts on all of it at once.
type planned struct {
	binds        []plan.Bind
	evictions    []plan.Evict
	terminations map[string][]plan.TerminateNode // by node group

	unfinished map[types.UID]bool // gangs whose previous CapacityRequest is still open

	// the plan did not count some purchases: until the next one does, nothing more is bought
	uncounted bool
}

// Execute carries out the steps of a plan in order. Stale steps are skipped; the error joins those that
// failed. Background work ends with ctx, which must be done when leadership is lost.
func (e *Executor) Execute(ctx context.Context, p *plan.Plan) error {
	callCtx, cancel := context.WithTimeout(ctx, executeTimeout)
	defer cancel()
	if e.started.IsZero() {
		e.started, e.bindSlots = e.Now(), make(chan struct{}, maxParallelWrites)
	}
	e.Cache.RecordReservations(p.ReservedFor())
	e.Cache.RecordReadmitted(p.Readmitted)
	e.Cache.RecordRemedies(p.Remedies)
	e.heldNodes = map[string]string{}
	maps.Copy(e.heldNodes, p.HeldNodes)
	all := &planned{
		terminations: map[string][]plan.TerminateNode{},
		unfinished:   map[types.UID]bool{},
		uncounted:    len(e.unconfirmed) > 0 || e.hasOrphanLaunch(),
	}
	errs := []error{e.confirmRequests(callCtx)}
	for _, step := range p.Steps {
		if callCtx.Err() != nil {
			return errors.Join(append(errs, fmt.Errorf("execute plan: %w", callCtx.Err()))...)
		}
		errs = append(errs, e.executeStep(ctx, callCtx, step, all))
	}
	e.startEvictions(ctx, all.evictions)
	waiting := e.startBinds(ctx, all.binds, p)
	for _, group := range slices.Sorted(maps.Keys(all.terminations)) {
		e.startTerminations(ctx, group, all.terminations[group])
	}
	statuses := e.readers.statuses(p.Statuses)
	e.statuses.submit(ctx, e, slices.Concat(statuses, plan.ForControllers(statuses)), waiting)
	e.updatePodConditions(ctx, statuses, p.Nominations)
	e.reportQueues(ctx, p.Queues)
	e.reportBuffers(ctx, p.Buffers)
	return errors.Join(errs...)
}

// executeStep carries out one step, or adds it to those that are carried out together. callCtx limits the calls that it
// waits for.
func (e *Executor) executeStep(ctx, callCtx context.Context, step plan.Step, all *planned) error {
	switch s := step.(type) {
	case plan.CreateCapacityRequest:
		if all.uncounted || all.unfinished[types.UID(s.Gang.UID)] {
			return nil
		}
		_, err := e.attempt("purchase for "+s.Gang.UID, func() error { return e.createRequest(callCtx, s) })
		all.uncounted = len(e.unconfirmed) > 0
		if r := e.Cache.Request(s.Gang.Namespace, s.Request); r != nil {
			e.startLaunch(ctx, r)
		}
		return err
	case plan.UpdateCapacityRequest:
		s.Message = e.readers.of(s.Namespace).Hide(s.Message)
		return e.executeUpdate(ctx, callCtx, s, all)
	case plan.Suspend:
		_, err := e.attempt("suspend "+s.Object.UID, func() error { return e.suspend(callCtx, s) })
		return err
	case plan.Resume:
		wait, err := e.attempt("resume "+s.Object.UID, func() error { return e.resume(callCtx, s) })
		if wait > 0 { // others get its capacity meanwhile
			e.Cache.BackOffStart(s.Gang.GangID(), e.Now().Add(wait), snapshot.StartFailure{
				Action:  snapshot.ResumeOwner,
				Message: messageOf(err),
			})
		}
		return err
	case plan.ResizeWorkerGroup:
		e.startResize(ctx, s)
	case plan.SetMaxReplicas:
		e.startSetMaxReplicas(ctx, s)
	case plan.Evict:
		if len(s.Drained) > 0 { // which takes time that the other evictions do not have to wait
			e.startEvictions(ctx, []plan.Evict{s})
			return nil
		}
		all.evictions = append(all.evictions, s)
	case plan.Bind:
		all.binds = append(all.binds, s)
	case plan.TerminateNode:
		all.terminations[s.Group] = append(all.terminations[s.Group], s)
	default:
		return fmt.Errorf("execute plan: unknown step %s", step.Kind())
	}
	return nil
}

// executeUpdate sets a condition of a CapacityRequest that does not have it yet.
func (e *Executor) executeUpdate(ctx, callCtx context.Context, s plan.UpdateCapacityRequest, all *planned) error {
	r := e.Cache.Request(s.Namespace, s.Request)
	switch {
	case r == nil || isTrue(r, string(s.State)):
		return nil
	case e.isBinding(string(r.Spec.Gang.UID)):
		all.unfinished[r.Spec.Gang.UID] = true // the bind may fail, and the gang needs its nodes then
		return nil
	case s.State != plan.RequestReady && e.needsWithdrawal(r):
		e.startWithdrawal(ctx, r, s)
		all.unfinished[r.Spec.Gang.UID] = true
		return nil
	}
	done := false
	_, err := e.attempt("update "+s.Namespace+"/"+s.Request, func() (err error) {
		done, err = e.updateRequest(callCtx, r, s)
		return err
	})
	all.unfinished[r.Spec.Gang.UID] = !done
	return err
}

// Reconcile continues work that a previous leader or a failed attempt left open: launches (with the same
// client tokens), terminations, annotations, and the deletion of old CapacityRequests.
func (e *Executor) Reconcile(ctx context.Context) {
	e.deleteExpiredRequests(ctx)
	e.saveObservations(ctx)
	e.clearFieldConflicts(ctx)
	e.protectNodes(ctx)
	e.clearSuspensionAnnotations(ctx)
	e.recreateDeletedClusters(ctx)
	e.deleteUnusedHolders(ctx)
	e.matchDesiredSizes(ctx)
	for _, r := range e.Cache.OpenRequests() {
		if isTrue(r, v1alpha1.ConditionFailed) {
			e.startUnlessRunning(launchKey(r), func() { e.releaseRequest(ctx, r, r.Status.Nodes) })
			continue
		}
		e.startLaunch(ctx, r)
	}
}

// startUnlessRunning runs work in the background, unless work with the same key is running or backs off after a panic.
func (e *Executor) startUnlessRunning(key string, work func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.running == nil {
		e.running, e.panicked = map[string]bool{}, failures{}
	}
	if e.isBusy(key) {
		return
	}
	e.running[key] = true
	e.background.Go(func() {
		err := guard.Run(key, func() error {
			work()
			return nil
		})
		var now time.Time
		if err != nil {
			now = e.Now()
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.running, key)
		e.panicked.record(key, err, now)
	})
}

// isBusy reports whether startUnlessRunning would skip work with this key. The caller holds mu.
func (e *Executor) isBusy(key string) bool {
	_, panicked := e.panicked[key]
	return e.running[key] || panicked && e.panicked.backsOff(key, e.Now())
}

// Wait returns when no background work is running.
func (e *Executor) Wait() { e.background.Wait() }

// RetryBackoff returns the pauses between the attempts of a call that has to succeed eventually. They have jitter, so
// that calls which the cloud has throttled together are not repeated together.
func RetryBackoff() wait.Backoff {
	return wait.Backoff{Duration: 500 * time.Millisecond, Factor: 2, Jitter: 0.2, Steps: 1 << 30, Cap: 20 * time.Second}
}

// retry calls f until it succeeds, and logs each error with message. It returns false if ctx is done first.
func (e *Executor) retry(ctx context.Context, f func() error, message string, keysAndValues ...any) bool {
	for pauses := RetryBackoff(); ; {
		err := guard.Run(message, f)
		if err == nil {
			return true
		}
		if ctx.Err() == nil {
			e.Log.Error(err, message, keysAndValues...)
		}
		if !clock.Sleep(ctx, pauses.Step()) {
			return false
		}
	}
}

// event records an event on an object; kind is Normal or Warning.
func (e *Executor) event(o snapshot.ObjectRef, kind, reason, message string) {
	e.Events.Event(&corev1.ObjectReference{
		APIVersion: o.APIVersion,
		Kind:       o.Kind,
		Namespace:  o.Namespace,
		Name:       o.Name,
		UID:        types.UID(o.UID),
	},
		kind, reason, e.readers.event(o, reason, message))
}
