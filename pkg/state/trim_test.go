package state_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// The cache keeps only the fields of a ReplicaSet that a decision reads.
func TestTrim(t *testing.T) {
	kept := metav1.ObjectMeta{
		Namespace: "ml", Name: "web-1", UID: "u", Labels: map[string]string{"app": "web"},
		OwnerReferences: []metav1.OwnerReference{{Kind: "Deployment"}},
	}
	full := *kept.DeepCopy()
	full.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: "{}"}
	full.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}
	selector := &metav1.LabelSelector{MatchLabels: kept.Labels}
	template := corev1.PodTemplateSpec{Spec: corev1.PodSpec{NodeName: "n"}}
	for name, c := range map[string]struct{ in, want any }{
		"ReplicaSet": {
			&appsv1.ReplicaSet{
				ObjectMeta: *full.DeepCopy(), Spec: appsv1.ReplicaSetSpec{Selector: selector, Template: template},
				Status: appsv1.ReplicaSetStatus{Replicas: 3},
			},
			&appsv1.ReplicaSet{ObjectMeta: kept, Spec: appsv1.ReplicaSetSpec{Selector: selector}},
		},
		"StatefulSet": {
			&appsv1.StatefulSet{
				ObjectMeta: *full.DeepCopy(), Spec: appsv1.StatefulSetSpec{Selector: selector, Template: template},
				Status: appsv1.StatefulSetStatus{Replicas: 3},
			},
			&appsv1.StatefulSet{ObjectMeta: kept, Spec: appsv1.StatefulSetSpec{Selector: selector}, Status: appsv1.StatefulSetStatus{Replicas: 3}},
		},
		"Deployment": {&metav1.PartialObjectMetadata{ObjectMeta: *full.DeepCopy()},
			&metav1.PartialObjectMetadata{ObjectMeta: kept}},
	} {
		got, err := state.Trim(c.in)
		if diff := cmp.Diff(c.want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}

func TestTrimmedSnapshot(t *testing.T) {
	gpu := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2"), "nvidia.com/gpu": resource.MustParse("1")}
	container := func(name string) corev1.Container {
		return corev1.Container{
			Name: name, Image: "ray", Command: []string{"ray"}, Args: []string{"start"},
			Env:           []corev1.EnvVar{{Name: "A", Value: strings.Repeat("x", 10_000)}},
			Resources:     corev1.ResourceRequirements{Requests: gpu, Limits: gpu},
			Ports:         []corev1.ContainerPort{{ContainerPort: 1, HostPort: 2}},
			LivenessProbe: &corev1.Probe{PeriodSeconds: 1},
			VolumeMounts:  []corev1.VolumeMount{{Name: "data", MountPath: "/data"}},
		}
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "a", UID: "u", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
			Annotations: map[string]string{
				corev1.LastAppliedConfigAnnotation: strings.Repeat("x", 10_000),
				v1alpha1.DoNotDisruptAnnotation:    "true",
			},
		},
		Spec: corev1.PodSpec{
			SchedulerName: "capmgr", InitContainers: []corev1.Container{container("init")},
			Containers:   []corev1.Container{container("main")},
			Tolerations:  []corev1.Toleration{{Key: "nvidia.com/gpu", Operator: corev1.TolerationOpExists}},
			NodeSelector: map[string]string{"a": "b"},
			Volumes: []corev1.Volume{
				{
					Name: "token", VolumeSource: corev1.VolumeSource{
						Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{{}}},
					},
				},
				{
					Name: "data", VolumeSource: corev1.VolumeSource{
						PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"},
					},
				},
			},
		},
		Status: corev1.PodStatus{
			Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{
				{Name: "main", AllocatedResources: gpu, ImageID: strings.Repeat("x", 100)},
			},
		},
	}
	snapshotOf := func(p *corev1.Pod) *snapshot.Snapshot {
		c := state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}})
		c.Pods().OnAdd(p, true)
		c.Advance(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC))
		s := c.Snapshot()
		if len(s.Gangs) != 1 {
			t.Fatalf("%d gangs", len(s.Gangs))
		}
		return s
	}
	trimmed, err := state.Trim(pod.DeepCopy())
	if err != nil {
		t.Fatal(err)
	}
	diff := cmp.Diff(snapshotOf(pod), snapshotOf(trimmed.(*corev1.Pod)),
		cmpopts.IgnoreTypes(&corev1.Pod{}), cmpopts.IgnoreUnexported(snapshot.Snapshot{}))
	if diff != "" {
		t.Errorf("-untrimmed +trimmed:\n%s", diff)
	}
	if size := trimmed.(*corev1.Pod).Size(); size > 2_000 {
		t.Errorf("the trimmed pod has %d bytes", size)
	}
}
