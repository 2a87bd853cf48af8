package invariants

import (
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/simulate"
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
	group := &simulate.Group{Name: "g5", InstanceType: "g5.xlarge", Zone: "a", Max: 3, PricePerHour: 1,
		Shape: cloud.NodeTemplate{MilliCPU: 4000, Memory: 16 << 30, GPUs: 1, Pods: 10}}
	w, err := simulate.New(config, map[string]*simulate.Group{"g5": group}, start)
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
	return Check(w)
}

func (w *World) rayCluster() snapshot.ObjectRef {
	rc := w.list().rayClusters[types.NamespacedName{Namespace: "ml", Name: "train"}]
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

// TestInvariants has a plan that violates each invariant.
func TestInvariants(t *testing.T) {
	taint := func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "x", Effect: corev1.TaintEffectNoSchedule}} }
	cases := map[string]struct {
		plan func(*World) []plan.Step
		want string // part of the error, if any
	}{
		"complete gang": {func(w *World) []plan.Step { return []plan.Step{w.bindAll()} }, ""},
		"partial gang": {
			func(w *World) []plan.Step { return []plan.Step{w.bindPods("head", "g5-01", "w-worker-1", "g5-01")} },
			"partly bound: 1 of 2 pods of group w",
		},
		"more GPUs than the node has": {func(w *World) []plan.Step {
			return []plan.Step{w.bindPods("head", "g5-01", "w-worker-1", "g5-02", "w-worker-2", "g5-02")}
		}, "g5-02 is overcommitted"},
		"taint not tolerated": {func(w *World) []plan.Step {
			_ = w.ChangeNode("g5-02", taint)
			return []plan.Step{w.bindAll()}
		}, "has the taint x:NoSchedule"},
		"node without its GPUs": {func(w *World) []plan.Step {
			_, _ = w.Boot("g5", 1, nil)
			return []plan.Step{w.bindPods("head", "g5-03", "w-worker-1", "g5-01", "w-worker-2", "g5-02")}
		}, "advertises 0 of 1 GPUs"},
		"limit of the queue": {func(w *World) []plan.Step {
			_ = w.LimitQueue("q", "gpus", 1)
			return []plan.Step{w.bindAll()}
		}, "queue q has 2 GPUs of at most 1"},
		"maximum of the node group": {func(w *World) []plan.Step {
			purchase := plan.RequestedNodes{Group: "g5", Count: 1, Token: "t"}
			return []plan.Step{
				plan.CreateCapacityRequest{
					Gang: w.rayCluster(), Queue: "q", Request: "r", Purchases: []plan.RequestedNodes{purchase},
				},
			}
		}, "the cluster has 4 nodes in g5 of at most 3"},
		"purchase limit of the queue": {func(w *World) []plan.Step {
			purchase := plan.RequestedNodes{Group: "g5", Count: 2, Token: "t"}
			return []plan.Step{
				plan.CreateCapacityRequest{
					Gang: w.rayCluster(), Queue: "q", Request: "r", Purchases: []plan.RequestedNodes{purchase},
				},
			}
		}, "queue q has 2 bought GPUs of at most 1"},
		"minimum of the node group": {func(*World) []plan.Step {
			return []plan.Step{
				plan.TerminateNode{Group: "g5", Instance: "i-g5-01"},
				plan.TerminateNode{Group: "g5", Instance: "i-g5-02"},
				plan.TerminateNode{Group: "g5", Instance: "i-g5-03"},
			}
		}, "below its minimum of 1"},
		"resize without names": {func(w *World) []plan.Step {
			return []plan.Step{
				plan.ResizeWorkerGroup{
					Cluster: w.rayCluster(), WorkerGroupRef: plan.WorkerGroupRef{Name: "w"}, From: 2,
				},
			}
		}, "removes 2 replicas and names 0"},
		"eviction below the minimum": {func(w *World) []plan.Step {
			if err := w.Apply(&plan.Plan{Steps: []plan.Step{w.bindAll()}}); err != nil {
				panic(err)
			}
			ref := w.bindAll().Assignments[1]
			return []plan.Step{
				plan.Evict{Gang: w.rayCluster(), Pods: []plan.PodRef{{Namespace: "ml", Name: ref.Pod, UID: ref.UID}}},
			}
		}, "keeps 1 of 2 pods of group w"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			w := newTestWorld(t)
			err := w.Apply(&plan.Plan{Steps: c.plan(w)})
			switch {
			case c.want == "" && err != nil:
				t.Errorf("%v", err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
