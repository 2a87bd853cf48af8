package simulate

import (
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate/controlplane"
	"github.com/capmgr/capmgr/pkg/simulate/store"
)

var start = time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)

// newTestWorld has a queue with a limit of two GPUs, a RayCluster with a head and two GPU workers, and a node group
// with two usable nodes and one instance without a node.
func newTestWorld(t *testing.T) *World {
	t.Helper()
	config := &v1alpha1.Config{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.ConfigurationAPIVersion, Kind: v1alpha1.ConfigurationKind},
		NodeGroups: []v1alpha1.NodeGroup{
			{
				Name: "g5", Provider: v1alpha1.ProviderAWS, AWS: &v1alpha1.AWSNodeGroup{AutoScalingGroup: "g5"},
				MaxNodes: ptr.To[int32](3), MinNodes: 1,
			},
		},
		Queues: map[string]v1alpha1.QueueConfiguration{
			"q": {Scaling: &v1alpha1.Scaling{MaxGPUs: ptr.To[int32](1), NodeGroups: []string{"g5"}}},
		},
	}
	v1alpha1.SetDefaults(config)
	group := &Group{Name: "g5", InstanceType: "g5.xlarge", Zone: "a", Max: 3, PricePerHour: 1,
		Shape: cloud.NodeTemplate{MilliCPU: 4000, Memory: 16 << 30, GPUs: 1, Pods: 10}}
	w, err := New(config, map[string]*Group{"g5": group}, start)
	if err != nil {
		t.Fatal(err)
	}
	free := queuev2.QueueResource{Quota: -1, Limit: -1}
	w.PutQueue(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "q"}, Spec: queuev2.QueueSpec{
		Resources: &queuev2.QueueResources{GPU: queuev2.QueueResource{Quota: -1, Limit: 2}, CPU: free, Memory: free}}})
	if _, err := group.Launch(start, 3, "", ""); err != nil {
		t.Fatal(err)
	}
	names, err := w.Boot("g5", 2, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if err := w.Advertise(name); err != nil {
			t.Fatal(err)
		}
	}
	pod := func(gpus string) corev1.PodTemplateSpec {
		return corev1.PodTemplateSpec{
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{
					"cpu": resource.MustParse("1"), v1alpha1.GPUResource: resource.MustParse(gpus),
				}}}}},
		}
	}
	rc := &rayv1.RayCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "train", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
		},
	}
	rc.Spec.HeadGroupSpec.Template = pod("0")
	rc.Spec.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{{GroupName: "w", Replicas: ptr.To[int32](2), Template: pod("1")}}
	w.PutRayCluster(rc)
	return w
}

func (w *World) rayCluster() snapshot.ObjectRef {
	rc := store.List[*rayv1.RayCluster](w.Objects)[0]
	return snapshot.ObjectRef{
		APIVersion: "ray.io/v1", Kind: "RayCluster", Namespace: "ml", Name: "train", UID: string(rc.UID),
	}
}

// bindPods returns a step that binds pods of the RayCluster to nodes. pairs alternates names such as "w-worker-1" and
// "g5-01".
func (w *World) bindPods(pairs ...string) plan.Bind {
	b := plan.Bind{Gang: w.rayCluster(), Queue: "q"}
	for k := 0; k < len(pairs); k += 2 {
		name := "train-" + pairs[k]
		for _, p := range w.Pods() {
			if p.Name == name {
				b.Assignments = append(b.Assignments, plan.Assignment{
					Namespace: "ml", Pod: name, UID: string(p.UID), Node: pairs[k+1],
				})
			}
		}
	}
	return b
}

func (w *World) bindAll() plan.Bind {
	return w.bindPods("head", "g5-01", "w-worker-1", "g5-01", "w-worker-2", "g5-02")
}

// TestApplySkipsOutdatedSteps replaces a pod, and binds a pod to an idle node, after the decision.
func TestApplySkipsOutdatedSteps(t *testing.T) {
	w := newTestWorld(t)
	stale := w.bindAll()
	if err := w.DeletePod("ml", "train-head"); err != nil {
		t.Fatal(err)
	}
	if err := w.Apply(&plan.Plan{Steps: []plan.Step{stale}}); err != nil || len(w.Skipped()) != 1 {
		t.Fatalf("the head was replaced: %v, %v", err, w.Skipped())
	}
	if err := w.Apply(&plan.Plan{Steps: []plan.Step{w.bindAll()}}); err != nil {
		t.Fatal(err)
	}
	err := w.Apply(&plan.Plan{Steps: []plan.Step{plan.TerminateNode{Group: "g5", Instance: "i-g5-02", Node: "g5-02"}}})
	if err != nil || len(w.Skipped()) != 1 || w.Node("g5-02") == nil {
		t.Errorf("a worker runs on the node: %v, %v", err, w.Skipped())
	}
}

func TestLaunchIsIdempotent(t *testing.T) {
	g := &Group{Name: "g", LaunchError: cloud.ErrInsufficientCapacity, Available: 1}
	first, err := g.Launch(start, 2, "t", "")
	if err == nil || len(first) != 1 {
		t.Fatalf("got %v, %v; want one instance and an error", first, err)
	}
	again, _ := g.Launch(start, 2, "t", "")
	if len(again) != 1 || again[0] != first[0] || len(g.Instances) != 1 {
		t.Errorf("repeated launch: got %v, %d instances", again, len(g.Instances))
	}
}

// Pods outlive their owner until the garbage collector has deleted them and their grace period is over.
func TestDeleteRayCluster(t *testing.T) {
	w := newTestWorld(t)
	if err := w.Apply(&plan.Plan{Steps: []plan.Step{w.bindAll()}}); err != nil {
		t.Fatal(err)
	}
	if err := w.DeleteRayCluster("ml", "train"); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		after             time.Duration
		pods, terminating int
	}{{0, 3, 0}, {controlplane.GCDelay, 3, 3}, {controlplane.DefaultGracePeriod, 0, 0}} {
		w.Advance(w.Now.Add(step.after))
		terminating := 0
		for _, p := range w.Pods() {
			if p.DeletionTimestamp != nil {
				terminating++
			}
		}
		if len(w.Pods()) != step.pods || terminating != step.terminating {
			t.Errorf("%s after the deletion: %d pods, %d terminating; want %d and %d",
				w.Now.Sub(start), len(w.Pods()), terminating, step.pods, step.terminating)
		}
	}
}
