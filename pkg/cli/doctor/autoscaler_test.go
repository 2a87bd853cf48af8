package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

func TestAutoscaler(t *testing.T) {
	forbidden := errors.New("forbidden")
	for name, tc := range map[string]struct {
		mode   v1alpha1.AutoscalerMode
		found  string
		err    error
		groups int
		want   string
	}{
		"Karpenter":          {found: "Karpenter", want: "has a NodePool, so capmgr expects Karpenter to add nodes for all pods"},
		"Cluster Autoscaler": {mode: v1alpha1.AutoscalerAuto, found: "Cluster Autoscaler", want: "status ConfigMap of Cluster Autoscaler"},
		"node groups":        {found: "Karpenter", groups: 1, want: "add nodes for pods without GPUs"},
		"enabled":            {mode: v1alpha1.AutoscalerEnabled, err: forbidden, want: "is Enabled, so capmgr expects an autoscaler"},
		"disabled":           {mode: v1alpha1.AutoscalerDisabled, found: "Karpenter", want: "does not expect Karpenter"},
		"unknown":            {err: forbidden, want: "forbidden"},
	} {
		t.Run(name, func(t *testing.T) {
			d := &Doctor{
				Config:         &v1alpha1.Config{ExternalAutoscaler: tc.mode, NodeGroups: make([]v1alpha1.NodeGroup, tc.groups)},
				API:            fake.NewClientBuilder().WithScheme(runtime.NewScheme()).Build(),
				FindAutoscaler: func(context.Context) (string, error) { return tc.found, tc.err },
			}
			findings, err := d.checkAutoscaler(t.Context())
			got := fmt.Sprint(findings, err)
			if !strings.Contains(got, tc.want) || !strings.Contains(got, "externalAutoscaler") || !(Report{Findings: findings}).OK() {
				t.Errorf("got %s, want information with %q and the setting", got, tc.want)
			}
		})
	}
	if passed := newSetup(t).run(t).Passed; !slices.Contains(passed, noAutoscaler) {
		t.Errorf("the report does not say that no autoscaler is assumed: %q", passed)
	}
}

func TestGPUPoolsBesideTheConfiguration(t *testing.T) {
	const leftOut, noTaint, taint = "is not in the configuration", "has no taint", "{key: nvidia.com/gpu, effect: NoSchedule}"
	launching := func(pool string) []v1alpha1.NodeGroup {
		return []v1alpha1.NodeGroup{{Provider: v1alpha1.ProviderKarpenter, Karpenter: &v1alpha1.KarpenterNodeGroup{NodePool: pool}}}
	}
	selecting := func(label string) (groups []v1alpha1.NodeGroup) {
		if err := yaml.Unmarshal([]byte("[{provider: unschedulable-pods, unschedulablePods: {nodeSelector: {"+label+"}}}]"), &groups); err != nil {
			t.Fatal(err)
		}
		return groups
	}
	for name, tc := range map[string]struct {
		family, taints, spec string
		groups               []v1alpha1.NodeGroup
		want                 []string
	}{
		"configured":              {"g5", "", "", launching("ml"), nil},
		"left out":                {"g5", taint, "", launching("other"), []string{leftOut}},
		"left out, weak taint":    {"g5", "{key: a, effect: PreferNoSchedule}", "", launching("other"), []string{leftOut, noTaint}},
		"no node groups":          {"g5", "", "", nil, []string{noTaint}},
		"no GPUs":                 {"m5", "", "", launching("other"), nil},
		"limited to no GPUs":      {"g5", "", "limits: {nvidia.com/gpu: 0}", launching("other"), nil},
		"fixed size":              {"g5", "", "replicas: 2", launching("other"), nil},
		"unknown instance type":   {"g99", taint, "", launching("other"), []string{leftOut}},
		"selected by name":        {"g5", "", "", selecting("karpenter.sh/nodepool: ml"), []string{noTaint}},
		"selected by label":       {"g5", taint, "", selecting("team: vision"), nil},
		"selected by type":        {"g5", taint, "", selecting("node.kubernetes.io/instance-type: g5.xlarge"), nil},
		"other name is selected":  {"g5", taint, "", selecting("karpenter.sh/nodepool: other"), []string{leftOut}},
		"other label is selected": {"g5", taint, "", selecting("pool: ml"), []string{leftOut}},
		"other type is selected":  {"g5", taint, "", selecting("node.kubernetes.io/instance-type: g6.xlarge"), []string{leftOut}},
	} {
		t.Run(name, func(t *testing.T) {
			pool := &unstructured.Unstructured{}
			err := yaml.Unmarshal(fmt.Appendf(nil, `
apiVersion: karpenter.sh/v1
kind: NodePool
metadata: {name: ml}
spec:
  %s
  template:
    metadata: {labels: {team: vision}}
    spec:
      nodeClassRef: {group: karpenter.k8s.aws, kind: EC2NodeClass, name: default}
      requirements: [{key: karpenter.k8s.aws/instance-family, operator: In, values: [%s]}]
      taints: [%s]
`, tc.spec, tc.family, tc.taints), pool)
			if err != nil {
				t.Fatal(err)
			}
			d := &Doctor{
				Config:         &v1alpha1.Config{NodeGroups: tc.groups},
				API:            fake.NewClientBuilder().WithScheme(runtime.NewScheme()).WithObjects(pool).Build(),
				FindAutoscaler: func(context.Context) (string, error) { return "Karpenter", nil },
			}
			findings, err := d.checkAutoscaler(t.Context())
			if err != nil || !slices.EqualFunc(findings[1:], tc.want, func(f Finding, want string) bool {
				return f.Object == "nodepool/ml" && strings.Contains(f.Message, want)
			}) {
				t.Errorf("got %+v, %v, want %q", findings, err, tc.want)
			}
		})
	}
}
