package state_test

import (
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// anyNodeFits is a fit check that every pod passes.
type anyNodeFits struct{}

func (anyNodeFits) Fits(*snapshot.Pod, *snapshot.Node, []snapshot.PlannedChange, bool) (string, error) {
	return "", nil
}
func (anyNodeFits) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

// FuzzUserInput tries arbitrary values in the labels, annotations, quantities and queues that users can write. Every
// gang must get a status.
func FuzzUserInput(f *testing.F) {
	f.Add("team-a", "", "train", "w=1", "60s", "1", 1.0, -1.0, 1.0, int32(2), int32(1))
	f.Add("team-a", "team-a", "nonsense", "w", "-1s", "0.5", -2.0, 1e300, -1.0, int32(-4), int32(9))
	f.Add("", "x", "", "=,=", "1", "18446744073709551616", 0.0, 0.0, 0.0, int32(0), int32(0))
	f.Add("", "0", "", "", "1", "184E6714073709551616", 79.0, 62.0, 837.0, int32(0), int32(-24))
	f.Fuzz(func(
		t *testing.T, queue, parent, class, minReplicas, grace, gpus string,
		quota, limit, weight float64, replicas, least int32,
	) {
		c := state.New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}})
		amount := queuev2.QueueResource{Quota: quota, Limit: limit, OverQuotaWeight: weight}
		c.Queues().OnAdd(&queuev2.Queue{
			ObjectMeta: metav1.ObjectMeta{Name: "team-a", UID: "q"}, Spec: queuev2.QueueSpec{
				ParentQueue: parent, Resources: &queuev2.QueueResources{GPU: amount, CPU: amount, Memory: amount}},
		}, true)
		requests := requestsOf(gpus)
		labels := map[string]string{v1alpha1.QueueLabel: queue, v1alpha1.PriorityClassLabel: class}
		spec := corev1.PodSpec{
			SchedulerName: "capmgr",
			Containers:    []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: requests}}},
		}
		c.RayClusters().OnAdd(&rayv1.RayCluster{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: "c", UID: "c", Labels: labels, Annotations: map[string]string{
					v1alpha1.MinReplicasAnnotation:    minReplicas,
					v1alpha1.StalenessGraceAnnotation: grace, v1alpha1.StatusAnnotation: grace},
			},
			Spec: rayv1.RayClusterSpec{
				WorkerGroupSpecs: []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: &replicas, MinReplicas: &least,
					Template: corev1.PodTemplateSpec{Spec: spec}}},
			},
		}, true)
		for _, name := range []string{"a", "b"} {
			c.Pods().OnAdd(&corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, UID: types.UID("pod-" + name),
					Labels: map[string]string{"ray.io/group": "w"}, OwnerReferences: []metav1.OwnerReference{
						{Kind: "RayCluster", UID: "c", Controller: ptr.To(true)},
					}},
				Spec: spec,
			}, true)
		}
		c.Pods().OnAdd(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "single", UID: "single", Labels: labels},
			Spec:       spec,
		}, true)

		c.Advance(time.Unix(1_700_000_000, 0))
		s := c.Snapshot()
		p := scheduler.New(anyNodeFits{}).Decide(s)
		if len(p.Statuses) != len(s.Gangs) {
			t.Errorf("got %d statuses for %d gangs", len(p.Statuses), len(s.Gangs))
		}
		for _, status := range p.Statuses {
			if status.Reason == "" || status.Message.String() == "" {
				t.Errorf("got a status without reason or message: %+v", status)
			}
		}
		for _, q := range s.Queues {
			for _, l := range []snapshot.ResourceLimit{q.Quota, q.Limit} {
				if l.MilliGPU < snapshot.Unlimited || l.MilliCPU < snapshot.Unlimited || l.Memory < snapshot.Unlimited {
					t.Errorf("got a limit below -1: %+v", q)
				}
			}
		}
	})
}

// requestsOf returns the requests of a container in a RayCluster.
func requestsOf(gpus string) corev1.ResourceList {
	container := map[string]any{
		"name": "ray", "resources": map[string]any{"requests": map[string]any{"nvidia.com/gpu": gpus}},
	}
	rc, err := ray.DecodeCluster(&unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"headGroupSpec": map[string]any{
			"template": map[string]any{"spec": map[string]any{"containers": []any{container}}},
		}}}})
	requests := corev1.ResourceList{}
	if err == nil {
		requests = rc.Spec.HeadGroupSpec.Template.Spec.Containers[0].Resources.Requests
	}
	requests[corev1.ResourceCPU] = resource.MustParse("1")
	return requests
}

// The hash of a pod set becomes the label of a CapacityRequest. Nothing could be bought for a gang with an invalid one.
func TestPodSetHashIsValidLabel(t *testing.T) {
	for name, preemptibility := range map[string]string{
		"None": "", "Preemptible": "preemptible", "Invalid": "/no/label/../",
	} {
		t.Run(name, func(t *testing.T) {
			c := newCache()
			p := pendingPod("p")
			p.Labels = map[string]string{v1alpha1.PreemptibilityLabel: preemptibility}
			c.Pods().OnAdd(p, false)
			c.Advance(noon)
			hash := c.Snapshot().Gangs[0].PodSetHash
			if errs := validation.IsValidLabelValue(hash); hash == "" || len(errs) > 0 {
				t.Errorf("got %q, want a valid label: %v", hash, errs)
			}
		})
	}
}
