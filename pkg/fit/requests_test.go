package fit

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestRequests(t *testing.T) {
	always := corev1.ContainerRestartPolicyAlways
	wants := func(amounts ...string) corev1.ResourceRequirements {
		return corev1.ResourceRequirements{Requests: resourceList(amounts...)}
	}
	cases := map[string]struct {
		spec   corev1.PodSpec
		status corev1.PodStatus
		want   snapshot.Resources
	}{
		"no requests": {spec: corev1.PodSpec{Containers: []corev1.Container{{}}}},
		"sum of containers": {
			spec: corev1.PodSpec{Containers: []corev1.Container{
				{Resources: wants("cpu", "1500m", "memory", "1Gi", "nvidia.com/gpu", "2")},
				{Resources: wants("cpu", "1")},
			}},
			want: snapshot.Resources{MilliCPU: 2500, Memory: 1 << 30, MilliGPU: 2000},
		},
		"small init container": {
			spec: corev1.PodSpec{
				InitContainers: []corev1.Container{
					{Name: "wait-gcs-ready", Resources: wants("cpu", "200m", "memory", "256Mi")},
				},
				Containers: []corev1.Container{
					{Resources: wants("cpu", "4", "memory", "16Gi", "nvidia.com/gpu", "1")},
				},
			},
			want: snapshot.Resources{MilliCPU: 4000, Memory: 16 << 30, MilliGPU: 1000},
		},
		"large init container": {
			spec: corev1.PodSpec{
				InitContainers: []corev1.Container{{Resources: wants("cpu", "6", "memory", "1Gi")}},
				Containers:     []corev1.Container{{Resources: wants("cpu", "4", "memory", "2Gi")}},
			},
			want: snapshot.Resources{MilliCPU: 6000, Memory: 2 << 30},
		},
		"sidecar": {
			spec: corev1.PodSpec{
				InitContainers: []corev1.Container{
					{RestartPolicy: &always, Resources: wants("cpu", "1")},
					{Resources: wants("cpu", "2")},
				},
				Containers: []corev1.Container{{Resources: wants("cpu", "1")}},
			},
			want: snapshot.Resources{MilliCPU: 3000},
		},
		"overhead": {
			spec: corev1.PodSpec{
				Containers: []corev1.Container{{Resources: wants("cpu", "1")}},
				Overhead:   resourceList("cpu", "250m", "memory", "128Mi"),
			},
			want: snapshot.Resources{MilliCPU: 1250, Memory: 128 << 20},
		},
		"other devices": {
			spec: corev1.PodSpec{
				Containers: []corev1.Container{{Resources: wants("amd.com/gpu", "1", "nvidia.com/mig-x", "1")}},
			},
		},
		"MIG devices": {
			spec: corev1.PodSpec{Containers: []corev1.Container{
				{Resources: wants("nvidia.com/mig-1g.5gb", "2", "nvidia.com/mig-3g.20gb", "1")}}},
			want: snapshot.Resources{MilliGPU: 5000},
		},
		"pod-level requests": {
			spec: corev1.PodSpec{
				Resources:  &corev1.ResourceRequirements{Requests: resourceList("cpu", "8")},
				Containers: []corev1.Container{{Resources: wants("cpu", "1", "memory", "1Gi")}},
			},
			want: snapshot.Resources{MilliCPU: 8000, Memory: 1 << 30},
		},
		"resize in progress": {
			spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Resources: wants("cpu", "1")}}},
			status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
				Name: "c", Resources: &corev1.ResourceRequirements{Requests: resourceList("cpu", "3")},
				AllocatedResources: resourceList("cpu", "3"),
			}}},
			want: snapshot.Resources{MilliCPU: 3000},
		},
		"large request does not overflow": {
			spec: corev1.PodSpec{
				Containers: []corev1.Container{
					{Resources: wants("cpu", "9E", "memory", "9E", "nvidia.com/gpu", "9E")},
					{Resources: wants("cpu", "9E", "memory", "9E")},
				},
			},
			want: snapshot.Resources{MilliCPU: maxAmount, Memory: maxAmount, MilliGPU: maxAmount},
		},
		"negative request": {
			spec: corev1.PodSpec{Containers: []corev1.Container{{Resources: wants("cpu", "-1", "memory", "-1Gi")}}},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			if got := Requests(&corev1.Pod{Spec: tc.spec, Status: tc.status}); got != tc.want {
				t.Errorf("Requests: got %+v, want %+v", got, tc.want)
			}
		})
	}
}
