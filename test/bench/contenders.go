package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/localcluster"
)

// contender is something that binds pods. All contenders connect as the administrator and without a rate limit, so the
// API server treats them alike.
type contender struct {
	name          string
	schedulerName string
	onlyBinds     bool
	start         func(context.Context, *testbed) (instance, error)
}

// instance is a contender that has been started.
type instance struct {
	pid     int          // It is 0 for a contender that is part of this process.
	failure func() error // It returns nil while the contender works.
	stop    func(context.Context) error
}

// newContenders returns capmgr first, and then what it is compared with. otherBuild may be empty.
func newContenders(otherBuild string) ([]contender, error) {
	bin, _, err := localcluster.Output()
	if err != nil {
		return nil, err
	}
	peer := filepath.Join(bin, "node", "kube-scheduler")
	if _, err := os.Stat(peer); err != nil {
		return nil, fmt.Errorf("kube-scheduler is not built, run `tools/build.sh kube-scheduler`: %w", err)
	}
	all := []contender{
		capmgrBuild("capmgr", filepath.Join(bin, "capmgr")),
		kubeScheduler(peer),
		{name: "the limit", schedulerName: "bench", onlyBinds: true, start: startBindingClient},
	}
	if otherBuild != "" {
		all = append(all, capmgrBuild("the other build", otherBuild))
	}
	return all, nil
}

func capmgrBuild(name, path string) contender {
	return contender{name: name, schedulerName: "capmgr", start: func(ctx context.Context, b *testbed) (instance, error) {
		return b.startProgram(ctx, path, "run", "--config="+b.ConfigPath(), "--kubeconfig="+b.Kubeconfig, "--leader-elect=false",
			"--metrics-bind-address=0", "--health-probe-bind-address=0", "--ui-bind-address=0")
	}}
}

// kubeSchedulerConfig turns off the rate limit of 50 requests per second, which would otherwise be all that is measured.
const kubeSchedulerConfig = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
leaderElection: {leaderElect: false}
clientConnection: {kubeconfig: %q, qps: -1}
`

func kubeScheduler(path string) contender {
	start := func(ctx context.Context, b *testbed) (instance, error) {
		config := filepath.Join(b.Dir, "kube-scheduler.yaml")
		if err := os.WriteFile(config, fmt.Appendf(nil, kubeSchedulerConfig, b.Kubeconfig), 0o600); err != nil {
			return instance{}, err
		}
		return b.startProgram(ctx, path, "--config="+config, "--secure-port=0", fmt.Sprintf("--feature-gates=%s=%t", podGroupGate, b.size > 1))
	}
	return contender{name: "kube-scheduler", schedulerName: corev1.DefaultSchedulerName, start: start}
}

func (b *testbed) startProgram(ctx context.Context, path string, args ...string) (instance, error) {
	p, err := b.StartProcess(ctx, localcluster.ProcessSpec{Name: filepath.Base(path), Path: path, Args: args, Env: b.Environment()})
	if err != nil {
		return instance{}, err
	}
	return instance{pid: p.Pid(), failure: p.Err, stop: p.Stop}, nil
}

// parallelBindings is more than it takes to keep the API server busy.
const parallelBindings = 64

// startBindingClient starts the contender that shows the limit of the API server. It gives each pod the next free GPU
// without any check, and writes nothing but bindings.
func startBindingClient(ctx context.Context, b *testbed) (instance, error) {
	// Sending never blocks, because there are never more waiting pods or free GPUs than this.
	waiting, free := make(chan *corev1.Pod, b.pods()), make(chan string, b.pods())
	for k := range b.pods() {
		free <- nodeName(k / gpusPerNode)
	}
	pods := informers.NewSharedInformerFactory(b.client, 0).Core().V1().Pods().Informer()
	_, err := pods.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: func(o any) {
			if pod, ok := o.(*corev1.Pod); ok {
				waiting <- pod
			}
		},
		DeleteFunc: func(o any) {
			if last, missed := o.(cache.DeletedFinalStateUnknown); missed {
				o = last.Obj
			}
			if pod, ok := o.(*corev1.Pod); ok && needsGPU(pod) {
				free <- pod.Spec.NodeName
			}
		},
	})
	if err != nil {
		return instance{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		pods.RunWithContext(ctx)
		return nil
	})
	for range parallelBindings {
		group.Go(func() error { return b.bindAll(ctx, waiting, free) })
	}
	stop := func(context.Context) error {
		cancel()
		if err := group.Wait(); !errors.Is(err, context.Canceled) {
			return err
		}
		return nil
	}
	return instance{failure: func() error { return context.Cause(ctx) }, stop: stop}, nil
}

// bindAll binds one waiting pod after the other, until ctx is done or a request fails.
func (b *testbed) bindAll(ctx context.Context, waiting <-chan *corev1.Pod, free <-chan string) error {
	for {
		pod, err := receive(ctx, waiting)
		if err != nil {
			return err
		}
		node := nodeName(0)
		if needsGPU(pod) {
			if node, err = receive(ctx, free); err != nil {
				return err
			}
		}
		binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: corev1.ObjectReference{Kind: "Node", Name: node}}
		if err := b.client.CoreV1().Pods(pod.Namespace).Bind(ctx, binding, metav1.CreateOptions{}); err != nil {
			return err
		}
	}
}

func needsGPU(pod *corev1.Pod) bool {
	_, needs := pod.Spec.Containers[0].Resources.Limits[v1alpha1.GPUResource]
	return needs
}

func receive[T any](ctx context.Context, from <-chan T) (value T, err error) {
	select {
	case value = <-from:
		return value, nil
	case <-ctx.Done():
		return value, ctx.Err()
	}
}
