package controlplane

import (
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// idleCapmgr is a manager that does nothing.
type idleCapmgr struct{}

func (idleCapmgr) Kinds() kinds.Table                 { return kinds.BuiltIn() }
func (idleCapmgr) BelongsToNode(*corev1.Pod) bool     { return false }
func (idleCapmgr) UnusedGPUHolders() []*corev1.Pod    { return nil }
func (idleCapmgr) SchedulerForQueueLabel() string     { return "" }
func (idleCapmgr) StartsSuspended(*rayv1.RayJob) bool { return false }

type testCluster struct {
	*Cluster

	t *testing.T
}

func newTestCluster(t *testing.T, workloads ...store.Object) testCluster {
	c := testCluster{New(time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC), idleCapmgr{}), t}
	for _, o := range workloads {
		if err := c.Create(o); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func (c testCluster) pod(name string) *corev1.Pod {
	return store.Get[*corev1.Pod](c.Objects, corev1.NamespaceDefault, name)
}

func (c testCluster) bind(names ...string) {
	for _, name := range names {
		p := c.pod(name).DeepCopy()
		p.Spec.NodeName = "node"
		c.Put(p)
	}
}

// expectPods compares the names of all pods. A terminating pod has a minus sign.
func (c testCluster) expectPods(want string) {
	c.t.Helper()
	var names []string
	for _, p := range store.List[*corev1.Pod](c.Objects) {
		if p.DeletionTimestamp != nil {
			names = append(names, "-"+p.Name)
		} else {
			names = append(names, p.Name)
		}
	}
	if got := strings.Join(names, " "); got != want {
		c.t.Errorf("got the pods  %s\nwant the pods %s", got, want)
	}
}

func rayCluster(groups ...rayv1.WorkerGroupSpec) *rayv1.RayCluster {
	return &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{Name: "rc"}, Spec: rayv1.RayClusterSpec{WorkerGroupSpecs: groups}}
}

func TestSurplusWorkers(t *testing.T) {
	for autoscaled, want := range map[bool]string{
		false: "rc-head -rc-w-worker-1 rc-w-worker-2", // KubeRay takes the first, although it runs.
		true:  "rc-head rc-w-worker-1",                // Ray's autoscaler takes the pending one.
	} {
		rc := rayCluster(rayv1.WorkerGroupSpec{GroupName: "w", Replicas: new(int32(2))})
		rc.Spec.EnableInTreeAutoscaling = &autoscaled
		c := newTestCluster(t, rc)
		c.bind("rc-w-worker-1")
		rc = rc.DeepCopy()
		rc.Spec.WorkerGroupSpecs[0].MaxReplicas = new(int32(1))
		c.Put(rc)
		c.expectPods(want)
	}
}

func TestTerminatingReplicaDelaysOnlyItsGroup(t *testing.T) {
	rc := rayCluster(
		rayv1.WorkerGroupSpec{GroupName: "a", Replicas: new(int32(1)), NumOfHosts: 2},
		rayv1.WorkerGroupSpec{GroupName: "b", Replicas: new(int32(1))},
	)
	c := newTestCluster(t, rc)
	c.bind("rc-a-worker-1", "rc-a-worker-2")
	c.Delete(c.pod("rc-a-worker-1"))
	c.Delete(c.pod("rc-b-worker-1"))
	c.Reconcile()
	c.expectPods("-rc-a-worker-2 rc-b-worker-1 rc-head")
	c.Advance(c.NextChange())
	c.expectPods("rc-a-worker-1 rc-a-worker-2 rc-b-worker-1 rc-head")
}

func TestOnlyReplicaSetsReplaceTerminatingPods(t *testing.T) {
	c := newTestCluster(t,
		&appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: "api"}},
		&appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: "db"}})
	for _, name := range []string{"api-1-1", "db-1"} {
		c.bind(name)
		c.Evict(c.pod(name), false)
	}
	c.Reconcile()
	c.expectPods("-api-1-1 api-1-2 -db-1")
	c.Advance(c.NextChange())
	c.expectPods("api-1-2 db-1")
}

func TestCreateExistingWorkload(t *testing.T) {
	api, db := metav1.ObjectMeta{Name: "api"}, metav1.ObjectMeta{Name: "db"}
	c := newTestCluster(t, &appsv1.Deployment{ObjectMeta: api}, &appsv1.StatefulSet{ObjectMeta: db})
	if err := c.Create(&appsv1.StatefulSet{ObjectMeta: db}); err == nil {
		t.Error("a second StatefulSet with the same name was created")
	}
	rollout := &appsv1.Deployment{ObjectMeta: api}
	if err := c.Create(rollout); err != nil {
		t.Fatal(err)
	}
	c.expectPods("api-1-1 api-2-1 db-1")
	c.Delete(c.Objects.Find(rollout))
	c.Reconcile()
	c.expectPods("db-1")
}
