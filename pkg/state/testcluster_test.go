package state_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// testCluster is a cache with methods that add workloads to it.
type testCluster struct {
	*state.Cache
	t   *testing.T
	now time.Time
}

func newTestCluster(t *testing.T, change ...func(*v1alpha1.Config)) *testCluster {
	c := &v1alpha1.Config{SchedulerNames: []string{"capmgr"}, Queues: map[string]v1alpha1.QueueConfiguration{}}
	for _, f := range change {
		f(c)
	}
	return &testCluster{state.New(c), t, noon}
}

func meta(name string, owner metav1.Object, kind string) metav1.ObjectMeta {
	m := metav1.ObjectMeta{
		Namespace: "ml", Name: name, UID: types.UID(name + "-uid"), CreationTimestamp: metav1.NewTime(ago(time.Hour)),
	}
	if owner != nil {
		m.OwnerReferences = []metav1.OwnerReference{
			{Kind: kind, Name: owner.GetName(), UID: owner.GetUID(), Controller: ptr.To(true)},
		}
		if kind == "Job" {
			m.OwnerReferences[0].APIVersion = "batch/v1"
		}
	}
	return m
}

func template(cpu string) corev1.PodTemplateSpec {
	list := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse("1Gi"),
	}
	return corev1.PodTemplateSpec{
		Spec: corev1.PodSpec{
			SchedulerName: "capmgr", Containers: []corev1.Container{
				{Name: "ray", Resources: corev1.ResourceRequirements{Requests: list, Limits: list}},
			},
		},
	}
}

// clusterSpec has a head and a worker group w.
func clusterSpec(replicas int32) rayv1.RayClusterSpec {
	s := rayv1.RayClusterSpec{HeadGroupSpec: rayv1.HeadGroupSpec{Template: template("1")}}
	s.WorkerGroupSpecs = []rayv1.WorkerGroupSpec{
		{
			GroupName: "w", Replicas: &replicas, MinReplicas: ptr.To[int32](1),
			MaxReplicas: ptr.To[int32](8), Template: template("2"),
		},
	}
	return s
}

// queue adds a queue without limits.
func (c *testCluster) queue(name string) {
	unlimited := queuev2.QueueResource{Quota: -1, Limit: -1}
	c.Queues().OnAdd(&queuev2.Queue{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name)},
		Spec: queuev2.QueueSpec{
			Resources: &queuev2.QueueResources{GPU: unlimited, CPU: unlimited, Memory: unlimited},
		}}, false)
}

// cluster adds a RayCluster of queue q with two workers.
func (c *testCluster) cluster(
	name string, owner metav1.Object, kind string, change ...func(*rayv1.RayCluster),
) *rayv1.RayCluster {
	rc := &rayv1.RayCluster{ObjectMeta: meta(name, owner, kind), Spec: clusterSpec(2)}
	rc.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
	for _, f := range change {
		f(rc)
	}
	c.RayClusters().OnAdd(rc, false)
	return rc
}

// job adds a RayJob of queue q with two workers.
func (c *testCluster) job(name string, change ...func(*rayv1.RayJob)) *rayv1.RayJob {
	spec := clusterSpec(2)
	j := &rayv1.RayJob{ObjectMeta: meta(name, nil, "")}
	j.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
	j.Spec = rayv1.RayJobSpec{RayClusterSpec: &spec, ShutdownAfterJobFinishes: true, SubmissionMode: rayv1.K8sJobMode}
	for _, f := range change {
		f(j)
	}
	c.RayJobs().OnAdd(j, false)
	return j
}

// newSubmitter returns the batch Job that submits a RayJob. It has the name of the RayJob.
func newSubmitter(j *rayv1.RayJob) *batchv1.Job {
	submitter := &batchv1.Job{ObjectMeta: meta(j.Name, j, "RayJob")}
	submitter.UID = "submitter-uid"
	return submitter
}

// pod adds a pending pod of a Ray group.
func (c *testCluster) pod(name string, owner metav1.Object, kind, group string) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: meta(name, owner, kind), Spec: template("2").Spec}
	p.Labels = map[string]string{ray.GroupLabel: group}
	c.Pods().OnAdd(p, false)
	return p
}

func (c *testCluster) deletePod(name string) {
	c.Pods().OnDelete(&corev1.Pod{ObjectMeta: meta(name, nil, "")})
}

// gangs returns the gangs with their queue, groups and members, such as "RayJob/job q: headgroup[h] w[a b]".
func (c *testCluster) gangs() (gangs []string) {
	c.Advance(c.now)
	for _, g := range c.Snapshot().Gangs {
		text := fmt.Sprintf("%s/%s %s:", g.Kind, g.Name, g.Queue)
		for _, grp := range g.Groups {
			names := []string{}
			for _, p := range g.Members {
				if p.Group == grp.Name {
					names = append(names, p.Name)
				}
			}
			text += fmt.Sprintf(" %s%v", grp.Name, names)
		}
		gangs = append(gangs, text)
	}
	return gangs
}

// only returns the only gang.
func (c *testCluster) only() *snapshot.Gang {
	c.t.Helper()
	c.Advance(c.now)
	gangs := c.Snapshot().Gangs
	if len(gangs) != 1 {
		c.t.Fatalf("got gangs %v, want one", c.gangs())
	}
	return gangs[0]
}

func (c *testCluster) expect(when string, want ...string) {
	c.t.Helper()
	if diff := cmp.Diff(want, c.gangs()); diff != "" {
		c.t.Errorf("%s: gangs (-want +got):\n%s", when, diff)
	}
}
