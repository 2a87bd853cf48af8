package deploy_test

import (
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/cloud/catalog"
)

// extract returns the part of a file that the capture group of a regular expression matches.
func extract(t *testing.T, path, pattern string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if err != nil || match == nil {
		t.Fatalf("%s has no %s: %v", path, pattern, err)
	}
	return match[1]
}

// With Kubernetes 1.34 and without feature discovery, the instance type is the only sign that an EKS node has GPUs.
func TestAgentRunsOnEKS(t *testing.T) {
	affinity := &corev1.Affinity{}
	text := extract(t, "chart/templates/agent.yaml", `(?s) affinity:\n(.*?) *\{\{`)
	if err := yaml.Unmarshal(text, affinity); err != nil {
		t.Fatal(err)
	}
	hasGPUs := map[string]bool{"m5.xlarge": false}
	for _, listed := range catalog.All() {
		hasGPUs[listed.Name] = true
	}
	for instanceType, want := range hasGPUs {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{
			Labels: map[string]string{corev1.LabelInstanceTypeStable: instanceType}}}
		if got, err := nodeaffinity.NewRequiredNodeAffinity(nil, affinity).Match(n); got != want || err != nil {
			t.Errorf("%s: the agent runs: %v, %v; want %v", instanceType, got, err, want)
		}
	}
}

// Bottlerocket ignores NVIDIA_VISIBLE_DEVICES in containers without CAP_SYS_ADMIN, and accepts this mount in its place.
func TestAgentRequestsGPUsByMount(t *testing.T) {
	const path = "chart/templates/agent.yaml"
	volume := extract(t, path, `name: ([\w-]+), mountPath: /var/run/nvidia-container-devices/all\b`)
	extract(t, path, `- name: `+string(volume)+`\s+hostPath: \{path: (/dev/null)\b`)
}

// Maintenance is announced days ahead, and only once. The notice must outlast a weekend without a manager.
func TestQueueKeepsNotices(t *testing.T) {
	for path, pattern := range map[string]string{
		"eks/interruption-queue.yaml":    `MessageRetentionPeriod: (\d+)`,
		"eks/terraform/interruptions.tf": `message_retention_seconds += (\d+)`,
	} {
		seconds, err := strconv.Atoi(string(extract(t, path, pattern)))
		if kept := time.Duration(seconds) * time.Second; err != nil || kept < 3*24*time.Hour {
			t.Errorf("%s keeps notices for %s: %v", path, kept, err)
		}
	}
}
