package deploy_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// devicePluginNodes is the node affinity of the device plugin in NVIDIA's chart nvidia-device-plugin 0.20.0. Node
// Feature Discovery sets the first two labels, and does not tolerate the taint of our nodes.
var devicePluginNodes = &corev1.Affinity{
	NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
		NodeSelectorTerms: []corev1.NodeSelectorTerm{
			{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{
						Key:      "feature.node.kubernetes.io/pci-10de.present",
						Operator: corev1.NodeSelectorOpIn, Values: []string{"true"},
					},
				},
			},
			{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{
						Key:      "feature.node.kubernetes.io/cpu-model.vendor_id",
						Operator: corev1.NodeSelectorOpIn, Values: []string{"NVIDIA"},
					},
				},
			},
			{
				MatchExpressions: []corev1.NodeSelectorRequirement{
					{Key: "nvidia.com/gpu.present", Operator: corev1.NodeSelectorOpIn, Values: []string{"true"}},
				},
			},
		}}},
}

// TestDevicePluginRuns checks that the device plugin runs on the nodes that the guides create with Kubernetes 1.34,
// whose images set no NVIDIA label. Otherwise, capmgr would launch nodes that never offer GPUs.
func TestDevicePluginRuns(t *testing.T) {
	terraform, err := os.ReadFile("eks/terraform/main.tf")
	if err != nil {
		t.Fatal(err)
	}
	flag := regexp.MustCompile(`--node-labels=([^"]+)"`).FindSubmatch(terraform)
	if flag == nil {
		t.Fatal("the Terraform module sets no labels")
	}
	labels := map[string]string{}
	for label := range strings.SplitSeq(string(flag[1]), ",") {
		key, value, _ := strings.Cut(label, "=")
		labels[key] = value
	}
	nodes := map[string]map[string]string{"Terraform": labels}

	type eksctl struct {
		NodeGroups []struct {
			Name   string            `json:"name"`
			Labels map[string]string `json:"labels"`
		} `json:"nodeGroups"`
	}
	for _, g := range decodeLoosely[eksctl](t, "eks/eksctl.yaml").NodeGroups {
		nodes["eksctl "+g.Name] = g.Labels
	}
	if len(nodes) != 3 {
		t.Errorf("got node groups %v, want 3", nodes)
	}
	for name, labels := range nodes {
		n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: labels}}
		if runs, err := nodeaffinity.NewRequiredNodeAffinity(nil, devicePluginNodes).Match(n); !runs || err != nil {
			t.Errorf("%s: the device plugin does not run on nodes with the labels %v: %v", name, labels, err)
		}
	}
}
