package podrunner

import (
	"os/exec"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/test/framework/rayguard"
)

func TestEnvironment(t *testing.T) {
	field := func(path string) *corev1.EnvVarSource {
		return &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: path}}
	}
	p := &pod{runner: &Runner{}, object: &corev1.Pod{}}
	p.object.Labels = map[string]string{"ray.io/cluster": "train"}
	env, err := p.environment(t.Context(), corev1.Container{Env: []corev1.EnvVar{
		{Name: "CLUSTER", ValueFrom: field("metadata.labels['ray.io/cluster']")},
		{Name: "IP", ValueFrom: field("status.podIP")},
		{Name: "TEXT", Value: "$(CLUSTER) $(IP) $(UNKNOWN) $$(IP)"},
		{Name: "HOME", Value: "/elsewhere"},
		{Name: "RAY_USAGE_STATS_ENABLED", Value: "1"},
	}}, "10.244.1.2")
	if err != nil {
		t.Fatal(err)
	}
	got := (&exec.Cmd{Env: env}).Environ() // keeps only the last value of each variable
	for _, want := range append(rayguard.Env(homeInPod), "TEXT=train 10.244.1.2 $(UNKNOWN) $(IP)") {
		if !slices.Contains(got, want) {
			t.Errorf("%s is missing in %q", want, got)
		}
	}
}
