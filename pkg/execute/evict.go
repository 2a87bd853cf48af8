package execute

import (
	"context"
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

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/pkg/util/guard"
)

// evictionRetryInterval is the time after a failed eviction until the next plan may evict the pod again, and
// rejectedEvictionBackoff that after one which an admission policy has rejected, or which has panicked.
const evictionRetryInterval, rejectedEvictionBackoff = time.Second, time.Minute

// startEvictions evicts pods in the background. Until that is done, plans count on their resources.
func (e *Executor) startEvictions(ctx context.Context, steps []plan.Evict) {
	if len(steps) == 0 {
		return
	}
	preemptions := RecordEvictions(e.Cache, e.Now(), steps...)
	e.background.Go(func() {
		if len(preemptions) > 0 { // a new leader must not evict more pods for the same preemptor
			err := guard.Run("save state", func() error { return e.saveState(ctx) })
			if err != nil && ctx.Err() == nil {
				e.Log.Error(err, "Failed to persist preemption state")
			}
		}
		failed, retry := e.evictAll(ctx, steps)
		if len(failed) > 0 {
			clock.Sleep(ctx, retry)
			e.Cache.AssumeEvictionWithdrawn(failed)
			e.restorePreemptions(steps, failed, preemptions)
		}
	})
}

// RecordEvictions tells the cache that pods are about to be evicted. It returns what was recorded before of the gangs
// that they are evicted for.
func RecordEvictions(c *state.Cache, now time.Time, steps ...plan.Evict) map[snapshot.GangID]state.Preemption {
	before := map[snapshot.GangID]state.Preemption{}
	for _, s := range steps {
		uids := make([]types.UID, 0, len(s.Pods))
		for _, p := range s.Pods {
			uids = append(uids, types.UID(p.UID))
		}
		if s.Relocates {
			c.RecordRelocation(s.Gang.GangID(), uids, now)
		}
		c.AssumeEvictionRequested(uids)
		if s.Beneficiary.UID == "" {
			continue
		}
		last := c.RecordPreemption(s.Beneficiary.GangID(), now)
		if _, known := before[s.Beneficiary.GangID()]; !known {
			before[s.Beneficiary.GangID()] = last
		}
		if s.Whole {
			c.RecordPreempted(s.Gang.GangID(), s.Beneficiary, now)
		}
	}
	return before
}

// restorePreemptions reverts RecordEvictions for the gangs for which no pod was evicted, so that they may try again.
func (e *Executor) restorePreemptions(
	steps []plan.Evict, failed []types.UID, before map[snapshot.GangID]state.Preemption,
) {
	for _, s := range steps {
		if slices.ContainsFunc(s.Pods, func(p plan.PodRef) bool { return !slices.Contains(failed, types.UID(p.UID)) }) {
			delete(before, s.Beneficiary.GangID())
		}
	}
	for gang, preemption := range before {
		e.Cache.RestorePreemption(gang, preemption)
	}
}

// drainBeforeEviction drains the Ray workers that a step names. Their pods are evicted whatever comes of it.
func (e *Executor) drainBeforeEviction(ctx context.Context, s plan.Evict) {
	err := guard.Run("drain workers of "+s.Gang.String(), func() error {
		_, err := e.drainWorkers(ctx, drain{s.Cluster, s.Drained, s.Deadline, s.Reason})
		return err
	})
	if err != nil && ctx.Err() == nil {
		e.Log.Error(err, "Failed to drain workers before their eviction", "gang", s.Gang.String())
	}
}

// evictAll evicts pods, and returns those that stay and when they may be tried again.
func (e *Executor) evictAll(ctx context.Context, steps []plan.Evict) (failed []types.UID, retry time.Duration) {
	retry = evictionRetryInterval
	var group errgroup.Group
	group.SetLimit(maxParallelWrites)
	var mu sync.Mutex
	evicted := make([][]types.UID, len(steps))
	start := func(k int, s plan.Evict) {
		for _, p := range s.Pods {
			group.Go(func() error {
				err := guard.Run("evict "+s.Gang.String(), func() error { return e.evictAndReport(ctx, s, p) })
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
	var drains sync.WaitGroup // each takes until its deadline, and must not delay other steps
	for k, s := range steps {
		if len(s.Drained) == 0 {
			start(k, s)
			continue
		}
		drains.Go(func() {
			e.drainBeforeEviction(ctx, s)
			start(k, s)
		})
	}
	drains.Wait()
	_ = group.Wait() // errors are handled per pod
	for k, s := range steps {
		e.Cache.AssumeEvicted(evicted[k])
		if len(evicted[k]) > 0 {
			guard.Do("report the eviction of "+s.Gang.String(), func() { e.reportEvicted(s, len(evicted[k])) })
		}
	}
	return failed, retry
}

// evictAndReport evicts one pod of a step, and reports it if that fails.
func (e *Executor) evictAndReport(ctx context.Context, s plan.Evict, p plan.PodRef) error {
	err := e.evict(ctx, p, s.IgnoresBudgets)
	if apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause) {
		e.reportBlocked(s, p, err)
	} else if err != nil && ctx.Err() == nil {
		e.Log.Error(err, "Failed to evict pod", "gang", s.Gang.String())
	}
	return err
}

func (e *Executor) reportEvicted(s plan.Evict, pods int) {
	e.Log.Info("Evicted pods", "gang", s.Gang.String(), "queue", s.Queue,
		"pods", pods, "wholeGang", s.Whole, "reason", s.Reason)
	e.event(s.Gang, "Warning", "Preempted", fmt.Sprintf("Evicted %s %s", countPods(pods), s.Reason))
}

// evict evicts one pod through the Eviction API, which respects PodDisruptionBudgets, or deletes it. A pod that is gone
// or was replaced is not an error.
func (e *Executor) evict(ctx context.Context, p plan.PodRef, ignoresBudgets bool) error {
	var err error
	options := metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(p.UID)}
	if ignoresBudgets {
		e.markDisrupted(ctx, p)
		err = e.Kube.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, options)
	} else {
		err = e.Kube.CoreV1().Pods(p.Namespace).EvictV1(ctx, &policyv1.Eviction{
			ObjectMeta:    metav1.ObjectMeta{Namespace: p.Namespace, Name: p.Name},
			DeleteOptions: &options,
		})
	}
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		return fmt.Errorf("evict pod %s/%s: %w", p.Namespace, p.Name, err)
	}
	return nil
}

// markDisrupted sets the condition that the Eviction API would set, by which the podFailurePolicy of a Job tells a
// disruption from a failure. The pod is deleted even if that fails.
func (e *Executor) markDisrupted(ctx context.Context, p plan.PodRef) {
	patch := fmt.Appendf(nil,
		`{"metadata":{"uid":%q},"status":{"conditions":[{"type":%q,"status":"True","reason":%q,"lastTransitionTime":%q}]}}`,
		p.UID, corev1.DisruptionTarget, corev1.PodReasonPreemptionByScheduler, e.Now().UTC().Format(time.RFC3339))
	pods := e.Kube.CoreV1().Pods(p.Namespace)
	_, err := pods.Patch(ctx, p.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	if err != nil && !apierrors.IsNotFound(err) && ctx.Err() == nil {
		e.Log.Error(err, "Failed to set the condition DisruptionTarget", "pod", p.Namespace+"/"+p.Name)
	}
}

// reportBlocked tells the users of the preemptor that an eviction is blocked.
func (e *Executor) reportBlocked(s plan.Evict, p plan.PodRef, err error) {
	preemptor := s.Beneficiary
	if preemptor.UID == "" {
		preemptor = s.Gang
	}
	e.Log.Info("Eviction blocked by PodDisruptionBudget", "pod", p.Namespace+"/"+p.Name,
		"gang", s.Gang.String(), "preemptor", preemptor.String(), "err", err)
	e.event(preemptor, "Warning", "EvictionBlocked",
		fmt.Sprintf("A PodDisruptionBudget blocks the eviction of pod %s/%s of %s", p.Namespace, p.Name, s.Gang))
}

func countPods(n int) string {
	if n == 1 {
		return "1 pod"
	}
	return fmt.Sprintf("%d pods", n)
}
