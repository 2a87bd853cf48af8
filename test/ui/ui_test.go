package ui

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/localcluster"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestManager opens the page of a manager on a local control plane, creates a workload that cannot start, reads why,
// and restarts the manager.
func TestManager(t *testing.T) {
	p := openTab(t)
	ctrl.SetLogger(logr.Discard())
	s := startStack(t)
	manager, address := startManager(t, s, "first", "")
	page := servePage(t, s, address, s.Kubeconfig)
	p.show(t, page, desktop) // which gets the cookie
	page, _, _ = strings.Cut(page, "?")
	p.await(t, "the queues", `document.getElementById("queues").innerText.includes("team-b")`)

	raycluster, err := os.ReadFile(filepath.Join(s.Root, "deploy", "kind", "raycluster.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	apply := func(manifest string) {
		t.Helper()
		if err := s.ApplyText(t.Context(), manifest); err != nil {
			t.Fatal(err)
		}
	}
	apply(string(raycluster))
	p.await(t, "the nodes that are launched", `document.getElementById("nodes").innerText.includes("booting for train")`)
	p.await(t, "the start of the RayCluster",
		`document.getElementById("activity").innerText.includes("Started train on 4 GPUs")`)

	pod := createOversizedPod(t, s, p)
	apply(strings.NewReplacer("name: train", "name: evaluate", "eplicas: 4", "eplicas: 6").Replace(string(raycluster)))
	p.await(t, "the second RayCluster to wait",
		`document.getElementById("problems").innerText.includes("Queue team-a uses 4 GPUs and is limited to 8 GPUs")`)
	status, problem, code, err := s.Capmgr(t.Context(), "status", "--manager-address="+address)
	if err != nil || code != 0 || !strings.Contains(status, pod.Name+" exceeds the limit of queue team-b") {
		t.Errorf("capmgr status: %v, status %d, %s\n%s", err, code, problem, status)
	}
	t.Logf("capmgr status:\n%s", status)

	p.show(t, page+"workloads/default/raycluster/evaluate", desktop)
	p.await(t, "what would make it start sooner",
		`document.getElementById("workload-changes").innerText.includes("Begin with 3 workers")`)

	p.show(t, page+"workloads/default/pod/"+pod.Name, desktop)
	const explained = `["team-b", "4 GPUs"].every(fact => document.querySelector(".answer").innerText.includes(fact))`
	p.await(t, "the explanation", explained)

	p.execute(t, `document.notReloaded = true`)
	if err := manager.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	p.await(t, "the page to say that it is old",
		`document.getElementById("live").innerText.startsWith("Not live since")`)
	startManager(t, s, "second", address)
	p.await(t, "the page to be live again",
		`document.notReloaded && document.getElementById("live").innerText.startsWith("Live")`)
	p.await(t, "the explanation", explained)
}

// createOversizedPod creates a pod that exceeds the limit of its queue, and checks that the page says so within a
// second of its status. On a busy machine, not every attempt has to succeed.
func createOversizedPod(t *testing.T, s *stack.Stack, p tab) *corev1.Pod {
	t.Helper()
	const attempts = 5
	for k := 1; ; k++ {
		pod := newPod(fmt.Sprintf("oversized-%d", k), "team-b", 6) // the limit of the queue is 4
		if err := s.Client.Create(t.Context(), pod); err != nil {
			t.Fatal(err)
		}
		decided := awaitStatus(t, s, pod)
		p.await(t, "the problem", fmt.Sprintf(`document.getElementById("problems").innerText.includes(%q)`, pod.Name))
		late := time.Since(decided)
		t.Logf("the page showed the problem %s after the pod had its status", late)
		if late <= time.Second {
			return pod
		}
		if k == attempts {
			t.Fatalf("in %d attempts, the page took longer than a second", attempts)
		}
		if err := s.Client.Delete(t.Context(), pod); err != nil {
			t.Fatal(err)
		}
	}
}

func startStack(t *testing.T) *stack.Stack {
	t.Helper()
	s, err := stack.Start(t.Context(), stack.Options{Dir: filepath.Join(t.TempDir(), "cluster")})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// startManager starts the manager, with /ui at an address; "" for a free one.
func startManager(t *testing.T, s *stack.Stack, name, address string) (*stack.Manager, string) {
	t.Helper()
	if address == "" {
		port, err := localcluster.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		address = fmt.Sprintf("127.0.0.1:%d", port)
	}
	m, err := s.LaunchProgram(t.Context(), name,
		filepath.Join(s.Root, "_output", "bin", "capmgr"), "--ui-bind-address="+address)
	if err != nil {
		t.Fatal(err)
	}
	if err := m.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	leads := func(ctx context.Context) (bool, error) { // it is ready before that
		_, _, code, err := s.Capmgr(ctx, "status", "--manager-address="+address)
		return code == 0, err
	}
	if err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, timeout, true, leads); err != nil {
		t.Fatalf("wait for the first decision: %v", err)
	}
	return m, address
}

// servePage runs `capmgr ui` with a kubeconfig, and returns the address that it prints.
func servePage(t *testing.T, s *stack.Stack, manager, kubeconfig string) (page string) {
	t.Helper()
	p, err := s.StartProcess(t.Context(), localcluster.ProcessSpec{
		Name: "ui-" + filepath.Base(kubeconfig), Path: filepath.Join(s.Root, "_output", "bin", "capmgr"),
		Env:  []string{"KUBECONFIG=" + kubeconfig},
		Args: []string{"ui", "--no-browser", "--manager-address=" + manager},
	})
	if err != nil {
		t.Fatal(err)
	}
	printed := func(context.Context) (bool, error) {
		text, err := os.ReadFile(p.LogPath)
		if err != nil {
			return false, err
		}
		_, rest, found := strings.Cut(string(text), "The page is at ")
		page, _, _ = strings.Cut(rest, " ")
		return found && strings.HasSuffix(rest, "\n"), nil
	}
	if err := wait.PollUntilContextTimeout(t.Context(), 50*time.Millisecond, timeout, true, printed); err != nil {
		t.Fatalf("wait for the address of the page: %v", err)
	}
	return page
}

func newPod(name, queue string, gpus int64) *corev1.Pod {
	requests := corev1.ResourceList{"nvidia.com/gpu": *resource.NewQuantity(gpus, resource.DecimalSI)}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, Labels: map[string]string{v1alpha1.QueueLabel: queue},
		},
		Spec: corev1.PodSpec{
			SchedulerName: "capmgr", Containers: []corev1.Container{{Name: "main", Image: "example.com/train",
				Resources: corev1.ResourceRequirements{Requests: requests, Limits: requests}}},
		},
	}
}

// awaitStatus waits until capmgr has written why a pod does not run, and returns when it saw that.
func awaitStatus(t *testing.T, s *stack.Stack, pod *corev1.Pod) time.Time {
	t.Helper()
	w, err := s.Client.Watch(t.Context(), &corev1.PodList{}, client.InNamespace(pod.Namespace))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	for event := range w.ResultChan() {
		if p, ok := event.Object.(*corev1.Pod); ok && p.Name == pod.Name && len(p.Status.Conditions) > 0 {
			return time.Now()
		}
	}
	t.Fatal("the pod has no status")
	return time.Time{}
}
