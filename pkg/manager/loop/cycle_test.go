package loop

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/fit"
	"github.com/capmgr/capmgr/pkg/gpu/sharing"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
)

// cycleTest runs cycles with fake API servers, on one node with 8 CPUs and one queue.
type cycleTest struct {
	*Loop

	kube  *kubefake.Clientset
	now   time.Time
	plans []*plan.Plan

	executorConfig execute.Config
}

// changeExecutor replaces the executor by one with a changed configuration.
func (c *cycleTest) changeExecutor(change func(*execute.Config)) {
	change(&c.executorConfig)
	c.Executor = execute.New(c.executorConfig)
}

func newCycleTest(t *testing.T, funcs interceptor.Funcs, objects ...client.Object) *cycleTest {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{v1alpha1.AddToScheme, rayv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	checker, err := fit.NewStatic(nil)
	if err != nil {
		t.Fatal(err)
	}
	c := &cycleTest{kube: kubefake.NewClientset(), now: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)}
	clock := func() time.Time { return c.now }
	config := &v1alpha1.Config{SchedulerNames: []string{"capmgr"}, Queues: map[string]v1alpha1.QueueConfiguration{}}
	config.LeaderElection.Namespace = "capmgr-system"
	cache := state.New(config)
	free := queuev2.QueueResource{Quota: -1, Limit: -1, OverQuotaWeight: 1}
	cache.Queues().OnAdd(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: "q", UID: "q"},
		Spec: queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: free, CPU: free, Memory: free}}}, false)
	cache.Nodes().OnAdd(testNode(), false)
	c.executorConfig = execute.Config{
		Kube: c.kube, Cache: cache, Events: record.NewFakeRecorder(1000), Log: logr.Discard(), Now: clock,
		Client: interceptor.NewClient(fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).Build(),
			funcs),
		Observe: func(context.Context) error { return nil },
	}
	c.Loop = &Loop{
		Cache: cache, Fit: checker, Executor: execute.New(c.executorConfig), Log: logr.Discard(),
		Now: clock, decider: decider{fit: checker, log: logr.Discard()},
		Observe: func(_ *snapshot.Snapshot, p *plan.Plan) { c.plans = append(c.plans, p) },
	}
	return c
}

func testNode() *corev1.Node {
	return fit.Template("n", fit.NodeTemplate{
		InstanceType: "x", Zone: "z", Allocatable: snapshot.Resources{MilliCPU: 8000, Memory: 32 << 30}, MaxPods: 50,
	})
}

// cycle runs one cycle and its background work, and lets a second pass.
func (c *cycleTest) cycle(t *testing.T) {
	t.Helper()
	c.runCycle(t.Context())
	c.Executor.Wait()
	c.now = c.now.Add(time.Second)
}

// The status of a queue is written at most once a second. A change within that second must be written later even if no
// other event arrives.
func TestQueueStatusThatWasPutOff(t *testing.T) {
	written := 0
	c := newCycleTest(t, interceptor.Funcs{
		SubResourceUpdate: func(
			_ context.Context, _ client.Client, _ string, _ client.Object, _ ...client.SubResourceUpdateOption,
		) error {
			written++
			return nil
		},
	})
	c.runCycle(t.Context())
	c.Executor.Wait()
	_, next := c.runCycle(t.Context()) // the informer has not delivered the status, so it differs again
	c.Executor.Wait()
	if written != 1 || next != time.Second {
		t.Fatalf("got %d writes and the next cycle after %s, want 1 and 1s", written, next)
	}
	c.now = c.now.Add(next)
	c.cycle(t)
	if written != 2 {
		t.Errorf("got %d writes after that cycle, want 2", written)
	}
}

// In TestOneRefusedWrite, an admission policy forbids resuming a RayJob. capmgr must retry less and less often, and say
// in the status why the job does not start. Other work must continue in the meantime, such as deleting the holder of a
// GPU that no pod shares any more.
func TestOneRefusedWrite(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	one := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("1Gi"),
	}
	head := corev1.PodTemplateSpec{Spec: corev1.PodSpec{SchedulerName: "capmgr",
		Containers: []corev1.Container{
			{Name: "ray", Resources: corev1.ResourceRequirements{Requests: one, Limits: one}},
		}}}
	job := &rayv1.RayJob{
		TypeMeta: metav1.TypeMeta{APIVersion: "ray.io/v1", Kind: "RayJob"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "job", UID: "job-uid", CreationTimestamp: metav1.NewTime(now.Add(-time.Minute)),
			Labels:      map[string]string{v1alpha1.QueueLabel: "q"},
			Annotations: map[string]string{v1alpha1.SuspensionAnnotation: string(snapshot.SuspendedUntilAdmitted)},
		},
		Spec: rayv1.RayJobSpec{Suspend: true, ShutdownAfterJobFinishes: true, SubmissionMode: rayv1.HTTPMode,
			RayClusterSpec: &rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: head}}},
		Status: rayv1.RayJobStatus{JobDeploymentStatus: rayv1.JobDeploymentStatusSuspended},
	}
	var mu sync.Mutex
	patches := map[string]int{}
	c := newCycleTest(t, interceptor.Funcs{
		Patch: func(
			_ context.Context, _ client.WithWatch, o client.Object, p client.Patch, _ ...client.PatchOption,
		) error {
			mu.Lock()
			defer mu.Unlock()
			patches[string(p.Type())]++
			return apierrors.NewForbidden(schema.GroupResource{Group: "ray.io", Resource: "rayjobs"},
				o.GetName(), errNotOnFriday)
		},
	}, job.DeepCopy())
	c.Cache.RayJobs().OnAdd(job, false)
	holder := sharing.HolderConfig{Namespace: "capmgr-system", Image: "x"}.Holder("group", "n")
	holder.UID = "holder"
	if err := c.kube.Tracker().Add(holder); err != nil {
		t.Fatal(err)
	}
	c.Cache.Pods().OnAdd(holder.DeepCopy(), false)

	const cycles = 20
	for range cycles {
		c.cycle(t)
	}
	pods, err := c.kube.CoreV1().Pods("").List(t.Context(), metav1.ListOptions{})
	if err != nil || len(pods.Items) > 0 {
		t.Errorf("the unused holder exists after %d cycles (error %v)", cycles, err)
	}
	// Both patches are tried immediately and again after 15 s. That changes the status, which is written one cycle
	// later.
	diff := cmp.Diff(map[string]int{string(types.JSONPatchType): 2, string(types.MergePatchType): 2}, patches)
	if diff != "" {
		t.Errorf("patches that resume the RayJob and that write its status, in %d s (-want +got):\n%s", cycles, diff)
	}
	status := c.plans[len(c.plans)-1].Statuses[0]
	if status.Reason != plan.BackingOff || !strings.Contains(status.Message.String(), errNotOnFriday.Error()) {
		t.Errorf("got status %s: %s\nwant %s, with the error %q", status.Reason, status.Message, plan.BackingOff, errNotOnFriday)
	}
	if got := c.Cache.Snapshot().Gang(status.Gang.GangID()).StartFailure.Action; got != snapshot.ResumeOwner {
		t.Errorf("the action that failed: got %v, want %v", got, snapshot.ResumeOwner)
	}
}

type policyError string

func (e policyError) Error() string { return string(e) }

const errNotOnFriday = policyError("no changes on Friday")

// In TestTaintWithoutReport, a node has the taint for unhealthy GPUs although no agent has reported any.
func TestTaintWithoutReport(t *testing.T) {
	c := newCycleTest(t, interceptor.Funcs{})
	c.Cache.Pods().OnAdd(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ml", Name: "p", UID: "p", Labels: map[string]string{v1alpha1.QueueLabel: "q"},
		},
		Spec:   corev1.PodSpec{SchedulerName: "capmgr", NodeName: "n", Containers: []corev1.Container{{Name: "c"}}},
		Status: corev1.PodStatus{Phase: corev1.PodRunning},
	}, false)
	n := testNode()
	n.ResourceVersion = "2"
	n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{
		Key: v1alpha1.InterruptionTaint, Value: snapshot.UnhealthyGPUs, Effect: corev1.TaintEffectNoSchedule,
	})
	c.Cache.Nodes().OnUpdate(nil, n)
	c.Cache.Advance(c.now)
	p := c.decider.decide(c.Cache.Snapshot())
	if len(p.Steps) != 1 || p.Steps[0].String() != "evict 1 pod of pod/ml/p (queue q) because node n is replaced: "+
		"it has the taint for unhealthy GPUs: p" {
		t.Errorf("got steps %v", p.Steps)
	}
}
