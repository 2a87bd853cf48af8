package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const (
	gpusPerNode  = 8
	testbedQueue = "throughput"
	lowPriority  = "low"
	highPriority = "high"
	setLabel     = "set"
	// podGroupGate gives the API server PodGroups, and makes kube-scheduler treat them as gangs.
	podGroupGate = "GenericWorkload"
)

const priorityClasses = `
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: ` + lowPriority + `}, value: 10}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: ` + highPriority + `}, value: 90}
`

// testbed is an API server with the nodes for a workload. It has no kubelets and no controllers, so that all requests
// come from the benchmark or the contender.
type testbed struct {
	*stack.Stack
	workload

	client kubernetes.Interface // It has no rate limit.
}

func startTestbed(ctx context.Context, b *bench, w workload) (*testbed, error) {
	config, err := b.defaultConfig()
	if err != nil {
		return nil, err
	}
	o := stack.Options{
		Dir: filepath.Join(b.dir, "stack"), Config: config, WithoutKubeRay: true, WithoutKWOK: true, Memory: "4GiB",
		// No controller would remove the taint that this plugin gives to new nodes.
		APIServerArgs: []string{"--disable-admission-plugins=TaintNodesByCondition"},
	}
	if w.size > 1 {
		o.FeatureGates, o.APIs = []string{podGroupGate}, []string{schedulingv1beta1.SchemeGroupVersion.String()}
	}
	s, err := stack.Start(ctx, o)
	if err != nil {
		return nil, err
	}
	bed := &testbed{Stack: s, workload: w}
	if err := bed.furnish(ctx); err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return bed, nil
}

// furnish creates the objects that all turns share.
func (b *testbed) furnish(ctx context.Context) (err error) {
	if err := stopControllers(ctx, b.Stack); err != nil {
		return err
	}
	if b.client, err = unlimitedClient(b.Stack); err != nil {
		return err
	}
	if err := b.ApplyText(ctx, fmt.Sprintf(unlimitedQueue, testbedQueue)+priorityClasses); err != nil {
		return err
	}
	return each(b.nodes(), func(k int) error {
		_, err := b.client.CoreV1().Nodes().Create(ctx, readyNode(k, gpusPerNode), metav1.CreateOptions{})
		return err
	})
}

func unlimitedClient(s *stack.Stack) (kubernetes.Interface, error) {
	config := rest.CopyConfig(s.Config)
	config.QPS = -1
	return kubernetes.NewForConfig(config)
}

// turn is one contender going through the phases of a workload.
type turn struct {
	*testbed
	contender

	seen    *stack.Recorder
	running instance // It is zero until the first phase has started the contender.
}

// play gives a contender its turn, and leaves the cluster empty.
func (b *testbed) play(ctx context.Context, c contender, record func(phase, sample)) (err error) {
	t := &turn{testbed: b, contender: c}
	watch, stop := context.WithCancel(ctx)
	defer stop()
	if t.seen, err = b.Record(watch); err != nil {
		return err
	}
	for _, p := range b.phases {
		if p.evicts && c.onlyBinds {
			continue
		}
		s, err := t.sample(ctx, p)
		if err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
		record(p, s)
	}
	stop()
	return errors.Join(t.running.stop(ctx), b.deletePods(ctx), b.deletePodGroups(ctx))
}

// createGangs creates the pods of a set. The PodGroups exist before their pods.
func (t *turn) createGangs(ctx context.Context, set, priority string, gangs int) error {
	groupOf := func(k int) string { return fmt.Sprintf("%s-%d", set, k) }
	if t.size > 1 {
		err := each(gangs, func(k int) error {
			g := &schedulingv1beta1.PodGroup{ObjectMeta: memberOf(set, groupOf(k))}
			g.Spec.PriorityClassName = priority
			g.Spec.SchedulingPolicy.Gang = &schedulingv1beta1.GangSchedulingPolicy{MinCount: int32(t.size)} //nolint:gosec // It is small.
			_, err := t.client.SchedulingV1beta1().PodGroups(g.Namespace).Create(ctx, g, metav1.CreateOptions{})
			return err
		})
		if err != nil {
			return err
		}
	}
	return each(gangs*t.size, func(k int) error {
		pod := t.newPod(set, k, priority, 1)
		if t.size > 1 {
			pod.Spec.SchedulingGroup = &corev1.PodSchedulingGroup{PodGroupName: new(groupOf(k / t.size))}
		}
		_, err := t.client.CoreV1().Pods(pod.Namespace).Create(ctx, pod, metav1.CreateOptions{})
		return err
	})
}

// newPod returns a pod that is gone as soon as it is deleted, because there is no kubelet to confirm its end.
func (t *turn) newPod(set string, k int, priority string, gpus int64) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: memberOf(set, fmt.Sprintf("%s-%05d", set, k)), Spec: podSpec(t.schedulerName, gpus)}
	pod.Spec.PriorityClassName, pod.Spec.TerminationGracePeriodSeconds = priority, new(int64(0))
	return pod
}

func memberOf(set, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: metav1.NamespaceDefault,
		Name:      name,
		Labels:    map[string]string{v1alpha1.QueueLabel: testbedQueue, setLabel: set},
	}
}

func (b *testbed) deletePods(ctx context.Context) error {
	pods := b.client.CoreV1().Pods(metav1.NamespaceDefault)
	list, err := pods.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	return each(len(list.Items), func(k int) error { return pods.Delete(ctx, list.Items[k].Name, metav1.DeleteOptions{}) })
}

// deletePodGroups also removes their finalizers, which is otherwise the job of a controller.
func (b *testbed) deletePodGroups(ctx context.Context) error {
	if b.size == 1 {
		return nil
	}
	groups := b.client.SchedulingV1beta1().PodGroups(metav1.NamespaceDefault)
	list, err := groups.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	return each(len(list.Items), func(k int) error {
		name := list.Items[k].Name
		_, err := groups.Patch(ctx, name, types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`), metav1.PatchOptions{})
		return errors.Join(err, groups.Delete(ctx, name, metav1.DeleteOptions{}))
	})
}
