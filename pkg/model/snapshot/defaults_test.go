package snapshot_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestPodLevelRequests(t *testing.T) {
	type list = corev1.ResourceList
	two, twelve, memory := resource.MustParse("2"), resource.MustParse("12"), resource.MustParse("40Gi")
	cases := map[string]struct {
		requests, containerLimits, want list
	}{
		"only limits":              {nil, nil, list{"cpu": twelve, "memory": memory}},
		"a request of the pod":     {list{"cpu": two}, nil, list{"cpu": two, "memory": memory}},
		"a limit of the container": {nil, list{"cpu": two, "nvidia.com/gpu": two}, list{"cpu": two, "memory": memory}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			shared := corev1.PodSpec{
				Resources:  &corev1.ResourceRequirements{Limits: list{"cpu": twelve, "memory": memory}, Requests: tc.requests},
				Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Limits: tc.containerLimits}}},
			}
			before, spec := shared.DeepCopy(), shared
			snapshot.SetDefaultRequests(&spec)
			if got := spec.Resources.Requests; !equality.Semantic.DeepEqual(got, tc.want) {
				t.Errorf("got %v, want %v", got, tc.want)
			}
			if !equality.Semantic.DeepEqual(before, &shared) {
				t.Errorf("the shared spec was changed to %v", shared)
			}
		})
	}
}
