package state_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/state"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

const (
	pytorchJob      = "PyTorchJob.kubeflow.org"
	jobSet          = "JobSet.jobset.x-k8s.io"
	leaderWorkerSet = "LeaderWorkerSet.leaderworkerset.x-k8s.io"
	replicaType     = "training.kubeflow.org/replica-type"
	replicatedJob   = "jobset.sigs.k8s.io/replicatedjob-name"
)

// thing is an object of any kind, such as "Job.batch". Labels are pairs of key and value.
func thing(
	kind, name string, owner *unstructured.Unstructured, spec string, labels ...string,
) *unstructured.Unstructured {
	var fields map[string]any
	if err := yaml.Unmarshal([]byte(spec), &fields); err != nil {
		panic(err)
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": fields}}
	u.SetGroupVersionKind(schema.ParseGroupKind(kind).WithVersion("v1"))
	u.SetNamespace("ml")
	u.SetName(name)
	u.SetUID(types.UID(u.GetKind() + "-" + name))
	u.SetLabels(app(name, nil, "", labels...).Labels)
	if owner != nil {
		u.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())})
	}
	return u
}

func annotate(u *unstructured.Unstructured, key, value string) *unstructured.Unstructured {
	u.SetAnnotations(map[string]string{key: value})
	return u
}

func metaOf(u *unstructured.Unstructured) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: u.GetNamespace(), Name: u.GetName(), UID: u.GetUID(), Labels: u.GetLabels(),
		Annotations: u.GetAnnotations(), OwnerReferences: u.GetOwnerReferences()}
}

func asPod(u *unstructured.Unstructured, node string, phase corev1.PodPhase) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: metaOf(u), Spec: template("1").Spec, Status: corev1.PodStatus{Phase: phase}}
	p.Spec.NodeName = node
	return p
}

// asJob returns a Job whose pods have its labels.
func asJob(u *unstructured.Unstructured, parallelism, completions, succeeded int32) *batchv1.Job {
	j := &batchv1.Job{
		ObjectMeta: metaOf(u), Spec: batchv1.JobSpec{Parallelism: &parallelism, Completions: &completions},
	}
	j.Spec.Template.Labels, j.Status.Succeeded = u.GetLabels(), succeeded
	return j
}

// deliver gives objects to the handlers of their kinds. Pods are pending.
func (c *testCluster) deliver(objects ...*unstructured.Unstructured) {
	for _, u := range objects {
		switch kind := u.GroupVersionKind(); {
		case kind.Kind == "Pod":
			c.Pods().OnAdd(asPod(u, "", ""), false)
		case kind.Kind == "Job":
			c.Jobs().OnAdd(asJob(u, 1, 1, 0), false)
		case kind.Group == "apps":
			c.Owners(kind.Kind).OnAdd(&metav1.PartialObjectMetadata{ObjectMeta: metaOf(u)}, false)
		default:
			c.Objects().OnAdd(u, false)
		}
	}
}

func (c *testCluster) run(pods ...*unstructured.Unstructured) {
	for _, u := range pods {
		c.Pods().OnAdd(asPod(u, "n", corev1.PodRunning), false)
	}
}

// minimums describes each gang in a form such as "JobSet/train q 50: driver=1[a] workers=0[b* c*]". Pods that are
// marked with * form one replica.
func (c *testCluster) minimums() (gangs []string) {
	c.Advance(c.now)
	for _, g := range c.Snapshot().Gangs {
		text := fmt.Sprintf("%s/%s %s %d:", g.Kind, g.Name, g.Queue, g.Priority)
		for _, grp := range g.Groups {
			var names []string
			for _, p := range g.Members {
				if p.Group == grp.Name {
					names = append(names, p.Name+strings.Repeat("*", min(1, len(p.Replica))))
				}
			}
			text += fmt.Sprintf(" %s=%d%v", grp.Name, grp.Min, names)
		}
		gangs = append(gangs, strings.TrimSpace(text+" "+g.Invalid+g.MissingPodGroup))
	}
	return gangs
}

func (c *testCluster) expectMinimums(when string, want ...string) {
	c.t.Helper()
	if diff := cmp.Diff(want, c.minimums()); diff != "" {
		c.t.Errorf("%s: gangs (-want +got):\n%s", when, diff)
	}
}

func newWatchingCluster(t *testing.T, change ...func(*v1alpha1.Config)) *testCluster {
	c := newTestCluster(t, change...)
	c.NeededKinds()
	return c
}

func TestPyTorchJob(t *testing.T) {
	c := newWatchingCluster(t)
	job := thing(pytorchJob, "train", nil, `{pytorchReplicaSpecs: {Master: {}, Worker: {replicas: 2}}}`,
		v1alpha1.QueueLabel, "q")
	master := thing("Pod", "m", job, "", replicaType, "master")
	workers := []*unstructured.Unstructured{
		thing("Pod", "w0", job, "", replicaType, "worker"), thing("Pod", "w1", job, "", replicaType, "worker"),
	}
	c.deliver(master, workers[0])
	c.expectMinimums("before the informer has started")
	if got := fmt.Sprint(c.KindsIn(state.Needed)); got != "["+pytorchJob+"]" {
		t.Errorf("got the needed kinds %s", got)
	}
	c.SetWatchState(schema.ParseGroupKind(pytorchJob), state.Unreadable)
	c.expectMinimums("without the permission", "Pod/m  50: pod=1[m]", "Pod/w0  50: pod=1[w0]")
	c.deliver(job)
	c.SetWatchState(schema.ParseGroupKind(pytorchJob), state.Watched)
	c.expectMinimums("with the job", "PyTorchJob/train q 50: master=1[m] worker=2[w0]")

	c.Advance(c.now)
	before := c.Snapshot()
	c.deliver(annotate(job.DeepCopy(), v1alpha1.StatusAnnotation, "Running"))
	c.Advance(c.now)
	if c.Snapshot().Rev != before.Rev {
		t.Error("the status that capmgr has written made a new revision")
	}
	c.run(master, workers[0], workers[1])
	c.Advance(c.now)
	c.Pods().OnAdd(asPod(workers[0], "n", corev1.PodSucceeded), false)
	c.expectMinimums("a worker has succeeded", "PyTorchJob/train q 50: master=1[m] worker=1[w1]")
	c.Objects().OnDelete(job)
	if g := c.only(); !g.Deleted || g.Queue != "q" || !g.BelowMinimumSince.IsZero() {
		t.Errorf("deleted with running pods: got %+v, want it in its queue", g)
	}
}

// Users can label some objects that capmgr reads but the admission policy does not check, and can name them as owners.
func TestLabelsOfUncheckedOwners(t *testing.T) {
	for _, kind := range []string{"PodDisruptionBudget.policy", "ResourceClaim.resource.k8s.io"} {
		c := newWatchingCluster(t)
		owner := thing(kind, "owner", nil, "", v1alpha1.QueueLabel, "other", v1alpha1.PriorityClassLabel, "inference")
		c.deliver(owner, thing("Pod", "p", owner, "", v1alpha1.QueueLabel, "q"))
		c.expectMinimums(kind, "Pod/p q 50: pod=1[p]")
	}
}

func TestOwnersOfRayObjects(t *testing.T) {
	for kind, want := range map[string]string{"Workflow.argoproj.io": "own", "Experiment.example.com": "top"} {
		c := newWatchingCluster(t)
		owner := thing(kind, "owner", nil, "", v1alpha1.QueueLabel, "top", v1alpha1.PriorityClassLabel, "build")
		rc := &rayv1.RayCluster{
			ObjectMeta: metaOf(thing("RayCluster.ray.io", "c", owner, "", v1alpha1.QueueLabel, "own")),
		}
		rc.Spec.HeadGroupSpec.Template = template("1")
		c.RayClusters().OnAdd(rc, false)
		c.pod("head", rc, "RayCluster", ray.HeadGroup)
		c.expectMinimums("before the informer has delivered the owner")
		c.deliver(owner)
		c.expectMinimums(kind, "RayCluster/c "+want+" 100: headgroup=1[head]")
		c.deliver(thing(kind, "owner", nil, ""))
		c.expectMinimums("without labels", "RayCluster/c own 50: headgroup=1[head]")
	}
}

func TestZonesOfJob(t *testing.T) {
	single := map[string]string{v1alpha1.ZonesAnnotation: v1alpha1.ZonesSingle}
	for where, change := range map[string]func(*batchv1.Job){
		"on the Job":      func(j *batchv1.Job) { j.Annotations = single },
		"on its template": func(j *batchv1.Job) { j.Spec.Template.Annotations = single },
	} {
		c, job := newTestCluster(t), thing("Job.batch", "j", nil, "")
		typed := asJob(job, 2, 2, 0)
		change(typed)
		c.Jobs().OnAdd(typed, false)
		c.deliver(thing("Pod", "a", job, ""), thing("Pod", "b", job, ""))
		if g := c.only(); !g.SingleZone || g.MinMember() != 1 {
			t.Errorf("%s: got one zone %t and minimum %d, want true and 1", where, g.SingleZone, g.MinMember())
		}
	}
}

func TestTrainJobWithStages(t *testing.T) {
	c := newWatchingCluster(t)
	top := thing("TrainJob.trainer.kubeflow.org",
		"t", nil, "", v1alpha1.QueueLabel, "q", v1alpha1.PriorityClassLabel, "build")
	set := thing(jobSet, "t", top,
		`{replicatedJobs: [{name: init}, {name: node, dependsOn: [{name: init, status: Complete}], template: {spec: {parallelism: 2}}},
		{name: launcher, dependsOn: [{name: node, status: Ready}], template: {spec: {parallelism: 2}}}]}`,
		v1alpha1.PriorityClassLabel, "build-preemptible")
	jobs, pods := map[string]*unstructured.Unstructured{}, map[string]*unstructured.Unstructured{}
	for _, role := range []string{"init", "node", "launcher"} {
		jobs[role] = thing("Job.batch", role, set, "", replicatedJob, role)
		for _, name := range []string{role[:1] + "0", role[:1] + "1"} {
			pods[name] = thing("Pod", name, jobs[role], "", replicatedJob, role)
		}
	}
	c.deliver(top, set, jobs["init"], pods["i0"])
	c.expectMinimums("first stage", "JobSet/t q 75: init=1[i0] node=0[] launcher=0[]")

	c.Pods().OnDelete(asPod(pods["i0"], "", "")) // it has succeeded, and its node was removed
	c.Jobs().OnAdd(asJob(jobs["init"], 1, 1, 1), false)
	c.Jobs().OnAdd(asJob(jobs["node"], 2, 2, 0), false)
	c.deliver(pods["n0"])
	c.expectMinimums("second stage", "JobSet/t q 75: init=0[] node=2[n0] launcher=2[]")
	if got := c.PendingPods(set.GetUID()); len(got) != 1 {
		t.Errorf("got %d pending pods of the JobSet, want 1", len(got))
	}

	c.run(pods["n0"], pods["n1"])
	c.Advance(c.now)
	c.Jobs().OnAdd(asJob(jobs["launcher"], 2, 2, 0), false)
	c.deliver(pods["l0"])
	c.expectMinimums("a part of the third stage", "JobSet/t q 75: init=0[] node=2[n0 n1] launcher=2[l0]")
	c.deliver(pods["l1"])
	c.expectMinimums("third stage", "JobSet/t q 75: init=0[] node=2[n0 n1] launcher=2[l0 l1]")
}

func TestWaitForLaterPodsEnds(t *testing.T) {
	const spec = `{launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: {Launcher: {}, Worker: {}}}`
	for ready, timeout := range map[corev1.ConditionStatus]time.Duration{
		corev1.ConditionFalse: time.Hour, corev1.ConditionTrue: 10 * time.Minute,
	} {
		c := newWatchingCluster(t)
		job := thing("MPIJob.kubeflow.org", "ring", nil, spec)
		worker := asPod(thing("Pod", "w", job, "", replicaType, "worker"), "n", corev1.PodRunning)
		worker.Status.Conditions = []corev1.PodCondition{
			{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(c.now)},
			{Type: corev1.PodReady, Status: ready, LastTransitionTime: metav1.NewTime(c.now)},
		}
		c.deliver(job)
		c.Pods().OnAdd(worker, false)

		c.now = c.now.Add(timeout - time.Second)
		if g := c.only(); len(g.Group("launcher").Expected) == 0 || !g.BelowMinimumSince.IsZero() {
			t.Errorf("ready is %s: the launcher is not expected just before the timeout", ready)
		}
		c.now = c.now.Add(time.Second)
		if g := c.only(); len(g.Group("launcher").Expected) > 0 || g.BelowMinimumSince.IsZero() {
			t.Errorf("ready is %s: the gang is not below its minimum after the timeout", ready)
		}
	}
}

func TestLaterPodsThatAreNotExpected(t *testing.T) {
	const spec = `{launcherCreationPolicy: WaitForWorkersReady, mpiReplicaSpecs: {
		Worker: {template: {spec: {schedulerName: capmgr, containers: [{name: main}]}}},
		Launcher: {template: {spec: {schedulerName: %s, containers: [{name: main}]}}}}}`
	karpenter := func(c *v1alpha1.Config) {
		c.NodeGroups = []v1alpha1.NodeGroup{{Name: "gpu", Provider: v1alpha1.ProviderUnschedulablePods}}
		v1alpha1.SetDefaults(c)
	}
	for scheduler, c := range map[string]*testCluster{
		"default-scheduler": newWatchingCluster(t), "capmgr": newWatchingCluster(t, karpenter),
	} {
		job := thing("MPIJob.kubeflow.org", "ring", nil, fmt.Sprintf(spec, scheduler))
		c.deliver(job, thing("Pod", "w", job, "", replicaType, "worker"))
		c.expectMinimums(scheduler, "MPIJob/ring  50: worker=1[w] launcher=0[]")
	}
}

func TestLastPodOfJobSet(t *testing.T) {
	c := newWatchingCluster(t)
	set := thing(jobSet, "s", nil, `{replicatedJobs: [{name: a, template: {spec: {parallelism: 4}}}]}`)
	job := thing("Job.batch", "a", set, "", replicatedJob, "a")
	c.Jobs().OnAdd(asJob(job, 4, 5, 4), false)
	c.deliver(set, thing("Pod", "last", job, "", replicatedJob, "a"))
	c.expectMinimums("4 of 5 completions", "JobSet/s  50: a=1[last]")
}

// leaderWorkerObjects returns a LeaderWorkerSet with two replicas of two pods.
func leaderWorkerObjects() []*unstructured.Unstructured {
	set := thing(leaderWorkerSet, "s", nil, `{replicas: 2, leaderWorkerTemplate: {size: 2}}`, v1alpha1.QueueLabel, "q")
	leaders := thing("StatefulSet.apps", "s", set, "")
	all := []*unstructured.Unstructured{set, leaders}
	for _, name := range []string{"s-0", "s-1"} {
		leader := thing("Pod", name, leaders, "")
		workers := thing("StatefulSet.apps", name, leader, "")
		all = append(all, leader, workers, thing("Pod", name+"-1", workers, ""))
	}
	return all
}

func TestLeaderWorkerSet(t *testing.T) {
	c, objects := newWatchingCluster(t), leaderWorkerObjects()
	c.deliver(objects[:len(objects)-2]...)
	c.expectMinimums("a worker is missing", "Pod/s-0 q 50: leader=1[s-0] worker=1[s-0-1]",
		"Pod/s-1 q 50: leader=1[s-1] worker=1[]")
	c.Advance(c.now)
	if owner := c.Snapshot().Gangs[0].RootOwner.String(); owner != "leaderworkerset/ml/s" {
		t.Errorf("got the root owner %s", owner)
	}
	c.Pods().OnDelete(asPod(objects[2], "", ""))
	c.expectMinimums("a worker does not start without its leader", "Pod/s-1 q 50: leader=1[s-1] worker=1[]")
}

func TestKAIPodGroup(t *testing.T) {
	c := newWatchingCluster(t)
	group := thing(kinds.PodGroup.String(), "g", nil, `{queue: q, priorityClassName: build, minSubGroup: 1,
		subGroups: [{name: a, minMember: 2}, {name: b, minMember: 2}]}`)
	job := thing("Job.batch", "j", nil, "")
	pod := func(name string, owner *unstructured.Unstructured) *unstructured.Unstructured {
		p := thing("Pod", name, owner, "", v1alpha1.SubGroupLabel, name[:1], v1alpha1.QueueLabel, "own")
		return annotate(p, v1alpha1.PodGroupAnnotation, "g")
	}
	c.deliver(pod("a0", nil), pod("b0", job), job)
	c.expectMinimums("without the PodGroup", "Pod/a0 own 50: pod=1[] g", "Pod/b0 own 50: pod=1[b0]")
	c.deliver(group, annotate(job, v1alpha1.SkipPodGrouperAnnotation, "true"), pod("b1", job))
	c.expectMinimums("one subgroup is complete", "PodGroup/g q 100: a=0[] b=2[b0 b1]")
	c.run(pod("b0", job), pod("b1", job))
	c.deliver(pod("a1", nil), pod("x0", nil))
	c.expectMinimums("both are",
		"Pod/x0 q 50: pod=1[x0] label kai.scheduler/subgroup-name: "+
			"must name a subgroup without subgroups of PodGroup g",
		"PodGroup/g q 100: a=0[a0* a1*] b=2[b0 b1]")
	c.Pods().OnDelete(asPod(pod("x0", nil), "", ""))
	c.Pods().OnAdd(asPod(pod("b0", job), "n", corev1.PodSucceeded), false)
	c.expectMinimums("a pod has succeeded", "PodGroup/g q 100: a=0[a0* a1*] b=1[b1]")
}

// KAI's pod grouper has annotated all pods, but its PodGroups may have been deleted together with KAI.
func TestPodsThatKAIHasGrouped(t *testing.T) {
	c := newWatchingCluster(t)
	c.deliver(annotate(thing("Pod", "a", nil, ""), v1alpha1.PodGroupAnnotation, "pg-a-Pod-a"))
	c.deliver(annotate(thing("Pod", "b", nil, ""), v1alpha1.PodGroupAnnotation, "spark-1"))
	c.SetWatchState(kinds.PodGroup, state.Unreadable)
	c.expectMinimums("without the CRD", "Pod/a  50: pod=1[a]", "Pod/b  50: pod=1[b]")
	c.SetWatchState(kinds.PodGroup, state.Watched)
	c.expectMinimums("with it", "Pod/a  50: pod=1[a]", "Pod/b  50: pod=1[] spark-1")
}

func TestLabelsOfTopOwner(t *testing.T) {
	const queue, class = v1alpha1.QueueLabel, v1alpha1.PriorityClassLabel
	for name, test := range map[string]struct {
		owners    []string // owners starts with the top owner.
		top, pod  []string // These are the labels of the top owner and of the pod.
		want      string
		protected bool
	}{
		"plain Job": {[]string{"Job.batch"},
			[]string{queue, "top", class, "inference"}, []string{queue, "pod"}, "top 125", true},
		"CronJob": {[]string{"CronJob.batch", "Job.batch"},
			[]string{queue, "top"}, nil, "top 50", false},
		"a wrapper yields to its pods": {[]string{"Workflow.argoproj.io"},
			[]string{queue, "top", class, "build"}, []string{queue, "pod"}, "pod 100", true},
		"any kind": {[]string{"A.example.com", "B.example.com"},
			[]string{queue, "top"}, []string{queue, "pod"}, "top 50", false},
		"Notebook":         {[]string{"Notebook.kubeflow.org", "StatefulSet.apps"}, nil, nil, " 100", true},
		"ReplicaSet alone": {[]string{"ReplicaSet.apps"}, nil, nil, " 50", false},
		"unknown class": {[]string{"Deployment.apps", "ReplicaSet.apps"},
			[]string{class, "missing"}, nil, " 125", true},
		"unknown class above a known": {[]string{"Job.batch"}, []string{class, "missing"},
			[]string{class, "build-preemptible"}, " 75", false},
		"configured defaults": {[]string{"PipelineRun.tekton.dev", "TaskRun.tekton.dev"},
			nil, nil, " 100", false},
	} {
		c := newWatchingCluster(t, func(c *v1alpha1.Config) {
			c.WorkloadKinds = []v1alpha1.WorkloadKind{
				{Group: "tekton.dev", Kind: "PipelineRun", PriorityClassName: "build", Preemptibility: "preemptible"}}
		})
		owner := thing(test.owners[0], "top", nil, "", test.top...)
		c.deliver(owner)
		for _, kind := range test.owners[1:] {
			owner = thing(kind, "below", owner, "")
			c.deliver(owner)
		}
		c.deliver(thing("Pod", "p", owner, "", test.pod...))
		c.expectMinimums(name, "Pod/p "+test.want+": pod=1[p]")
		if got := c.only().NonPreemptible; got != test.protected {
			t.Errorf("%s: got non-preemptible %t", name, got)
		}
	}
}

func TestOwnersInACircle(t *testing.T) {
	c := newWatchingCluster(t)
	a := thing("A.example.com", "a", thing("A.example.com", "b", nil, ""), "", v1alpha1.QueueLabel, "q")
	c.deliver(a, thing("A.example.com", "b", a, ""))
	c.run(thing("Pod", "p", a, ""))
	c.expectMinimums("its pod counts", "Pod/p q 50: pod=1[p]")
}

// Gangs depend neither on the order in which informers deliver objects, nor on the snapshots in between.
func TestDeliveryOrderOfOwners(t *testing.T) {
	top := thing("Workflow.argoproj.io", "top", nil, "", v1alpha1.QueueLabel, "q")
	set := thing(jobSet, "set", top, `{replicatedJobs: [{name: a}]}`)
	job := thing("Job.batch", "job", set, "", replicatedJob, "a")
	deployment := annotate(thing("Deployment.apps", "d", nil, "", v1alpha1.QueueLabel, "d"),
		v1alpha1.SkipPodGrouperAnnotation, "true")
	replicas := thing("ReplicaSet.apps", "d", deployment, "")
	objects := append(leaderWorkerObjects(), top, set, job,
		thing("Pod", "p", job, "", replicatedJob, "a"), deployment, replicas,
		annotate(thing("Pod", "r", replicas, ""), v1alpha1.PodGroupAnnotation, "g"),
		thing(kinds.PodGroup.String(), "g", nil, `{}`))
	want := []string{"JobSet/set q 50: a=1[p]", "Pod/s-0 q 50: leader=1[s-0] worker=1[s-0-1]",
		"Pod/s-1 q 50: leader=1[s-1] worker=1[s-1-1]", "PodGroup/g d 50: pods=1[r]"}
	orphan := set.DeepCopy()
	orphan.SetOwnerReferences(nil)
	rapid.Check(t, func(r *rapid.T) {
		c := newWatchingCluster(t)
		for _, u := range rapid.Permutation(objects).Draw(r, "order") {
			c.deliver(u)
			if rapid.Bool().Draw(r, "snapshot") {
				c.Advance(c.now)
			}
		}
		if diff := cmp.Diff(want, c.minimums()); diff != "" {
			r.Fatalf("-want +got:\n%s", diff)
		}
		c.deliver(orphan)
		if got := c.minimums(); len(got) != len(want) || got[0] != "JobSet/set  50: a=1[p]" {
			r.Fatalf("without the top owner: got %q", got)
		}
	})
}

// replicaOf returns the leader pod of a LeaderWorkerSet and one worker, and delivers the objects above them.
func (c *testCluster) replicaOf(spec string) (leader, worker *unstructured.Unstructured) {
	const index = "leaderworkerset.sigs.k8s.io/worker-index"
	set := thing(leaderWorkerSet, "llm", nil, spec)
	leaders := thing("StatefulSet.apps", "llm", set, "")
	leader = thing("Pod", "llm-0", leaders, "", index, "0")
	workers := thing("StatefulSet.apps", "llm-0", leader, "")
	c.deliver(set, leaders, workers)
	return leader, thing("Pod", "llm-0-1", workers, "", index, "1")
}

func TestReplicaOfAnEarlierSize(t *testing.T) {
	const size = "leaderworkerset.sigs.k8s.io/size"
	c := newWatchingCluster(t)
	leader, worker := c.replicaOf("leaderWorkerTemplate: {size: 4}")
	for _, invalid := range []string{"", "0", "many", "2000000000"} {
		c.deliver(annotate(leader, size, invalid))
		c.expectMinimums("with the size "+invalid, "Pod/llm-0  50: leader=1[llm-0] worker=3[]")
	}
	c.deliver(annotate(leader, size, "6"))
	c.expectMinimums("without workers", "Pod/llm-0  50: leader=1[llm-0] worker=5[]")
	c.deliver(annotate(worker, size, "2"))
	c.expectMinimums("with a worker of another size", "Pod/llm-0  50: leader=1[llm-0] worker=1[llm-0-1]")
}
