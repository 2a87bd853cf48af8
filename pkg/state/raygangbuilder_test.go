package state_test

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// A RayJob remains the same gang from its creation on, even when KubeRay retries it with another RayCluster.
func TestRayJobIsOneGang(t *testing.T) {
	c := newTestCluster(t)
	j := c.job("job", func(j *rayv1.RayJob) { j.Spec.Suspend = true })
	c.expect("suspended", "RayJob/job q: headgroup[] w[] submitter[]")
	id := c.only().ID
	first := c.cluster("job-1", j, "RayJob", func(rc *rayv1.RayCluster) { rc.CreationTimestamp = metav1.NewTime(noon) })
	c.pod("h", first, "RayCluster", "headgroup")
	c.pod("a", first, "RayCluster", "w")
	c.expect("with a RayCluster", "RayJob/job q: headgroup[h] w[a] submitter[]")
	submitter := newSubmitter(j)
	c.pod("s", submitter, "Job", "")
	c.Jobs().OnAdd(submitter, false)
	c.expect("with a submitter whose pod was delivered first", "RayJob/job q: headgroup[h] w[a] submitter[s]")
	g := c.only()
	if g.Ray.Cluster.Name != "job-1" || g.RootOwner.Kind != "RayJob" || !g.Created.Equal(ago(time.Hour)) {
		t.Errorf("got RayCluster %s, root owner %s, created %s, want job-1, a RayJob, and the creation of the job",
			g.Ray.Cluster, g.RootOwner, g.Created)
	}
	grp := g.Groups[2]
	if grp.Min != 0 || grp.Desired != 1 || !grp.NotElastic || grp.Request.MilliCPU != 500 || grp.Template == nil {
		t.Errorf("submitter: got %+v, want one pod outside the minimum", grp)
	}

	c.RayClusters().OnDelete(first)
	second := c.cluster("job-2", j, "RayJob", func(rc *rayv1.RayCluster) {
		rc.CreationTimestamp = metav1.NewTime(noon.Add(time.Minute))
	})
	c.pod("h2", second, "RayCluster", "headgroup")
	c.expect("retried", "RayJob/job q: headgroup[h2] w[] submitter[s]")
	if retried := c.only(); retried.ID != id || !retried.Created.Equal(g.Created) {
		t.Errorf("retried: got gang %s created at %s, want %s and %s", retried.ID, retried.Created, id, g.Created)
	}

	c.RayClusters().OnDelete(second)
	c.RayJobs().OnDelete(j)
	c.expect("deleted, and its pods still run", "RayJob/job q: headgroup[h2] w[] submitter[s]")
	if !c.only().Finishing {
		t.Error("deleted: the gang is not finishing")
	}
	for _, name := range []string{"h", "a", "h2", "s"} {
		c.deletePod(name)
	}
	c.expect("pods deleted")
}

func TestPodsBeforeOwners(t *testing.T) {
	j := &rayv1.RayJob{ObjectMeta: meta("job", nil, "")}
	c := newTestCluster(t)
	rc := &rayv1.RayCluster{ObjectMeta: meta("job-1", j, "RayJob"), Spec: clusterSpec(1)}
	c.pod("h", rc, "RayCluster", "headgroup")
	c.expect("without RayCluster")
	c.RayClusters().OnAdd(rc, false)
	c.expect("without RayJob")
	c.job("job")
	c.expect("with both", "RayJob/job q: headgroup[h] w[] submitter[]")
}

func TestRayJobOnExistingCluster(t *testing.T) {
	c := newTestCluster(t)
	j := c.job("job", func(j *rayv1.RayJob) {
		j.Spec.RayClusterSpec = nil
		j.Spec.ClusterSelector = map[string]string{ray.ClusterLabel: "shared"}
	})
	submitter := newSubmitter(j)
	c.Jobs().OnAdd(submitter, false)
	c.pod("s", submitter, "Job", "")
	c.expect("without RayCluster")
	rc := c.cluster("shared", nil, "")
	c.expect("the submitter is in the gang of the RayCluster", "RayCluster/shared q: headgroup[] w[] submitter[s]")
	j = j.DeepCopy()
	j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusComplete
	c.RayJobs().OnUpdate(nil, j)
	c.deletePod("s")
	c.expect("the job is complete", "RayCluster/shared q: headgroup[] w[]")
	c.RayClusters().OnDelete(rc)
	c.expect("RayCluster deleted")
}

func TestRayJobSuspension(t *testing.T) {
	queueSuspends := func(c *v1alpha1.Config) {
		c.Queues["q"] = v1alpha1.QueueConfiguration{Admission: v1alpha1.AdmissionSuspendUntilAdmitted}
	}
	suspendedFor := func(reason string) func(*rayv1.RayJob) {
		return func(j *rayv1.RayJob) {
			j.Spec.Suspend = true
			j.Annotations = map[string]string{v1alpha1.SuspensionAnnotation: reason}
		}
	}
	admission := func(value string) func(*rayv1.RayJob) {
		return func(j *rayv1.RayJob) { j.Annotations = map[string]string{v1alpha1.AdmissionAnnotation: value} }
	}
	suspended := func(j *rayv1.RayJob) { j.Spec.Suspend = true }
	ran := func(j *rayv1.RayJob) { j.Status.StartTime = ptr.To(metav1.NewTime(noon)) }
	type want struct {
		StartSuspended, SuspendedByCapmgr, Suspended bool
		Suspendable                                  string
	}
	type configs = []func(*v1alpha1.Config)
	type jobs = []func(*rayv1.RayJob)
	cases := map[string]struct {
		config configs
		job    jobs
		want   want
	}{
		"default": {nil, nil, want{Suspendable: "RayJob"}},
		"annotation": {nil, jobs{admission(v1alpha1.AdmissionSuspendUntilAdmitted)},
			want{StartSuspended: true, Suspendable: "RayJob"}},
		"queue": {configs{queueSuspends}, nil, want{StartSuspended: true, Suspendable: "RayJob"}},
		"annotation and queue": {configs{queueSuspends},
			jobs{admission(v1alpha1.AdmissionImmediate)}, want{Suspendable: "RayJob"}},
		"invalid annotation": {configs{queueSuspends}, jobs{admission("immediately")},
			want{StartSuspended: true, Suspendable: "RayJob"}},
		"suspended until admitted": {nil, jobs{suspendedFor("until-admitted")},
			want{SuspendedByCapmgr: true, Suspended: true, Suspendable: "RayJob"}},
		"preempted": {nil, jobs{suspendedFor("preempted")},
			want{SuspendedByCapmgr: true, Suspended: true, Suspendable: "RayJob"}},
		"idle": {nil, jobs{suspendedFor("idle")}, want{Suspended: true, Suspendable: "RayJob"}},
		"suspended by its user": {configs{queueSuspends}, jobs{suspended},
			want{StartSuspended: true, Suspended: true, Suspendable: "RayJob"}},
		"created suspended": {nil, jobs{admission(v1alpha1.AdmissionSuspendUntilAdmitted), suspended},
			want{StartSuspended: true, SuspendedByCapmgr: true, Suspended: true, Suspendable: "RayJob"}},
		"suspended after its start": {nil, jobs{admission(v1alpha1.AdmissionSuspendUntilAdmitted), suspended, ran},
			want{StartSuspended: true, Suspended: true, Suspendable: "RayJob"}},
		"keeps its RayCluster": {configs{queueSuspends},
			jobs{func(j *rayv1.RayJob) { j.Spec.ShutdownAfterJobFinishes = false }}, want{StartSuspended: true, Suspendable: "RayJob"}},
		"waiting": {nil,
			jobs{func(j *rayv1.RayJob) { j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusWaiting }}, want{}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, tc.config...)
			c.job("job", tc.job...)
			g := c.only()
			diff := cmp.Diff(tc.want, want{
				g.Ray.StartSuspended, g.Ray.SuspendedByCapmgr, g.Suspended, g.Ray.Suspendable.Kind,
			})
			if diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			for _, grp := range g.Groups[:2] {
				if grp.Template == nil || grp.Template.Class == "" ||
					grp.Template.Object == nil || grp.Request.IsZero() {
					t.Errorf("group %s has no complete template: %+v", grp.Name, grp)
				}
			}
		})
	}
}

// A job's queue inherits from its parent whether the job starts suspended.
func TestStartSuspendedOfParentQueue(t *testing.T) {
	c := newTestCluster(t, func(c *v1alpha1.Config) {
		c.Queues["parent"] = v1alpha1.QueueConfiguration{Admission: v1alpha1.AdmissionSuspendUntilAdmitted}
	})
	c.job("job")
	if c.only().Ray.StartSuspended {
		t.Error("without the queue: the job starts suspended")
	}
	c.Queues().OnAdd(&queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: "q"}, Spec: queuev2.QueueSpec{ParentQueue: "parent"},
	}, false)
	if !c.only().Ray.StartSuspended {
		t.Error("with the queue: the job does not start suspended, as its parent queue says")
	}
}

func TestFinishedRayJob(t *testing.T) {
	c := newTestCluster(t)
	j := c.job("job", func(j *rayv1.RayJob) { j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusComplete })
	c.expect("without a RayCluster")
	rc := c.cluster("job-1", j, "RayJob", withIdleTimeout("30m"))
	c.pod("h", rc, "RayCluster", "headgroup")
	c.expect("the RayCluster still runs", "RayJob/job q: headgroup[h] w[]")
	if g := c.only(); g.Ray.IdleTimeout != 30*time.Minute || g.Ray.Suspendable.Kind != "RayCluster" {
		t.Errorf("got idle timeout %s and suspendable %s, want 30m and the RayCluster",
			g.Ray.IdleTimeout, g.Ray.Suspendable)
	}
}

func withIdleTimeout(timeout string) func(*rayv1.RayCluster) {
	return func(rc *rayv1.RayCluster) {
		rc.Annotations = map[string]string{v1alpha1.IdleTimeoutAnnotation: timeout}
	}
}

func TestIdleTimeoutOfRunningRayJob(t *testing.T) {
	c := newTestCluster(t)
	j := c.job("job", func(j *rayv1.RayJob) { j.Status.JobDeploymentStatus = rayv1.JobDeploymentStatusRunning })
	c.cluster("job-1", j, "RayJob", withIdleTimeout("30m"))
	if g := c.only(); g.Ray.IdleTimeout != 0 {
		t.Errorf("got idle timeout %s, want none: the driver may be waiting", g.Ray.IdleTimeout)
	}
}

func TestInvalidIdleTimeout(t *testing.T) {
	c := newTestCluster(t)
	c.cluster("rc", nil, "", withIdleTimeout("soon"))
	got, want := c.only().Invalid, `annotation capmgr.io/idle-timeout: "soon" is not a duration such as 30m`
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRayServiceUpgrade(t *testing.T) {
	c := newTestCluster(t)
	s := &rayv1.RayService{ObjectMeta: meta("svc", nil, "")}
	s.Status.ActiveServiceStatus.RayClusterName = "svc-1"
	c.RayServices().OnAdd(s, false)
	c.cluster("svc-1", s, "RayService")
	type gang struct {
		Name                                      string
		ServesTraffic, Surge, ReportsForRootOwner bool
		Suspendable                               string
	}
	expect := func(when string, want ...gang) {
		t.Helper()
		var got []gang
		c.Advance(c.now)
		for _, g := range c.Snapshot().Gangs {
			if g.RootOwner.Kind != "RayService" || g.Kind != "RayCluster" {
				t.Errorf("%s: got gang of a %s and a %s, want RayCluster and RayService",
					when, g.Kind, g.RootOwner.Kind)
			}
			got = append(got, gang{
				g.Name, g.Ray.ServesTraffic, g.Ray.Surge, g.ReportsForRootOwner, g.Ray.Suspendable.Kind,
			})
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	expect("one cluster", gang{"svc-1", true, false, true, "RayService"})
	c.cluster("svc-2", s, "RayService")
	s = s.DeepCopy()
	s.Status.PendingServiceStatus.RayClusterName = "svc-2"
	c.RayServices().OnUpdate(nil, s)
	expect("upgrade", gang{"svc-1", true, false, false, "RayService"}, gang{"svc-2", false, true, true, ""})
	c.cluster("svc-2", s, "RayService", func(rc *rayv1.RayCluster) { rc.Spec.Suspend = ptr.To(true) })
	expect("upgrade while it is suspended",
		gang{"svc-1", true, false, false, "RayService"}, gang{"svc-2", false, true, true, "RayService"})
}

// Without a queue label, the webhook assigns the pods to the default queue. capmgr needs the gang before any pods
// exist, for example to resume a RayJob that is waiting for its admission.
func TestDefaultQueueWithoutPods(t *testing.T) {
	unlabeled := func(o metav1.Object) { o.SetLabels(nil) }
	job := func(change ...func(*rayv1.RayJob)) func(*testCluster) {
		return func(c *testCluster) {
			c.job("job", append(change, func(j *rayv1.RayJob) { unlabeled(j) })...)
		}
	}
	cluster := func(change func(*rayv1.RayCluster)) func(*testCluster) {
		return func(c *testCluster) {
			c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) { unlabeled(rc) }, change)
		}
	}
	const jobGang, clusterGang = "RayJob/job default: headgroup[] w[] submitter[]", "RayCluster/rc default: " +
		"headgroup[] w[]"
	preempted := map[string]string{v1alpha1.SuspensionAnnotation: "preempted"}
	for name, test := range map[string]struct {
		withoutWebhook bool
		add            func(*testCluster)
		want           []string
	}{
		"RayJob":     {false, job(), []string{jobGang}},
		"RayCluster": {false, cluster(func(*rayv1.RayCluster) {}), []string{clusterGang}},
		"another scheduler": {false, cluster(func(rc *rayv1.RayCluster) {
			rc.Spec.HeadGroupSpec.Template.Spec.SchedulerName = "volcano"
		}), nil},
		"another controller": {false,
			job(func(j *rayv1.RayJob) { j.Spec.ManagedBy = ptr.To("kueue.x-k8s.io/multikueue") }), nil},
		"pods of kube-scheduler": {false, func(c *testCluster) {
			rc := c.cluster("rc", nil, "", func(rc *rayv1.RayCluster) { unlabeled(rc) })
			c.Pods().OnAdd(&corev1.Pod{
				ObjectMeta: meta("h", rc, "RayCluster"),
				Spec:       corev1.PodSpec{SchedulerName: corev1.DefaultSchedulerName},
			}, false)
		}, nil},
		"without webhook": {true, job(), nil},
		"RayJob preempted without webhook": {true,
			job(func(j *rayv1.RayJob) { j.Annotations, j.Spec.Suspend = preempted, true }), []string{jobGang}},
		"RayCluster preempted, without webhook": {true, cluster(func(rc *rayv1.RayCluster) {
			rc.Annotations, rc.Spec.Suspend = preempted, ptr.To(true)
		}), []string{clusterGang}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, func(config *v1alpha1.Config) {
				config.DefaultQueue = "default"
				if !test.withoutWebhook {
					config.Webhook = &v1alpha1.WebhookConfiguration{}
				}
			})
			test.add(c)
			c.expect("created", test.want...)
		})
	}
}

// With ray.namespaces, Ray workloads of other namespaces are left alone, unless they name capmgr.
func TestRayNamespaces(t *testing.T) {
	both := []string{"RayCluster/labeled q: headgroup[] w[]", "RayCluster/rc default: headgroup[] w[]"}
	for name, test := range map[string]struct {
		namespaces []string
		scheduler  string
		want       []string
	}{
		"all namespaces":       {nil, "", both},
		"this namespace":       {[]string{"other", "ml"}, "", both},
		"another namespace":    {[]string{"other"}, "", nil},
		"names the scheduler":  {[]string{"other"}, "capmgr", both},
		"names kube-scheduler": {[]string{"other"}, corev1.DefaultSchedulerName, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, func(config *v1alpha1.Config) {
				config.DefaultQueue = "default"
				config.Webhook = &v1alpha1.WebhookConfiguration{}
				config.Ray.Namespaces = test.namespaces
			})
			scheduler := func(rc *rayv1.RayCluster) {
				rc.Spec.HeadGroupSpec.Template.Spec.SchedulerName = test.scheduler
			}
			c.cluster("rc", nil, "", scheduler, func(rc *rayv1.RayCluster) { rc.Labels = nil })
			c.cluster("labeled", nil, "", scheduler)
			c.expect("created", test.want...)
		})
	}
}

// If one of ten thousand suspended jobs changes, only that job is converted again.
func TestRayJobUpdate(t *testing.T) {
	c := newTestCluster(t)
	for k := range 10_000 {
		c.job(fmt.Sprintf("job-%05d", k), func(j *rayv1.RayJob) {
			j.Spec.Suspend = true
			j.Annotations = map[string]string{v1alpha1.SuspensionAnnotation: "until-admitted"}
		})
	}
	c.Advance(c.now)
	before := c.Snapshot()
	if len(before.Gangs) != 10_000 {
		t.Fatalf("got %d gangs, want 10,000", len(before.Gangs))
	}
	c.job("job-00000")
	converted := 0
	c.Advance(c.now)
	for k, g := range c.Snapshot().Gangs {
		if g != before.Gangs[k] {
			converted++
		}
	}
	if converted != 1 {
		t.Errorf("%d gangs were converted again, want 1", converted)
	}
}

// Ray's autoscaler suspends or deletes idle RayClusters through fields that KubeRay's Go type does not have.
func TestIdleTermination(t *testing.T) {
	type want struct {
		Suspended, SuspendedByRay, SuspendedByCapmgr bool
		IdleTermination                              snapshot.IdleTermination
		IdleTimeout                                  time.Duration
	}
	for name, test := range map[string]struct {
		spec map[string]any
		want want
	}{
		"none": {nil, want{IdleTimeout: time.Hour}},
		"suspends": {
			map[string]any{"idleTerminationOptions": map[string]any{"timeoutSeconds": int64(600)}},
			want{IdleTermination: snapshot.IdleTermination{After: 10 * time.Minute}},
		},
		"deletes": {
			map[string]any{"idleTerminationOptions": map[string]any{"timeoutSeconds": int64(60), "policy": "Delete"}},
			want{IdleTermination: snapshot.IdleTermination{After: time.Minute, Deletes: true}},
		},
		"at once": {
			map[string]any{"idleTerminationOptions": map[string]any{"timeoutSeconds": int64(0)}},
			want{IdleTermination: snapshot.IdleTermination{After: time.Second}},
		},
		"without a timeout": {map[string]any{"idleTerminationOptions": map[string]any{"policy": "Delete"}},
			want{IdleTimeout: time.Hour}},
		"without Ray's autoscaler": {
			map[string]any{
				"enableInTreeAutoscaling": false, "idleTerminationOptions": map[string]any{"timeoutSeconds": int64(60)},
			}, want{IdleTimeout: time.Hour},
		},
		"suspended by Ray": {map[string]any{"idleSuspend": true},
			want{Suspended: true, SuspendedByRay: true, IdleTimeout: time.Hour}},
		"suspended by both": {map[string]any{"idleSuspend": true, "suspend": true},
			want{Suspended: true, SuspendedByRay: true, IdleTimeout: time.Hour}},
		"suspended by capmgr": {map[string]any{"idleSuspend": false, "suspend": true},
			want{Suspended: true, SuspendedByCapmgr: true, IdleTimeout: time.Hour}},
	} {
		t.Run(name, func(t *testing.T) {
			rc := &rayv1.RayCluster{ObjectMeta: meta("rc", nil, ""), Spec: clusterSpec(1)}
			rc.Labels = map[string]string{v1alpha1.QueueLabel: "q"}
			rc.Annotations = map[string]string{
				v1alpha1.IdleTimeoutAnnotation: "1h", v1alpha1.SuspensionAnnotation: "preempted",
				"spec.idleSuspend": "not a field",
			}
			rc.Spec.EnableInTreeAutoscaling = ptr.To(true)
			object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(rc)
			if err != nil {
				t.Fatal(err)
			}
			maps.Copy(object["spec"].(map[string]any), test.spec)
			decoded, err := ray.DecodeCluster(&unstructured.Unstructured{Object: object})
			if err != nil {
				t.Fatal(err)
			}
			c := newTestCluster(t)
			c.RayClusters().OnAdd(decoded, false)
			g := c.only()
			diff := cmp.Diff(test.want, want{
				g.Suspended, g.Ray.SuspendedWhenIdle, g.Ray.SuspendedByCapmgr, g.Ray.IdleTermination, g.Ray.IdleTimeout,
			})
			if diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}
