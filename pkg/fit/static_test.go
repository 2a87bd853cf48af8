package fit

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// TestStatic has a pod with a volume in one zone. The plugins find it in objects that no informer delivered.
func TestStatic(t *testing.T) {
	const zone = corev1.LabelTopologyZone
	class := "fast"
	checker, err := NewStatic([]runtime.Object{
		&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: class}},
		&corev1.PersistentVolume{
			ObjectMeta: metav1.ObjectMeta{Name: "disk"}, Spec: corev1.PersistentVolumeSpec{StorageClassName: class,
				ClaimRef: &corev1.ObjectReference{Namespace: "ml", Name: "data", UID: "claim"},
				NodeAffinity: &corev1.VolumeNodeAffinity{
					Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
						MatchExpressions: []corev1.NodeSelectorRequirement{
							{Key: zone, Operator: corev1.NodeSelectorOpIn, Values: []string{"a"}},
						}}}},
				}},
		},
		&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "data", UID: "claim",
			Annotations: map[string]string{"pv.kubernetes.io/bind-completed": "yes"}},
			Spec:   corev1.PersistentVolumeClaimSpec{VolumeName: "disk", StorageClassName: &class},
			Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound}},
	})
	if err != nil {
		t.Fatal(err)
	}
	object := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", UID: "train"}, Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "main"}},
			Volumes: []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}},
	}
	pod := &snapshot.Pod{UID: "train", Namespace: "ml", Name: "train", Object: object}
	pod.Class, pod.NeedsPerNodeCheck = PodClass(object)
	var nodes []*snapshot.Node
	for _, name := range []string{"a", "b"} {
		n := Template(name, NodeTemplate{
			Zone: name, MaxPods: 10, Allocatable: snapshot.Resources{MilliCPU: 1000, Memory: 1 << 30},
		})
		nodes = append(nodes, &snapshot.Node{Name: name, Class: NodeClass(n), Object: n})
	}
	checker.Begin(&snapshot.Snapshot{Nodes: nodes})
	for _, n := range nodes {
		reason, err := checker.Fits(pod, n, nil, false)
		if err != nil || (reason == "") != (n.Name == "a") {
			t.Errorf("node %s: got %q, %v; the volume is in zone a", n.Name, reason, err)
		}
	}
}
