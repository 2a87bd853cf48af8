package models

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestMismatch(t *testing.T) {
	for _, c := range []struct {
		model, instanceType, product string
		isRuledOut                   bool
	}{
		{"A10G", "g5.xlarge", "", false},
		{"A10G", "g6.xlarge", "", true},
		{"L4", "", "NVIDIA-L40S", true},
		{"L4", "", "NVIDIA-L4-SHARED", false},
		{"A100", "p4de.24xlarge", "", false},
		{"A100-80G", "p4d.24xlarge", "", true},
		{"A100-80G", "", "NVIDIA-A100-SXM4-80GB", false},
		{"RTX-PRO-6000", "g5.xlarge", "", true},
		{"A10G", "g99.xlarge", "", false},
		{"Z1", "g6.xlarge", "", false},
	} {
		got := Mismatch(c.model, map[string]string{corev1.LabelInstanceTypeStable: c.instanceType, "nvidia.com/gpu.product": c.product})
		if (got != "") != c.isRuledOut {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
