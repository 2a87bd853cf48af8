package fit

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func g5() NodeTemplate {
	return NodeTemplate{
		InstanceType: "g5.xlarge", Zone: "us-east-1a",
		Labels:      map[string]string{"team": "ray", corev1.LabelArchStable: "arm64"},
		Taints:      []corev1.Taint{{Key: "nvidia.com/gpu", Value: "present", Effect: corev1.TaintEffectNoSchedule}},
		Allocatable: snapshot.Resources{MilliCPU: 3920, Memory: 14 << 30, MilliGPU: 1000},
		MaxPods:     58,
		Others:      resourceList("ephemeral-storage", "80Gi"),
	}
}

func TestTemplate(t *testing.T) {
	n := Template("g5-0", g5())
	if diff := cmp.Diff(n, Template("g5-0", g5())); diff != "" {
		t.Errorf("got another node for the same name and template (-first +second):\n%s", diff)
	}
	want := map[string]string{
		"kubernetes.io/hostname": "g5-0", "kubernetes.io/os": "linux", "kubernetes.io/arch": "arm64", "team": "ray",
		"node.kubernetes.io/instance-type": "g5.xlarge", "beta.kubernetes.io/instance-type": "g5.xlarge",
		"topology.kubernetes.io/zone": "us-east-1a", "failure-domain.beta.kubernetes.io/zone": "us-east-1a",
		"topology.ebs.csi.aws.com/zone": "us-east-1a",
	}
	if diff := cmp.Diff(want, n.Labels); diff != "" {
		t.Errorf("labels (-want +got):\n%s", diff)
	}
	got, pods := Allocatable(n)
	if got != g5().Allocatable || pods != 58 {
		t.Errorf("allocatable: got %v and %d pods", got, pods)
	}
	if NodeClass(n) != NodeClass(Template("g5-1", g5())) {
		t.Error("nodes of the same template have different classes")
	}
	other := g5()
	n.Spec.Taints[0].Value, n.Labels["team"] = "x", "x"
	if diff := cmp.Diff(g5(), other); diff != "" {
		t.Errorf("the template was changed:\n%s", diff)
	}
	bare := Template("cpu", NodeTemplate{})
	if _, has := bare.Status.Allocatable["nvidia.com/gpu"]; has || bare.Labels[corev1.LabelTopologyZone] != "" {
		t.Errorf("without GPUs and zone: got %v", bare)
	}
	if _, has := bare.Labels[corev1.LabelTopologyZone]; has {
		t.Error("without zone: the node has a zone label")
	}
}

func TestTemplatesFollowEveryChange(t *testing.T) {
	other := reflect.ValueOf(NodeTemplate{
		InstanceType: "g5.xlarge", Zone: "a", Labels: map[string]string{"team": "a"}, Taints: []corev1.Taint{{Key: "gpu"}},
		Allocatable: snapshot.Resources{MilliCPU: 1}, MaxPods: 1, Others: resourceList("efa", "1"),
		DeclaredFeatures: []string{"Feature"},
	})
	isReused := func(changed NodeTemplate, devices ...*resourcev1.ResourceSlice) bool {
		templates := Templates{}
		first, _ := templates.Get("gpu", NodeTemplate{}, nil)
		second, _ := templates.Get("gpu", changed, devices)
		return first == second
	}
	if !isReused(NodeTemplate{}) {
		t.Error("an equal template got a new node")
	}
	if isReused(NodeTemplate{}, &resourcev1.ResourceSlice{}) {
		t.Error("the node was reused for other devices")
	}
	for k := range other.NumField() {
		var changed NodeTemplate
		if reflect.ValueOf(&changed).Elem().Field(k).Set(other.Field(k)); isReused(changed) {
			t.Errorf("the node was reused after a change of %s", other.Type().Field(k).Name)
		}
	}
}
