package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/util/clock"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// phase is one situation in which the speed of a contender is measured.
type phase struct {
	name, unit string
	value      func(sample) float64
	evicts     bool
	// prepare is not measured, and may be nil.
	prepare func(*turn, context.Context) error
	// run returns how many pods were bound, and how long that took.
	run func(*turn, context.Context) (pods int, elapsed time.Duration, err error)
}

var (
	fillPhase    = phase{name: "fill", unit: "pods/s", value: podsPerSecond, prepare: (*turn).prepareFill, run: (*turn).fill}
	onePodPhase  = phase{name: "one pod", unit: "ms", value: func(s sample) float64 { return milli(s.elapsed) }, run: (*turn).onePod}
	refillPhase  = phase{name: "refill", unit: "pods/s", value: podsPerSecond, prepare: (*turn).prepareRefill, run: (*turn).refill}
	preemptPhase = phase{name: "preempt", unit: "pods/s", value: podsPerSecond, evicts: true, run: (*turn).preempt}
)

func podsPerSecond(s sample) float64 { return float64(s.pods) / s.elapsed.Seconds() }

// The pods of a turn belong to these sets. The name of a pod begins with the name of its set.
const (
	firstSet  = "first"
	singleSet = "single"
	secondSet = "second"
	urgentSet = "urgent"
)

const (
	// phaseTimeout leaves enough time for the slowest contender on a busy machine.
	phaseTimeout = 20 * time.Minute
	// leastRuntime is how long pods run before they end. capmgr delays the namespaces in which many pods are deleted sooner.
	leastRuntime = 11 * time.Second
)

func (t *turn) prepareFill(ctx context.Context) error {
	return t.createGangs(ctx, firstSet, lowPriority, t.gangs)
}

// fill starts the contender while all pods wait, and measures from the first binding to the last.
func (t *turn) fill(ctx context.Context) (_ int, _ time.Duration, err error) {
	if t.running, err = t.start(ctx, t.testbed); err != nil {
		return 0, 0, err
	}
	first, last, err := t.awaitBound(ctx, firstSet, t.pods())
	return t.pods(), last.Sub(first), err
}

// onePod creates pods without GPUs one after the other, and returns the median time from creation to binding.
func (t *turn) onePod(ctx context.Context) (int, time.Duration, error) {
	waits := make([]time.Duration, 41)
	for k := range waits {
		pod, created := t.newPod(singleSet, k, lowPriority, 0), time.Now()
		if _, err := t.client.CoreV1().Pods(pod.Namespace).Create(ctx, pod, metav1.CreateOptions{}); err != nil {
			return 0, 0, err
		}
		_, bound, err := t.awaitBound(ctx, pod.Name, 1)
		if err != nil {
			return 0, 0, err
		}
		waits[k] = bound.Sub(created)
	}
	slices.Sort(waits)
	return len(waits), waits[len(waits)/2], nil
}

func (t *turn) prepareRefill(ctx context.Context) error {
	if err := t.createGangs(ctx, secondSet, lowPriority, t.gangs); err != nil {
		return err
	}
	_, last := stack.Span(t.seen.BoundNamed(firstSet))
	clock.Sleep(ctx, time.Until(last.Add(leastRuntime)))
	return ctx.Err()
}

// refill deletes the running pods while as many pods wait, and measures from the first deletion to the last binding.
func (t *turn) refill(ctx context.Context) (int, time.Duration, error) {
	began := time.Now()
	err := until(ctx, phaseTimeout, "the running pods to be deleted", func(ctx context.Context) (bool, error) {
		sent := time.Now()
		err := t.client.CoreV1().Pods(metav1.NamespaceDefault).DeleteCollection(ctx,
			metav1.DeleteOptions{}, metav1.ListOptions{LabelSelector: setLabel + "=" + firstSet})
		// The API server ends a long request, with an error or by breaking the stream, and keeps the deletions that it has made.
		if err != nil && time.Since(sent) > 30*time.Second {
			return false, nil
		}
		return true, err
	})
	if err != nil {
		return 0, 0, err
	}
	_, last, err := t.awaitBound(ctx, secondSet, t.pods())
	return t.pods(), last.Sub(began), err
}

// preempt creates pods of a higher priority for half of the full cluster, and measures from the first creation to the
// last binding.
func (t *turn) preempt(ctx context.Context) (int, time.Duration, error) {
	began, gangs := time.Now(), t.gangs/2
	if err := t.createGangs(ctx, urgentSet, highPriority, gangs); err != nil {
		return 0, 0, err
	}
	_, last, err := t.awaitBound(ctx, urgentSet, gangs*t.size)
	return gangs * t.size, last.Sub(began), err
}

// awaitBound waits until n pods whose names have a prefix are bound, and returns the times of the first and last binding.
func (t *turn) awaitBound(ctx context.Context, prefix string, n int) (first, last time.Time, err error) {
	var bound []stack.Binding
	err = until(ctx, phaseTimeout, fmt.Sprintf("%d pods named %s to be bound", n, prefix), func(context.Context) (bool, error) {
		bound = t.seen.BoundNamed(prefix)
		return len(bound) == n, t.running.failure()
	})
	first, last = stack.Span(bound)
	return first, last, err
}
