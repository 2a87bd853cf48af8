package controlplane

import (
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/simulate/store"
)

const (
	jobSet          = "apiVersion: jobset.x-k8s.io/v1alpha2\nkind: JobSet\n"
	leaderWorkerSet = "apiVersion: leaderworkerset.x-k8s.io/v1\nkind: LeaderWorkerSet\n"
	mpiJob          = "apiVersion: kubeflow.org/v2beta1\nkind: MPIJob\n"
	spark           = "apiVersion: sparkoperator.k8s.io/v1beta2\nkind: SparkApplication\n"
)

// manifest parses a workload named w. In the text, POD stands for a pod template.
func manifest(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	u := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(strings.ReplaceAll(text, "POD", "{spec: {containers: [{name: main}]}}")), u); err != nil {
		t.Fatal(err)
	}
	u.SetName("w")
	return u
}

// named returns the only pod that is not terminating and whose name begins with a prefix.
func (c testCluster) named(prefix string) *corev1.Pod {
	c.t.Helper()
	pods := store.Select(c.Objects, func(p *corev1.Pod) bool {
		return strings.HasPrefix(p.Name, prefix) && p.DeletionTimestamp == nil
	})
	if len(pods) != 1 {
		c.t.Fatalf("%d pods are named %s*", len(pods), prefix)
	}
	return pods[0]
}

// play runs steps of the form "ACTION POD...: PODS", where PODS are the pods that exist afterwards.
func (c testCluster) play(steps []string) {
	c.t.Helper()
	for _, step := range steps {
		action, want, _ := strings.Cut(step, ": ")
		switch words := strings.Fields(action); words[0] {
		case "bind":
			c.bind(words[1:]...)
		case "evict":
			c.Evict(c.pod(words[1]), false)
		case "wait":
			c.Advance(c.NextChange())
		}
		c.expectPods(want)
	}
}

func TestStages(t *testing.T) {
	for name, test := range map[string]struct {
		manifest string
		steps    []string
	}{
		"JobSet with dependencies": {jobSet + `spec:
  replicatedJobs:
  - {name: a, template: {spec: {template: POD}}}
  - {name: b, dependsOn: [{name: a, status: Complete}], template: {spec: {parallelism: 2, template: POD}}}
  - {name: c, dependsOn: [{name: b, status: Ready}], template: {spec: {template: POD}}}`,
			[]string{
				"bind w-a-0: w-a-0", "wait: w-a-0 w-b-0 w-b-1", "bind w-b-0: w-a-0 w-b-0 w-b-1", "bind w-b-1: w-a-0 w-b-0 w-b-1 w-c-0",
			}},
		"JobSet in order": {jobSet + `spec:
  startupPolicy: {startupPolicyOrder: InOrder}
  replicatedJobs:
  - {name: a, template: {spec: {template: POD}}}
  - {name: b, replicas: 0, template: {spec: {template: POD}}}
  - {name: c, template: {spec: {template: POD}}}`,
			[]string{"start: w-a-0", "bind w-a-0: w-a-0 w-c-0"}},
		"MPIJob that waits for its workers": {mpiJob + `spec:
  launcherCreationPolicy: WaitForWorkersReady
  mpiReplicaSpecs: {Launcher: {template: POD}, Worker: {replicas: 2, template: POD}}`,
			[]string{
				"bind w-worker-0: w-worker-0 w-worker-1", "bind w-worker-1: w-launcher-0 w-worker-0 w-worker-1",
				"evict w-worker-0: w-launcher-0 -w-worker-0 w-worker-1", "wait: w-launcher-0 w-worker-0 w-worker-1",
			}},
		"MPIJob that does not wait": {mpiJob + `spec: {mpiReplicaSpecs: {Launcher: {template: POD}, Worker: {template: POD}}}`,
			[]string{"start: w-launcher-0 w-worker-0"}},
		"LeaderWorkerSet that restarts a replica": {
			leaderWorkerSet + `spec: {replicas: 2, startupPolicy: LeaderReady, leaderWorkerTemplate: {size: 2, workerTemplate: POD}}`,
			[]string{
				"start: w-0-0 w-1-0", "bind w-0-0 w-0-1: w-0-0 w-0-1 w-1-0", "evict w-0-1: w-0-0 -w-0-1 w-1-0",
				"wait: -w-0-0 -w-0-1 w-1-0", "wait: w-0-0 w-1-0", "bind w-0-0: w-0-0 w-0-1 w-1-0",
			}},
		"LeaderWorkerSet that replaces a worker": {
			leaderWorkerSet + `spec: {leaderWorkerTemplate: {size: 2, restartPolicy: None, workerTemplate: POD}}`,
			[]string{"start: w-0-0 w-0-1", "bind w-0-0 w-0-1: w-0-0 w-0-1", "evict w-0-1: w-0-0 -w-0-1", "wait: w-0-0 w-0-1"}},
		"Spark": {spark + `spec: {driver: {cores: 1}, executor: {instances: 1}}`,
			[]string{
				"start: w-driver-0", "bind w-driver-0: w-driver-0 w-executor-0", "evict w-driver-0: -w-driver-0 w-executor-0",
				"wait: -w-driver-0", "wait: w-driver-0",
			}},
	} {
		t.Run(name, func(t *testing.T) {
			u := manifest(t, test.manifest)
			c := newTestCluster(t, u)
			c.play(test.steps)
			if err := c.Complete(u.GetKind(), u.GetNamespace(), u.GetName()); err != nil {
				t.Fatal(err)
			}
			c.Advance(c.Now.Add(time.Hour))
			c.expectPods("")
		})
	}
}

func TestExclusiveTopology(t *testing.T) {
	c := newTestCluster(t, manifest(t, jobSet+`metadata: {annotations: {alpha.jobset.sigs.k8s.io/exclusive-topology: rack}}
spec: {replicatedJobs: [{name: a, replicas: 2, template: {spec: {parallelism: 2, template: POD}}}]}`))
	bindInRack := func(pod, rack string) {
		c.Put(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node", Labels: map[string]string{"rack": rack}}})
		c.bind(c.named(pod).Name)
		c.Reconcile()
		if got := c.named("w-a-1").Spec.NodeSelector["rack"]; got != rack {
			t.Errorf("the second pod selects the rack %q, and the first one is in %q", got, rack)
		}
	}
	c.expectPods("w-a-0 w-a-2")
	first, other := c.pod("w-a-0"), c.pod("w-a-2")
	if a := first.Spec.Affinity; a == nil || a.PodAffinity == nil || a.PodAntiAffinity == nil {
		t.Errorf("the first pod of a Job has the affinity %v", a)
	}
	if first.Labels[jobSetJobLabel] == other.Labels[jobSetJobLabel] {
		t.Error("two Jobs have the same key")
	}
	bindInRack("w-a-0", "left")
	c.expectPods("w-a-0 w-a-1 w-a-2")
	c.Delete(c.pod("w-a-0"))
	bindInRack("w-a-0", "right")
}

func TestPodInterval(t *testing.T) {
	meta, three := metav1.ObjectMeta{Name: "w"}, new(int32(3))
	for _, workload := range []store.Object{
		&batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Parallelism: three}},
		&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Replicas: three}},
		rayCluster(rayv1.WorkerGroupSpec{GroupName: "w", Replicas: new(int32(1)), NumOfHosts: 2}),
		manifest(t, mpiJob+`spec: {mpiReplicaSpecs: {Launcher: {template: POD}, Worker: {replicas: 2, template: POD}}}`),
	} {
		t.Run(store.Kind(workload), func(t *testing.T) {
			c := newTestCluster(t)
			c.PodInterval = time.Second
			if err := c.Create(workload); err != nil {
				t.Fatal(err)
			}
			for second, want := range []int{1, 2, 3, 3, 3} {
				if got := store.Count[*corev1.Pod](c.Objects); got != want {
					t.Errorf("got %d pods after %d seconds, want %d", got, second, want)
				}
				c.Advance(c.Now.Add(time.Second))
			}
		})
	}
}
