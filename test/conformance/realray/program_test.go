package realray

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// startRayCluster creates a RayCluster, waits until its head is ready, and returns the head.
func (e *env) startRayCluster(t *testing.T, rc *rayv1.RayCluster) *corev1.Pod {
	t.Helper()
	must(t, e.Client.Create(t.Context(), rc))
	e.await(t, "the head to be ready", func(ctx context.Context) (bool, error) {
		err := e.Client.Get(ctx, client.ObjectKeyFromObject(rc), rc)
		return meta.IsStatusConditionTrue(rc.Status.Conditions, string(rayv1.HeadPodReady)), err
	})
	head := &corev1.Pod{}
	must(t, e.Client.Get(t.Context(), client.ObjectKey{Namespace: rc.Namespace, Name: rc.Status.Head.PodName}, head))
	return head
}

// program is a Python program that runs in a pod.
type program struct {
	output string // path of the file with its output
	exited chan struct{}
}

// startProgram runs a module of the directory programs in a pod. It runs until it exits or the pod ends.
func (e *env) startProgram(t *testing.T, pod *corev1.Pod, module string) *program {
	t.Helper()
	p := &program{output: filepath.Join(t.TempDir(), "output"), exited: make(chan struct{})}
	output, err := os.Create(p.output)
	must(t, err)
	defer output.Close()
	cmd, err := e.pods.Command(pod, "python", "-u", "-m", module)
	must(t, err)
	cmd.Stdout, cmd.Stderr = output, output
	must(t, cmd.Start())
	go func() {
		_ = cmd.Wait() // awaitLine reports an early exit
		close(p.exited)
	}()
	t.Cleanup(func() {
		if t.Failed() {
			text, _ := os.ReadFile(p.output)
			t.Logf("output of the program:\n%s", text)
		}
	})
	return p
}

// awaitLine waits until a program has printed a line, and returns when it saw that line.
func (e *env) awaitLine(t *testing.T, p *program, line string) time.Time {
	t.Helper()
	e.await(t, fmt.Sprintf("the program to print %q", line), func(context.Context) (bool, error) {
		var exited error
		select {
		case <-p.exited:
			exited = errors.New("it has exited")
		default:
		}
		text, err := os.ReadFile(p.output)
		if slices.Contains(strings.Split(string(text), "\n"), line) {
			return true, nil
		}
		return false, errors.Join(err, exited)
	})
	return time.Now()
}
