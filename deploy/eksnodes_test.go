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
)

// partOf returns the text of a file that the group of a regular expression matches.
func partOf(t *testing.T, path, pattern string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if err != nil || match == nil {
		t.Fatalf("%s has no %s: %v", path, pattern, err)
	}
	return match[1]
}

// With Kubernetes 1.34 and without feature discovery, only the instance type says that a node of EKS has GPUs.
func TestAgentRunsOnEKS(t *testing.T) {
	affinity := &corev1.Affinity{}
	text := partOf(t, "chart/templates/agent.yaml", `(?s) affinity:\n(.*?) *\{\{`)
	if err := yaml.Unmarshal(text, affinity); err != nil {
		t.Fatal(err)
	}
	for instanceType, want := range map[string]bool{"g5.xlarge": true, "g5.48xlarge": true, "m5.xlarge": false} {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{
			Labels: map[string]string{corev1.LabelInstanceTypeStable: instanceType}}}
		if got, err := nodeaffinity.NewRequiredNodeAffinity(nil, affinity).Match(n); got != want || err != nil {
			t.Errorf("%s: the agent runs: %v, %v; want %v", instanceType, got, err, want)
		}
	}
}

// Maintenance is announced days ahead, and only once. The notice must outlast a weekend without a manager.
func TestQueueKeepsNotices(t *testing.T) {
	for path, pattern := range map[string]string{
		"eks/interruption-queue.yaml":    `MessageRetentionPeriod: (\d+)`,
		"eks/terraform/interruptions.tf": `message_retention_seconds += (\d+)`,
	} {
		seconds, err := strconv.Atoi(string(partOf(t, path, pattern)))
		if kept := time.Duration(seconds) * time.Second; err != nil || kept < 3*24*time.Hour {
			t.Errorf("%s keeps notices for %s: %v", path, kept, err)
		}
	}
}
