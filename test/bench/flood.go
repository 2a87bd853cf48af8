package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const (
	floodPods  = 10_000 // created and deleted in all rounds together, each a gang of its own
	floodBatch = 250    // that exist at once
	quietPods  = 40     // of the other team, before each flood
	// maxFloodRatio is how many times longer the pods of the other team may wait during a flood.
	maxFloodRatio = 2
)

const floodQueues = `
apiVersion: v1
kind: Namespace
metadata: {name: flood}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: flood}
spec:
  resources: {gpu: {quota: 0, limit: 8}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
---
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: other}
spec:
  resources: {gpu: {quota: 8, limit: 8}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
`

// flood measures how long the pods of a team wait, from their creation to their binding, while another tenant creates
// and deletes 10,000 pods in a loop, in another namespace.
func flood(ctx context.Context, b *bench) (_ []measure, err error) {
	config, err := b.defaultConfig()
	if err != nil {
		return nil, err
	}
	b.say("starting the control plane")
	s, err := stack.Start(ctx, stack.Options{Dir: filepath.Join(b.dir, "stack"), Config: config, WithoutKubeRay: true})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	watch, stop := context.WithCancel(ctx)
	defer stop()
	f := &floodBench{}
	if f.seen, err = s.Record(watch); err != nil {
		return nil, err
	}
	if f.client, err = unlimitedClient(s); err != nil {
		return nil, err
	}
	for k := range 4 {
		if err := s.AddNode(ctx, fmt.Sprintf("gpu-%d", k), "64", "256Gi", 8); err != nil {
			return nil, err
		}
	}
	if err := s.ApplyText(ctx, floodQueues); err != nil {
		return nil, err
	}
	m, err := s.LaunchManager(ctx, stack.ManagerProcess)
	if err != nil {
		return nil, err
	}
	if err := m.AwaitReady(ctx); err != nil {
		return nil, err
	}
	var quiet, flooded, ratio, memory []float64
	for round := range b.rounds {
		before, err := f.wait(ctx, fmt.Sprintf("quiet-%d", round), func(pods int) bool { return pods < quietPods })
		if err != nil {
			return nil, fmt.Errorf("round %d: without a flood: %w", round+1, err)
		}
		during, err := f.waitInFlood(ctx, fmt.Sprintf("flood-%d", round), floodPods/b.rounds)
		if err != nil {
			return nil, fmt.Errorf("round %d: during a flood: %w", round+1, err)
		}
		peak, err := peakMemory(m.Pid())
		if err != nil {
			return nil, err
		}
		b.say("round %d of %d: %.0f ms without a flood, %.0f ms during one, %.0f MiB",
			round+1, b.rounds, milli(before), milli(during), peak)
		quiet, flooded = append(quiet, milli(before)), append(flooded, milli(during))
		ratio, memory = append(ratio, during.Seconds()/before.Seconds()), append(memory, peak)
	}
	return []measure{
		over("median wait without a flood", "ms", 0, quiet),
		over("median wait during a flood", "ms", 0, flooded),
		over("ratio", "×", maxFloodRatio, ratio),
		over("capmgr: peak memory so far", "MiB", 0, memory),
	}, nil
}

type floodBench struct {
	seen   *stack.Recorder
	client kubernetes.Interface
}

// waitInFlood returns the median wait while another tenant creates and deletes a number of pods.
func (f *floodBench) waitInFlood(ctx context.Context, name string, pods int) (median time.Duration, err error) {
	group, ctx := errgroup.WithContext(ctx)
	done := make(chan struct{})
	group.Go(func() error {
		defer close(done)
		for first := 0; first < pods; first += floodBatch {
			if err := f.createAndDelete(ctx, fmt.Sprintf("%s-%d", name, first)); err != nil {
				return err
			}
		}
		return nil
	})
	group.Go(func() (err error) {
		median, err = f.wait(ctx, "during-"+name, func(int) bool {
			select {
			case <-done:
				return false
			default:
				return true
			}
		})
		return err
	})
	return median, group.Wait()
}

// createAndDelete creates a batch of pods, and deletes them.
func (f *floodBench) createAndDelete(ctx context.Context, prefix string) error {
	for k := range floodBatch {
		if err := f.create(ctx, "flood", fmt.Sprintf("%s-%d", prefix, k), "flood"); err != nil {
			return err
		}
	}
	for k := range floodBatch {
		if err := f.remove(ctx, "flood", fmt.Sprintf("%s-%d", prefix, k)); err != nil {
			return err
		}
	}
	return nil
}

// wait creates pods, each when the last one is bound, as long as more returns true. It returns the median time from
// creation to binding.
func (f *floodBench) wait(ctx context.Context, prefix string, more func(pods int) bool) (time.Duration, error) {
	var waits []time.Duration
	for k := 0; k == 0 || more(k); k++ {
		name, created := fmt.Sprintf("%s-%d-", prefix, k), time.Now()
		if err := f.create(ctx, "default", name+"x", "other"); err != nil {
			return 0, err
		}
		if err := until(ctx, time.Minute, "pod "+name+"x to be bound", func(context.Context) (bool, error) {
			return len(f.seen.BoundNamed(name)) == 1, nil
		}); err != nil {
			return 0, err
		}
		waits = append(waits, f.seen.BoundNamed(name)[0].At.Sub(created))
		if err := f.remove(ctx, "default", name+"x"); err != nil {
			return 0, err
		}
	}
	slices.Sort(waits)
	return waits[len(waits)/2], nil
}

func (f *floodBench) create(ctx context.Context, namespace, name, queue string) error {
	_, err := f.client.CoreV1().Pods(namespace).Create(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1alpha1.QueueLabel: queue}},
		Spec:       podSpec("capmgr", 1)}, metav1.CreateOptions{})
	return err
}

func (f *floodBench) remove(ctx context.Context, namespace, name string) error {
	now := int64(0)
	return f.client.CoreV1().Pods(namespace).Delete(ctx, name, metav1.DeleteOptions{GracePeriodSeconds: &now})
}
