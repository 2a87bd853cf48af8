package execute

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

const (
	// evictionRetryInterval is how long after a failed eviction a plan may try to evict the pod again.
	evictionRetryInterval = time.Second
	// rejectedEvictionBackoff replaces evictionRetryInterval if the eviction was rejected or has panicked.
	rejectedEvictionBackoff = time.Minute
	// suspensionAttempts is how often one stop tries to suspend a workload.
	suspensionAttempts = 6
)

// evictor evicts pods. If an eviction fails, the evictor reverts what it has told the cache, so that a later plan can try again.
type evictor struct {
	*environment
	kube      kubernetes.Interface
	drainer   *workerDrainer
	suspender *suspender
	store     *stateStore
}

// start carries out a stop in the background. Meanwhile, plans assume that the resources of the evicted pods will become free.
func (e *evictor) start(ctx context.Context, running stop) {
	steps := running.Evictions
	if len(steps) == 0 { // Plans repeat such a suspension until it is done.
		e.tasks.start("suspend "+running.Suspension.Object.UID, func() {
			_, retry := e.stop(ctx, running)
			clock.Sleep(ctx, retry)
		})
		return
	}
	preemptions := RecordEvictions(e.cache, e.now(), steps...)
	e.tasks.spawn(func() {
		// The state is saved first, so that a new leader does not evict more pods for the same preemptor, and completes a move.
		if len(preemptions) > 0 || slices.ContainsFunc(steps, func(s plan.Evict) bool { return s.Relocates }) {
			err := guard.Run("save state", func() error { return e.store.save(ctx) })
			if err != nil && ctx.Err() == nil {
				e.log.Error(err, "Failed to persist preemption state")
			}
		}
		failed, retry := e.stop(ctx, running)
		if len(failed) > 0 {
			clock.Sleep(ctx, retry)
			e.cache.AssumeEvictionWithdrawn(failed)
			e.restorePreemptions(steps, failed, preemptions)
		}
	})
}

// RecordEvictions tells the cache that pods are about to be evicted. It returns the previous record of each preemptor,
// which is restored if the evictions fail.
func RecordEvictions(c *state.Cache, now time.Time, steps ...plan.Evict) map[snapshot.GangID]state.Preemption {
	before := map[snapshot.GangID]state.Preemption{}
	for _, s := range steps {
		uids := make([]types.UID, 0, len(s.Pods))
		for _, p := range s.Pods {
			uids = append(uids, types.UID(p.UID))
		}
		if s.Relocates {
			c.RecordRelocation(s.Gang.GangID(), uids, s.Destinations, now)
		} else if s.Whole {
			c.ForgetRelocations(s.Gang.GangID())
		}
		c.AssumeEvictionRequested(uids)
		if s.LowersMinimum && !s.Whole && !s.Relocates { // Workers that move stay in the minimum, so that they return together.
			c.RecordTakenWorkers(s.Gang.GangID())
		}
		if s.Beneficiary.UID == "" {
			if s.Whole {
				c.RecordStop(s.Gang.GangID(), now)
			}
			continue
		}
		last := c.RecordPreemption(s.Beneficiary.GangID(), now)
		if _, known := before[s.Beneficiary.GangID()]; !known {
			before[s.Beneficiary.GangID()] = last
		}
		if s.Whole && !s.HasFinished {
			c.RecordPreempted(s.Gang.GangID(), s.Beneficiary, now)
		}
	}
	return before
}

// restorePreemptions reverts RecordEvictions for each preemptor whose evictions have all failed, so that it may preempt again.
func (e *evictor) restorePreemptions(
	steps []plan.Evict, failed []types.UID, before map[snapshot.GangID]state.Preemption,
) {
	for _, s := range steps {
		if slices.ContainsFunc(s.Pods, func(p plan.PodRef) bool { return !slices.Contains(failed, types.UID(p.UID)) }) {
			delete(before, s.Beneficiary.GangID())
		}
	}
	for gang, preemption := range before {
		e.cache.RestorePreemption(gang, preemption)
	}
}

// stop drains the Ray workers, suspends the owner, and evicts the pods. It evicts them even if the other parts fail, because a workload
// could otherwise keep its GPUs by making them fail. There are two exceptions. A worker that was chosen for being idle stays unless Ray
// confirms that it is, and a RayJob keeps its pods while the API server does not answer. stop returns the same results as evictAll.
func (e *evictor) stop(ctx context.Context, s stop) (failed []types.UID, retry time.Duration) {
	name, done := "stop "+s.gang().String(), func() {}
	var busy []types.UID
	guard.Do(name, func() {
		done = e.store.keepStop(ctx, s)
		drained, _ := e.drainer.drain(ctx, s) // It fails only if ctx is done.
		busy = s.workersOtherThan(drained)
	})
	defer guard.Do(name, done)
	if ctx.Err() != nil {
		return s.pods(), 0
	}
	var err error
	if s.Suspension != nil {
		err = e.suspend(ctx, *s.Suspension)
	}
	isRefused := mayBeOfAdmission(err) && !isFailedTest(err) || errors.Is(err, guard.ErrPanic)
	switch {
	case err != nil && !isRefused && s.Suspension.Object.Kind == "RayJob":
		return s.pods(), evictionRetryInterval
	case len(busy) > 0:
		// The next plan would be the same until the report that called the workers idle has expired.
		failed, retry = e.evictAll(ctx, s.evictionsWithout(busy), s.Began)
		return append(failed, busy...), max(retry, gcs.FreshWithin)
	case len(s.Evictions) > 0:
		return e.evictAll(ctx, s.Evictions, s.Began)
	case err != nil:
		return nil, rejectedEvictionBackoff
	}
	e.shortenGracePeriods(ctx, e.kube, s, s.Suspension.Drained)
	return nil, evictionRetryInterval
}

// suspend suspends a workload. It tries several times, because a RayJob fails if it loses its pods without being suspended.
func (e *evictor) suspend(ctx context.Context, s plan.Suspend) error {
	ctx, cancel := context.WithTimeout(ctx, executeTimeout)
	defer cancel()
	for attempt, pauses := 1, RetryBackoff(); ; attempt++ {
		err := guard.Run("suspend "+s.Object.UID, func() error { return e.suspender.suspend(ctx, s) })
		if err == nil {
			return nil
		}
		if attempt == suspensionAttempts || wouldFailAgain(err) || !clock.Sleep(ctx, pauses.Step()) {
			e.log.Error(err, "Failed to suspend workload", "gang", s.Gang.String())
			return err
		}
	}
}

// evictAll evicts the pods of all steps. It returns the pods that were not evicted, and how long to wait before trying them again.
func (e *evictor) evictAll(ctx context.Context, steps []plan.Evict, began time.Time) (failed []types.UID, retry time.Duration) {
	retry = evictionRetryInterval
	var group errgroup.Group
	group.SetLimit(maxParallelWrites)
	var mu sync.Mutex
	evicted := make([][]types.UID, len(steps))
	var untracked []plan.PodRef
	var notSpared error
	for _, s := range steps {
		pods, err := e.untrack(ctx, s)
		untracked, notSpared = append(untracked, pods...), cmp.Or(notSpared, err)
	}
	if notSpared != nil && ctx.Err() == nil {
		e.log.Error(notSpared, "Failed to spare the retries of a Job", "gang", steps[0].Gang.String())
	}
	for k, s := range steps {
		for _, p := range s.Pods {
			group.Go(func() error {
				err := notSpared
				if err == nil {
					err = guard.Run("evict "+s.Gang.String(), func() error { return e.evictAndReport(ctx, s, p, began) })
				}
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					evicted[k] = append(evicted[k], types.UID(p.UID))
					return nil
				}
				failed = append(failed, types.UID(p.UID))
				if wouldFailAgain(err) {
					retry = rejectedEvictionBackoff
				}
				return nil
			})
		}
	}
	_ = group.Wait() // Errors are handled for each pod.
	for _, p := range untracked {
		if slices.Contains(failed, types.UID(p.UID)) {
			guard.Do("restore the finalizer of "+p.Name, func() { e.track(ctx, p) })
		}
	}
	for k, s := range steps {
		e.cache.AssumeEvicted(evicted[k])
		if len(evicted[k]) > 0 {
			guard.Do("report the eviction of "+s.Gang.String(), func() { e.reportEvicted(s, len(evicted[k])) })
		}
	}
	return failed, retry
}

// evictAndReport evicts one pod of a step. It logs a failure, and records an event if a PodDisruptionBudget is the cause.
func (e *evictor) evictAndReport(ctx context.Context, s plan.Evict, p plan.PodRef, began time.Time) error {
	options := e.deleteOptions(s.Gang, p, began)
	vanishes, err := e.vanishesAtOnce(ctx, s, p)
	if vanishes {
		options.GracePeriodSeconds = new(int64(0))
	}
	switch {
	case err != nil:
	case s.IgnoresBudgets:
		err = e.deletePod(ctx, p, options)
	default:
		err = evictPodWith(ctx, e.kube, p, options)
	}
	if apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause) {
		e.reportBlocked(s, p, err)
	} else if err != nil && ctx.Err() == nil {
		e.log.Error(err, "Failed to evict pod", "gang", s.Gang.String())
	}
	return err
}

func (e *evictor) reportEvicted(s plan.Evict, pods int) {
	e.log.Info("Evicted pods", "gang", s.Gang.String(), "queue", s.Queue,
		"pods", pods, "wholeGang", s.Whole, "reason", s.Reason)
	kind, reason := corev1.EventTypeWarning, "Preempted"
	if s.HasFinished {
		kind, reason = corev1.EventTypeNormal, "Cleared"
	}
	e.event(s.Gang, kind, reason, message.Format("Evicted %s %s", countPods(pods), s.Reason))
}

// evictPod evicts a pod through the Eviction API, which respects PodDisruptionBudgets.
func evictPod(ctx context.Context, kube kubernetes.Interface, p plan.PodRef) error {
	return evictPodWith(ctx, kube, p, metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(p.UID)})
}

func evictPodWith(ctx context.Context, kube kubernetes.Interface, p plan.PodRef, options metav1.DeleteOptions) error {
	return evictionError(p, kube.CoreV1().Pods(p.Namespace).EvictV1(ctx, &policyv1.Eviction{
		ObjectMeta:    metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name},
		DeleteOptions: &options,
	}))
}

// deletePod evicts a pod regardless of PodDisruptionBudgets.
func (e *evictor) deletePod(ctx context.Context, p plan.PodRef, options metav1.DeleteOptions) error {
	e.markDisrupted(ctx, p)
	return evictionError(p, e.kube.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, options))
}

// evictionError interprets the answer to an eviction. A pod that is gone or was replaced counts as evicted.
func evictionError(p plan.PodRef, err error) error {
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("evict pod %s/%s: %w", p.Namespace, p.Name, err)
}

// markDisrupted sets the DisruptionTarget condition, as the Eviction API would. A Job's podFailurePolicy uses this condition to
// tell a disruption from a failure. Errors are only logged, because the pod has to be deleted in any case.
func (e *evictor) markDisrupted(ctx context.Context, p plan.PodRef) {
	patch := fmt.Appendf(nil,
		`{"metadata":{"uid":%q},"status":{"conditions":[{"type":%q,"status":"True","reason":%q,"lastTransitionTime":%q}]}}`,
		p.UID, corev1.DisruptionTarget, corev1.PodReasonPreemptionByScheduler, e.now().UTC().Format(time.RFC3339))
	pods := e.kube.CoreV1().Pods(p.Namespace)
	_, err := pods.Patch(ctx, p.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	if err != nil && !apierrors.IsNotFound(err) && ctx.Err() == nil {
		e.log.Error(err, "Failed to set the condition DisruptionTarget", "pod", p.Namespace+"/"+p.Name)
	}
}

// reportBlocked tells the users of the preemptor that an eviction is blocked.
func (e *evictor) reportBlocked(s plan.Evict, p plan.PodRef, err error) {
	preemptor := s.Beneficiary
	if preemptor.UID == "" {
		preemptor = s.Gang
	}
	e.log.Info("Eviction blocked by PodDisruptionBudget", "pod", p.Namespace+"/"+p.Name,
		"gang", s.Gang.String(), "preemptor", preemptor.String(), "err", err)
	e.event(preemptor, "Warning", "EvictionBlocked",
		message.Format("A PodDisruptionBudget blocks the eviction of %s of %s",
			message.Private(p.Namespace, message.Format("pod %s/%s", p.Namespace, p.Name)).Or(message.Plain("a pod")), s.Gang.Mention()))
}

func countPods(n int) string {
	if n == 1 {
		return "1 pod"
	}
	return fmt.Sprintf("%d pods", n)
}
