package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestPlanAndExplain runs the commands for users. At first no manager runs, so that plans are not executed.
func TestPlanAndExplain(t *testing.T) {
	inParallel(t)
	s := newEnv(t)
	s.runCapmgr(t, 0, []string{"nothing to do"}, "plan", "--config", s.ConfigPath())

	s.create(t, gpuRayCluster("default", "wanted", "commands", 2))
	eventually(t, 40*time.Second, "KubeRay to create the 3 pods", func(ctx context.Context) (bool, string, error) {
		pods := &corev1.PodList{}
		err := s.Client.List(ctx, pods, client.MatchingLabels{"ray.io/cluster": "wanted"})
		return len(pods.Items) == 3, fmt.Sprintf("%d", len(pods.Items)), err
	})
	out := s.runCapmgr(t, 1, []string{
		"2 x commands", "launch 2 nodes of commands", "raycluster/default/wanted (queue commands): WaitingForNodes",
	},
		"plan", "--config", s.ConfigPath())
	if again := s.runCapmgr(t, 1, nil, "plan", "--config", s.ConfigPath()); steps(again) != steps(out) {
		t.Errorf("two plans for the same cluster differ:\n%s\n%s", out, again)
	}
	file := filepath.Join(t.TempDir(), "cluster.json.gz")
	s.runCapmgr(t, 0, nil, "snapshot", "--config", s.ConfigPath(), "-o", file)
	if offline := s.runCapmgr(t, 1, nil, "plan", "--snapshot", file); steps(offline) != steps(out) {
		t.Errorf("the plan for a snapshot of the cluster differs from that for the cluster:\n%s\n%s", offline, out)
	}
	var p struct {
		Steps []struct {
			Kind string          `json:"kind"`
			Step json.RawMessage `json:"step"`
		} `json:"steps"`
		Statuses []plan.Status `json:"statuses"`
	}
	text := s.runCapmgr(t, 1, nil, "plan", "--config", s.ConfigPath(), "-o", "json")
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		t.Fatalf("plan -o json: %v:\n%s", err, text)
	}
	var kinds []string
	for _, step := range p.Steps {
		kinds = append(kinds, step.Kind)
	}
	if !slices.Equal(kinds, []string{"CreateCapacityRequest", "LaunchNodes"}) ||
		len(p.Statuses) != 1 || p.Statuses[0].Reason != plan.WaitingForNodes {
		t.Errorf("plan -o json has the steps %v and the statuses %+v", kinds, p.Statuses)
	}
	if l := s.groupHistory(t, "commands"); len(l.launches) > 0 {
		t.Fatalf("the command plan launched instances: %+v", l.launches)
	}
	s.runCapmgr(t, 255, []string{"raycluster default/wanted", "capmgr is not running"}, "explain", "raycluster/wanted")

	advertise := s.holdGPUs(t, "commands")
	manager, err := s.LaunchManager(t.Context(), stack.ManagerProcess)
	if err != nil {
		t.Fatal(err)
	}
	s.waitForReason(t, "default", "wanted", 30*time.Second, plan.WaitingForNodes)
	s.runCapmgr(t, 0, []string{"raycluster/default/wanted in queue commands", "WaitingForNodes", "commands"},
		"explain", "raycluster/wanted")
	s.waitForInstances(t, "commands", 2)
	advertise()
	s.waitForReady(t, "default", "wanted", time.Minute)
	s.waitForReason(t, "default", "wanted", 20*time.Second, plan.Running)
	eventually(t, 20*time.Second, "an empty plan", func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "plan", "--config", s.ConfigPath())
		return status == 0 && strings.HasPrefix(out, "nothing to do\n"),
			fmt.Sprintf("status %d: %s%s", status, out, errOut), err
	})
	s.runCapmgr(t, 1, []string{"It would start in", "pod/default/later: WaitingForNodes", "1 x commands", "$1.006/h"},
		"plan", "--manager-address="+manager.UI, "-f", "testdata/later.yaml")
	// The manager must survive this object, or the rest of the test fails.
	s.runCapmgr(t, 255, []string{"typo: spec.parallelism: a workload may have at most 10000 pods; got 1000000"},
		"plan", "--manager-address="+manager.UI, "-f", "testdata/typo.yaml")
	explanation := s.runCapmgr(t, 0, []string{"Running", "3 pods", "commands", "2.01"}, "explain", "raycluster/wanted")
	worker := s.recorder.Bound("default", "wanted")[0].Pod
	if ofPod := s.runCapmgr(t, 0, nil, "explain", "pod/"+worker); ofPod != explanation {
		t.Errorf("explain of a pod differs from that of its gang, want\n%s\ngot\n%s", explanation, ofPod)
	}
	s.create(t, newPod("default", "alone", "narrow", "1"))
	s.waitForBound(t, "default", "alone")
	s.runCapmgr(t, 0, []string{"pod/default/alone in queue narrow", "Running", "cpu-1"}, "explain", "pod/alone")
	s.create(t, newPod("default", "large", "narrow", "30"))
	eventually(t, 20*time.Second, "the status of pod large", func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "explain", "po/large")
		return status == 0 && strings.Contains(out, "ExceedsLimit"), out + errOut, err
	})
	s.create(t, &corev1.Pod{ObjectMeta: objectMeta("default", "foreign"), Spec: container("c", "1", "1Gi", "").Spec})

	for want, args := range map[string][]string{
		"raycluster default/missing":  {"explain", "raycluster/missing"},
		"pod default/missing":         {"explain", "pod/missing"},
		"raycluster elsewhere/wanted": {"explain", "-n", "elsewhere", "raycluster/wanted"},
		"pod default/foreign":         {"explain", "pod/foreign"}, // another scheduler's
		`kind "daemonset"`:            {"explain", "daemonset/x"},
		"deployment default/missing":  {"explain", "deployment/missing"},
		"statefulset default/missing": {"explain", "sts/missing"},
		`workload named "missing"`:    {"explain", "missing"},
		`"raycluster/"`:               {"explain", "raycluster/"},
	} {
		errOut := s.runCapmgr(t, 255, []string{want}, args...)
		if strings.Count(errOut, "\n") != 1 {
			t.Errorf("capmgr %v: the error has several lines:\n%s", args, errOut)
		}
	}
	s.checkAbandonedInstances(t, manager, "commands")
}

// steps returns the part of a printed plan before the statuses, whose times change.
func steps(plan string) string {
	text, _, _ := strings.Cut(plan, "raycluster/default/wanted (queue")
	return text
}

// runCapmgr runs a command, checks its exit status and returns what it printed: the output, or the error if the status
// is 255.
func (s *testEnv) runCapmgr(t *testing.T, status int, words []string, args ...string) string {
	t.Helper()
	out, errOut, got, err := s.Capmgr(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	if got != status {
		t.Errorf("capmgr %s ended with status %d, want %d:\n%s%s", strings.Join(args, " "), got, status, out, errOut)
	}
	printed, other := out, errOut
	if status == 255 {
		printed, other = errOut, out
	}
	if other != "" {
		t.Errorf("capmgr %s also printed:\n%s", strings.Join(args, " "), other)
	}
	for _, word := range words {
		if !strings.Contains(printed, word) {
			t.Errorf("the output of capmgr %s lacks %q:\n%s", strings.Join(args, " "), word, printed)
		}
	}
	return printed
}
