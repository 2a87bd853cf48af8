package ray

import (
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Without bounding these quantities, decoding or the first comparison would never finish.
func TestAbsurdQuantities(t *testing.T) {
	for text, want := range map[string]string{
		"1E2000000000": "1P", "184E6714073709551616": "1P", "0e999": "1P", "1E-2000000000": "0", "-1e999": "1P",
		"1E3": "1E3", "5Ei": "5Ei", "5E": "5E", "0.5": "500m", "100m": "100m",
	} {
		list := map[string]any{"cpu": text}
		container := map[string]any{"name": "ray", "resources": map[string]any{"limits": list}}
		template := map[string]any{"spec": map[string]any{"containers": []any{container}}}
		cluster := map[string]any{"headGroupSpec": map[string]any{"template": template}}
		for kind, spec := range map[string]map[string]any{
			"RayCluster": cluster, "RayJob": {"rayClusterSpec": cluster}, "RayService": {"rayClusterConfig": cluster},
		} {
			list["cpu"] = text
			u := &unstructured.Unstructured{Object: map[string]any{"kind": kind, "spec": spec}}
			if got := headOf(t, kind, u).Template.Spec.Containers[0].Resources.Limits.Cpu().String(); got != want {
				t.Errorf("%s with %s: got %s, want %s", kind, text, got, want)
			}
		}
	}
}

func headOf(t *testing.T, kind string, u *unstructured.Unstructured) *rayv1.HeadGroupSpec {
	t.Helper()
	var head *rayv1.HeadGroupSpec
	var err error
	switch kind {
	case "RayCluster":
		var rc *rayv1.RayCluster
		if rc, err = DecodeCluster(u); err == nil {
			head = &rc.Spec.HeadGroupSpec
		}
	case "RayJob":
		var j *rayv1.RayJob
		if j, err = DecodeJob(u); err == nil {
			head = &j.Spec.RayClusterSpec.HeadGroupSpec
		}
	default:
		var s *rayv1.RayService
		if s, err = DecodeService(u); err == nil {
			head = &s.Spec.RayClusterSpec.HeadGroupSpec
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return head
}
