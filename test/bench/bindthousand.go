package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const (
	thousandGangs, thousandEach = 50, 20
	thousandNodes               = 200
	// maxThousandRatio is the maximum duration in relation to a client that only sends the binding requests.
	maxThousandRatio = 1.25
)

// thousandQueue is a queue without limits.
const thousandQueue = `
apiVersion: scheduling.run.ai/v2
kind: Queue
metadata: {name: thousand-%d}
spec:
  resources: {gpu: {quota: -1, limit: -1}, cpu: {quota: -1, limit: -1}, memory: {quota: -1, limit: -1}}
`

// bindThousand measures the time from the creation of a queue to the last bound pod of 1,000, in gangs of 20. In each
// round, a client that only sends 1,000 binding requests is measured on the same API server.
func bindThousand(ctx context.Context, b *bench) (_ []measure, err error) {
	t := &thousand{bench: b}
	config := filepath.Join(b.dir, "config.yaml")
	if err := os.WriteFile(config,
		[]byte("apiVersion: config.capmgr.io/v1alpha1\nkind: CapacityManagerConfiguration\n"), 0o600); err != nil {
		return nil, err
	}
	b.say("starting the control plane with %d nodes", thousandNodes)
	t.s, err = stack.Start(ctx, stack.Options{Dir: filepath.Join(b.dir, "stack"), Config: config, WithoutKubeRay: true})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, t.s.Stop()) }()
	watch, stop := context.WithCancel(ctx)
	defer stop()
	if err := t.prepare(ctx, watch); err != nil {
		return nil, err
	}
	var capmgr, bindings, ratio []float64
	for round := range b.rounds {
		loop, err := t.bindOnly(ctx, round)
		if err != nil {
			return nil, fmt.Errorf("round %d: binding only: %w", round+1, err)
		}
		took, err := t.gangs(ctx, round)
		if err != nil {
			return nil, fmt.Errorf("round %d: gangs: %w", round+1, err)
		}
		b.say("round %d of %d: capmgr %.2f s, binding only %.2f s", round+1, b.rounds, took.Seconds(), loop.Seconds())
		capmgr, bindings = append(capmgr, milli(took)), append(bindings, milli(loop))
		ratio = append(ratio, took.Seconds()/loop.Seconds())
	}
	return []measure{
		over("capmgr: queue created to all bound", "ms", 0, capmgr),
		over(fmt.Sprintf("client that only binds: %d requests", thousandGangs*thousandEach), "ms", 0, bindings),
		over("ratio", "×", maxThousandRatio, ratio),
	}, nil
}

type thousand struct {
	*bench
	s      *stack.Stack
	seen   *stack.Recorder
	client kubernetes.Interface
}

func (t *thousand) prepare(ctx, watch context.Context) error {
	for k := range thousandNodes {
		if err := t.s.AddNode(ctx, fmt.Sprintf("gpu-%03d", k), "64", "256Gi", 8); err != nil {
			return err
		}
	}
	unlimited := rest.CopyConfig(t.s.Config)
	unlimited.QPS = -1
	var err error
	if t.client, err = kubernetes.NewForConfig(unlimited); err != nil {
		return err
	}
	if t.seen, err = t.s.Record(watch); err != nil {
		return err
	}
	t.say("starting capmgr")
	return t.s.StartManager(ctx)
}

// bindOnly binds as many pods as the gangs have, one after the other.
func (t *thousand) bindOnly(ctx context.Context, round int) (time.Duration, error) {
	name := func(k int) string { return fmt.Sprintf("bind-%d-%04d", round, k) }
	n := thousandGangs * thousandEach
	if err := t.each(n, func(k int) error {
		_, err := t.client.CoreV1().Pods("default").Create(ctx, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name(k), Labels: map[string]string{"bench": "thousand"}},
			Spec:       thousandSpec("bench"),
		}, metav1.CreateOptions{})
		return err
	}); err != nil {
		return 0, err
	}
	started := time.Now()
	for k := range n {
		err := t.client.CoreV1().Pods("default").Bind(ctx, &corev1.Binding{
			ObjectMeta: metav1.ObjectMeta{Name: name(k)},
			Target:     corev1.ObjectReference{Kind: "Node", Name: fmt.Sprintf("gpu-%03d", k/8)},
		}, metav1.CreateOptions{})
		if err != nil {
			return 0, err
		}
	}
	took := time.Since(started)
	return took, t.clear(ctx, "default")
}

// gangs creates Jobs for a queue that does not exist, then the queue, and waits until all pods are bound. Each round
// has a namespace of its own, because capmgr delays those in which many pods were deleted soon after their start.
func (t *thousand) gangs(ctx context.Context, round int) (time.Duration, error) {
	queue := fmt.Sprintf("thousand-%d", round)
	if err := t.s.ApplyText(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: "+queue+"}}"); err != nil {
		return 0, err
	}
	if err := until(ctx, time.Minute, "the service account of the namespace", func(ctx context.Context) (bool, error) {
		_, err := t.client.CoreV1().ServiceAccounts(queue).Get(ctx, "default", metav1.GetOptions{})
		return err == nil, client.IgnoreNotFound(err)
	}); err != nil {
		return 0, err
	}
	if err := t.each(thousandGangs, func(k int) error {
		_, err := t.client.BatchV1().Jobs(queue).Create(ctx, &batchv1.Job{
			ObjectMeta: metav1.ObjectMeta{
				Name:        fmt.Sprintf("%s-%02d", queue, k),
				Labels:      map[string]string{v1alpha1.QueueLabel: queue},
				Annotations: map[string]string{v1alpha1.BatchMinMemberAnnotation: fmt.Sprint(thousandEach)},
			},
			Spec: batchv1.JobSpec{Parallelism: ptr.To[int32](thousandEach), Completions: ptr.To[int32](thousandEach),
				Template: corev1.PodTemplateSpec{
					ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"bench": "thousand"}},
					Spec:       thousandSpec("capmgr"),
				}},
		}, metav1.CreateOptions{})
		return err
	}); err != nil {
		return 0, err
	}
	n := thousandGangs * thousandEach
	if err := until(ctx, 3*time.Minute, "all pods to exist", func(ctx context.Context) (bool, error) {
		pods, err := t.client.CoreV1().Pods(queue).List(ctx, metav1.ListOptions{
			LabelSelector:   "bench=thousand",
			ResourceVersion: "0",
		})
		return err == nil && len(pods.Items) == n, err
	}); err != nil {
		return 0, err
	}
	started := time.Now()
	if err := t.s.ApplyText(ctx, fmt.Sprintf(thousandQueue, round)); err != nil {
		return 0, err
	}
	if err := until(ctx, 2*time.Minute, "all pods to be bound", func(context.Context) (bool, error) {
		return len(t.seen.BoundNamed(queue+"-")) == n, nil
	}); err != nil {
		return 0, err
	}
	_, last := stack.Span(t.seen.BoundNamed(queue + "-"))
	return last.Sub(started), t.clear(ctx, queue)
}

// clear deletes the Jobs and pods of a round.
func (t *thousand) clear(ctx context.Context, namespace string) error {
	now, away := int64(0), metav1.DeletePropagationBackground
	if err := t.client.BatchV1().Jobs(namespace).DeleteCollection(ctx,
		metav1.DeleteOptions{PropagationPolicy: &away}, metav1.ListOptions{}); err != nil {
		return err
	}
	gone := metav1.ListOptions{LabelSelector: "bench=thousand"}
	return until(ctx, 3*time.Minute, "the pods to be deleted", func(ctx context.Context) (bool, error) {
		if err := t.client.CoreV1().Pods(namespace).DeleteCollection(ctx,
			metav1.DeleteOptions{GracePeriodSeconds: &now}, gone); err != nil {
			return false, err
		}
		pods, err := t.client.CoreV1().Pods(namespace).List(ctx, gone)
		return err == nil && len(pods.Items) == 0, err
	})
}

// each does something n times, a few at once.
func (t *thousand) each(n int, do func(k int) error) error {
	var group errgroup.Group
	group.SetLimit(16)
	for k := range n {
		group.Go(func() error { return do(k) })
	}
	return group.Wait()
}

func thousandSpec(scheduler string) corev1.PodSpec {
	return corev1.PodSpec{SchedulerName: scheduler, RestartPolicy: corev1.RestartPolicyNever,
		Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		Containers:  []corev1.Container{container("work", "1", "1Gi", 1)}}
}
