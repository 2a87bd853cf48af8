package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/test/framework/stack"
)

const (
	startNodes               = 5_000
	startClusters, startEach = 500, 100 // RayClusters, and pods in each
	startPods                = startClusters * startEach
	// maxStart is the maximum time from the start of the process to the first bound pod, in seconds.
	maxStart = 45
)

// start measures the first decision of a manager that is started on a large cluster, and its memory. In the same run, a
// process that only has informers of pods and nodes is measured.
func start(ctx context.Context, b *bench) (_ []measure, err error) {
	config, err := b.defaultConfig()
	if err != nil {
		return nil, err
	}
	b.say("starting the control plane")
	s, err := stack.Start(ctx, stack.Options{
		Dir:            filepath.Join(b.dir, "stack"),
		Config:         config,
		WithoutKubeRay: true,
		WithoutKWOK:    true,
		Memory:         "8GiB",
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	limit, err := memoryLimit(s)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	if err := fill(ctx, s); err != nil {
		return nil, fmt.Errorf("fill the cluster: %w", err)
	}
	b.say("created %d pods and %d nodes in %.0f s", startPods, startNodes, time.Since(began).Seconds())
	informersTime, informersPeak, err := measureInformers(ctx, s)
	if err != nil {
		return nil, fmt.Errorf("informers only: %w", err)
	}
	b.say("informers only: %.1f s, %.0f MiB", informersTime.Seconds(), informersPeak)
	took, peak, err := measureStart(ctx, s)
	if err != nil {
		return nil, err
	}
	b.say("capmgr: %.1f s, %.0f MiB", took.Seconds(), peak)
	return []measure{
		over("capmgr: process started to first pod bound", "s", maxStart, []float64{took.Seconds()}),
		over("informers of pods and nodes: process started to synced", "s", 0, []float64{informersTime.Seconds()}),
		over("capmgr: peak memory (limit in deploy/chart)", "MiB", limit, []float64{peak}),
		over("informers of pods and nodes: peak memory", "MiB", 0, []float64{informersPeak}),
	}, nil
}

// memoryLimit returns the memory limit of capmgr's Deployment in MiB.
func memoryLimit(s *stack.Stack) (float64, error) {
	manifest, err := s.Manifests(func(kind string) bool { return kind == "Deployment" })
	if err != nil {
		return 0, err
	}
	d := &appsv1.Deployment{}
	if err := yaml.UnmarshalStrict([]byte(manifest), d); err != nil {
		return 0, fmt.Errorf("read the Deployment of capmgr: %w", err)
	}
	return float64(d.Spec.Template.Spec.Containers[0].Resources.Limits.Memory().Value()) / (1 << 20), nil
}

// measureStart starts the manager. It returns the time until a pending pod is bound, and the peak memory until the
// manager has written the status of all gangs.
func measureStart(ctx context.Context, s *stack.Stack) (took time.Duration, peak float64, err error) {
	pods := s.Kube.CoreV1().Pods(metav1.NamespaceDefault)
	pending := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "pending", Labels: map[string]string{v1alpha1.QueueLabel: startQueue}},
		Spec:       podSpec("capmgr", 1),
	}
	if _, err := pods.Create(ctx, pending, metav1.CreateOptions{}); err != nil {
		return 0, 0, err
	}
	started := time.Now()
	m, err := s.LaunchManager(ctx, stack.ManagerProcess)
	if err != nil {
		return 0, 0, err
	}
	err = until(ctx, 5*time.Minute, "the first pod to be bound", func(ctx context.Context) (bool, error) {
		select {
		case <-m.Done():
			return false, fmt.Errorf("capmgr ended: %w", m.Err())
		default:
		}
		p, err := pods.Get(ctx, pending.Name, metav1.GetOptions{})
		return err == nil && p.Spec.NodeName != "", err
	})
	if err != nil {
		return 0, 0, err
	}
	took = time.Since(started)
	for k := range startClusters { // one by one, because a list keeps the API server busy for seconds
		c := &rayv1.RayCluster{}
		key := client.ObjectKey{Namespace: metav1.NamespaceDefault, Name: clusterName(k)}
		if err := until(ctx, 5*time.Minute, "the status of "+key.Name, func(ctx context.Context) (bool, error) {
			err := s.Client.Get(ctx, key, c)
			return c.Annotations[v1alpha1.StatusAnnotation] != "", err
		}); err != nil {
			return 0, 0, err
		}
	}
	peak, err = peakMemory(m.Pid())
	return took, peak, err
}

// peakMemory returns the largest resident set that a process had, in MiB.
func peakMemory(pid int) (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	number, _, _ := strings.Cut(strings.TrimSpace(rest), " kB")
	kib, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return 0, fmt.Errorf("read VmHWM of process %d: %w", pid, err)
	}
	return kib / 1024, nil
}

// measureInformers runs newInformersCommand in a process of its own.
func measureInformers(ctx context.Context, s *stack.Stack) (took time.Duration, peak float64, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, 0, err
	}
	started := time.Now()
	cmd := exec.CommandContext(ctx, self, "informers", s.Kubeconfig)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return 0, 0, err
	}
	took = time.Since(started)
	peak, err = strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
	return took, peak, err
}

// newInformersCommand returns a command that runs informers until they have synced, and prints the peak memory in MiB.
func newInformersCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "informers KUBECONFIG",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			config, err := clientcmd.BuildConfigFromFlags("", args[0])
			if err != nil {
				return err
			}
			client, err := kubernetes.NewForConfig(config)
			if err != nil {
				return err
			}
			factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithTransform(state.Trim))
			factory.Core().V1().Pods().Informer()
			factory.Core().V1().Nodes().Informer()
			factory.Start(cmd.Context().Done())
			for kind, synced := range factory.WaitForCacheSync(cmd.Context().Done()) {
				if !synced {
					return fmt.Errorf("informer of %s has not synced", kind)
				}
			}
			peak, err := peakMemory(os.Getpid())
			fmt.Println(peak)
			return err
		},
	}
}
