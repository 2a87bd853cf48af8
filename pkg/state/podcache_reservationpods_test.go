package state_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
)

func reservationPod(group string) *corev1.Pod {
	p := pendingPod("gpu-reservation-" + group)
	p.Namespace, p.Labels = sharing.ReservationNamespace, map[string]string{v1alpha1.GPUGroupLabel: group}
	gpu := corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")}
	p.Spec = corev1.PodSpec{NodeName: "n", SchedulerName: corev1.DefaultSchedulerName,
		Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: gpu, Limits: gpu}}}}
	return p
}

// boundByKAI returns a pod that KAI Scheduler has bound, with a fraction of the GPU of each given group.
func boundByKAI(name, part string, groups ...string) *corev1.Pod {
	p := pendingPod(name)
	p.Annotations = map[string]string{v1alpha1.GPUFractionAnnotation: part, sharing.KAIConfigMapAnnotation: name}
	p.Labels = map[string]string{v1alpha1.GPUGroupLabel: groups[0]}
	if len(groups) == 2 {
		p.Annotations[v1alpha1.GPUFractionDevicesAnnotation] = "2"
		p.Labels = map[string]string{"runai-gpu-group/" + groups[0]: groups[0],
			"runai-gpu-group/" + groups[1]: groups[1]}
	}
	p.Spec = corev1.PodSpec{NodeName: "n", SchedulerName: "kai-scheduler",
		Containers: []corev1.Container{{Name: "main"}}}
	return p
}

// The GPU of a reservation pod is counted once, and is released when the last pod that shares it is gone.
func TestReservationPodsOfKAI(t *testing.T) {
	type result struct {
		Free           int64
		Groups, Unused int // These count the GPU groups of the sharing pods, and the holders to delete.
		Idle           bool
	}
	half, other := boundByKAI("half", "0.5", "g"), boundByKAI("other", "0.5", "g")
	for name, tc := range map[string]struct {
		schedulers    []string
		pods, removed []*corev1.Pod
		want          result
	}{
		"two halves": {pods: []*corev1.Pod{half, other, reservationPod("g")}, want: result{Free: 3000, Groups: 2}},
		"parts of two GPUs": {want: result{Free: 3500, Groups: 2},
			pods: []*corev1.Pod{reservationPod("g"), boundByKAI("both", "0.25", "g", "h"), reservationPod("h")}},
		"the pods have ended": {pods: []*corev1.Pod{reservationPod("g"), half}, removed: []*corev1.Pod{half},
			want: result{Free: 3000, Unused: 1, Idle: true}},
		"the reservation pod is gone": {pods: []*corev1.Pod{reservationPod("g"), half},
			removed: []*corev1.Pod{reservationPod("g")}, want: result{Free: 3500}},
		"a request that capmgr cannot read": {pods: []*corev1.Pod{reservationPod("g"), boundByKAI("odd", "1", "g")},
			want: result{Free: 3000}},
		"KAI Scheduler runs beside capmgr": {schedulers: []string{"capmgr"}, pods: []*corev1.Pod{reservationPod("g")},
			want: result{Free: 3000}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, func(config *v1alpha1.Config) {
				config.SchedulerNames = []string{"capmgr", "kai-scheduler"}
				if tc.schedulers != nil {
					config.SchedulerNames = tc.schedulers
				}
			})
			n := node("n")
			n.CreationTimestamp = metav1.NewTime(noon)
			n.Status.Allocatable[v1alpha1.GPUResource] = resource.MustParse("4")
			c.Nodes().OnAdd(n, false)
			for _, p := range tc.pods {
				c.Pods().OnAdd(p, false)
				c.Advance(noon)
			}
			for _, p := range tc.removed {
				c.Pods().OnDelete(p)
			}
			c.Advance(noon)
			has := c.Snapshot().Nodes[0]
			got := result{Free: has.Free().MilliGPU, Unused: len(c.UnusedGPUHolders()), Idle: !has.IdleSince.IsZero()}
			for _, p := range has.Pods {
				got.Groups += len(p.Sharing.Groups)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" || len(has.UnheldGPUs) > 0 {
				t.Errorf("GPUs without a holder: %v (-want +got):\n%s", has.UnheldGPUs, diff)
			}
		})
	}
}
