package e2e

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// newRayJob returns a RayJob with two workers.
func newRayJob(namespace, name, queue string, mode rayv1.JobSubmissionMode) *rayv1.RayJob {
	spec := cpuRayClusterSpec(2, 1, 4)
	return &rayv1.RayJob{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, Labels: map[string]string{v1alpha1.QueueLabel: queue},
		},
		Spec: rayv1.RayJobSpec{
			Entrypoint: "python -c pass", SubmissionMode: mode, ShutdownAfterJobFinishes: true, RayClusterSpec: &spec,
		},
	}
}

func suspendedRayJob(namespace, name string) *rayv1.RayJob {
	return newRayJob(namespace, name, "suspended", rayv1.K8sJobMode)
}

func (s *rayTestEnv) rayJob(ctx context.Context, namespace, name string) (*rayv1.RayJob, error) {
	j := &rayv1.RayJob{}
	return j, s.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, j)
}

// waitForRayJob waits until a RayJob has one of some deployment statuses, and returns it.
func (s *rayTestEnv) waitForRayJob(
	t *testing.T, namespace, name string, want ...rayv1.JobDeploymentStatus,
) *rayv1.RayJob {
	t.Helper()
	var j *rayv1.RayJob
	eventually(t, 2*time.Minute, fmt.Sprintf("RayJob %s to be %v", name, want), func(
		ctx context.Context,
	) (ok bool, _ string, err error) {
		j, err = s.rayJob(ctx, namespace, name)
		return slices.Contains(want, j.Status.JobDeploymentStatus), fmt.Sprintf("%+v, scheduling status %s",
			j.Status, j.Annotations[v1alpha1.StatusAnnotation]), err
	})
	return j
}

// podsIn returns the pods of a namespace.
func (s *rayTestEnv) podsIn(t *testing.T, namespace string) []corev1.Pod {
	t.Helper()
	list := &corev1.PodList{}
	if err := s.Client.List(t.Context(), list, client.InNamespace(namespace)); err != nil {
		t.Fatal(err)
	}
	return list.Items
}

// TestRayJobModes runs a RayJob in each submission mode, without a batch scheduler in KubeRay. The webhook assigns its
// pods to capmgr. See kuberay#4418 and ray#61332.
func TestRayJobModes(t *testing.T) {
	cases := map[string]struct {
		mode   rayv1.JobSubmissionMode
		during func(*testing.T, *rayTestEnv, *rayv1.RayJob) // does what the submitter or the user does in this mode
	}{
		"k8sjob": {rayv1.K8sJobMode, nil},
		"http":   {rayv1.HTTPMode, nil},
		"sidecar": {rayv1.SidecarMode, func(t *testing.T, s *rayTestEnv, j *rayv1.RayJob) {
			t.Helper()
			s.endSidecar(t, j)
		}},
		"interactive": {rayv1.InteractiveMode, func(t *testing.T, s *rayTestEnv, j *rayv1.RayJob) {
			t.Helper()
			s.waitForRayJob(t, j.Namespace, j.Name, rayv1.JobDeploymentStatusWaiting)
			patch := []byte(`{"spec":{"jobId":"interactive-1"}}`)
			if err := s.Client.Patch(t.Context(), j, client.RawPatch(types.MergePatchType, patch)); err != nil {
				t.Fatal(err)
			}
		}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			namespace := "mode-" + name
			s := sharedRayEnv(t, namespace)
			if tc.mode != rayv1.HTTPMode {
				s.dashboards.Job(name, "RUNNING") // KubeRay does not submit it in this mode
			}
			j := newRayJob(namespace, name, "open", tc.mode)
			j.Spec.ShutdownAfterJobFinishes = false // keeps the pods for the checks below
			s.create(t, j)
			if tc.during != nil {
				tc.during(t, s, j)
			}
			running := s.waitForRayJob(t, namespace, name, rayv1.JobDeploymentStatusRunning)
			s.waitForJobReason(t, namespace, name, plan.Running)
			for _, p := range s.podsIn(t, namespace) {
				if p.Spec.SchedulerName != "capmgr" || p.Labels[v1alpha1.QueueLabel] != "open" {
					t.Errorf("pod %s: scheduler %s, queue %q",
						p.Name, p.Spec.SchedulerName, p.Labels[v1alpha1.QueueLabel])
				}
			}
			if tc.mode == rayv1.K8sJobMode {
				s.waitForSubmitter(t, namespace)
			}
			s.dashboards.Finish(running.Status.JobId)
			s.waitForRayJob(t, namespace, name, rayv1.JobDeploymentStatusComplete)
			s.waitForJobReason(t, namespace, name, plan.Finished)
			s.runCapmgr(t, 0, []string{"rayjob/" + namespace + "/" + name + " in queue open", "Finished"},
				"explain", "-n", namespace, "rayjob/"+name)
			s.runCapmgr(t, 0, []string{"rayjob/" + namespace + "/" + name + " in queue open"},
				"explain", "-n", namespace, "raycluster/"+running.Status.RayClusterName)
		})
	}
}

// waitForSubmitter waits until capmgr has bound the pod of the submitter Job.
func (s *rayTestEnv) waitForSubmitter(t *testing.T, namespace string) {
	t.Helper()
	eventually(t, time.Minute, "the submitter to be bound", func(context.Context) (bool, string, error) {
		for _, p := range s.podsIn(t, namespace) {
			if ref := metav1.GetControllerOf(&p); ref != nil && ref.Kind == "Job" {
				return p.Spec.NodeName != "" && p.Spec.SchedulerName == "capmgr",
					fmt.Sprintf("%s: node %q, scheduler %s", p.Name, p.Spec.NodeName, p.Spec.SchedulerName), nil
			}
		}
		return false, "no submitter", nil
	})
}

func (s *rayTestEnv) waitForJobReason(t *testing.T, namespace, name string, want plan.Reason) {
	t.Helper()
	eventually(t, time.Minute, fmt.Sprintf("the reason %s of RayJob %s", want, name), func(
		ctx context.Context,
	) (bool, string, error) {
		j, err := s.rayJob(ctx, namespace, name)
		if err != nil {
			return false, "", err
		}
		text := j.Annotations[v1alpha1.StatusAnnotation]
		if text == "" {
			return false, "no status", nil
		}
		v, err := plan.ParseStatus(text)
		return v.Reason == want, text, err
	})
}

// endSidecar terminates the submitter container in the head pod.
func (s *rayTestEnv) endSidecar(t *testing.T, j *rayv1.RayJob) {
	t.Helper()
	running := s.waitForRayJob(t, j.Namespace, j.Name, rayv1.JobDeploymentStatusRunning)
	eventually(t, time.Minute, "the head's pod", func(ctx context.Context) (bool, string, error) {
		list := &corev1.PodList{}
		err := s.Client.List(ctx, list, client.InNamespace(j.Namespace), client.MatchingLabels{
			ray.ClusterLabel: running.Status.RayClusterName, ray.NodeTypeLabel: "head",
		})
		if err != nil || len(list.Items) != 1 {
			return false, fmt.Sprintf("%d heads", len(list.Items)), err
		}
		p := &list.Items[0]
		for k := range p.Status.ContainerStatuses {
			c := &p.Status.ContainerStatuses[k]
			if c.Name != "ray-job-submitter" {
				continue
			}
			now := metav1.Now()
			c.State = corev1.ContainerState{
				Terminated: &corev1.ContainerStateTerminated{
					ExitCode: 0, Reason: "Completed", StartedAt: now, FinishedAt: now,
				},
			}
			return true, "", s.Client.Status().Update(ctx, p)
		}
		return false, fmt.Sprintf("%+v", p.Status.ContainerStatuses), nil
	})
}

// TestRayJobOnAnotherCluster submits to an existing RayCluster: the submitter belongs to the gang of that cluster.
func TestRayJobOnAnotherCluster(t *testing.T) {
	s := sharedRayEnv(t, "selector")
	s.create(t, cpuRayCluster("selector", "shared", "open", 1, 1, 4))
	s.waitForReady(t, "selector", "shared", time.Minute)
	s.dashboards.Job("guest", "RUNNING")
	j := newRayJob("selector", "guest", "open", rayv1.K8sJobMode)
	j.Spec.RayClusterSpec, j.Spec.ShutdownAfterJobFinishes = nil, false
	j.Spec.ClusterSelector = map[string]string{ray.ClusterLabel: "shared"}
	s.create(t, j)
	running := s.waitForRayJob(t, "selector", "guest", rayv1.JobDeploymentStatusRunning)
	s.waitForSubmitter(t, "selector")
	s.runCapmgr(t, 0, []string{"raycluster/selector/shared in queue open"}, "explain", "-n", "selector", "rayjob/guest")
	s.dashboards.Finish(running.Status.JobId)
	s.waitForRayJob(t, "selector", "guest", rayv1.JobDeploymentStatusComplete)
}

// TestSuspendedRayJob checks a queue with the admission SuspendUntilAdmitted: a RayJob has no pods until it is
// admitted. If it is preempted, it is suspended again and restarts later.
func TestSuspendedRayJob(t *testing.T) {
	s := sharedRayEnv(t, "admission")
	s.createQueue(t, "admission", 2600)
	s.create(t, cpuRayCluster("admission", "first", "admission", 3, 3, 3)) // 2000m
	s.waitForReady(t, "admission", "first", time.Minute)
	s.dashboards.Job("suspended", "RUNNING")
	s.create(t, newRayJob("admission", "suspended", "admission", rayv1.K8sJobMode))
	j, err := s.rayJob(t.Context(), "admission", "suspended")
	if err != nil || !j.Spec.Suspend || j.Annotations[v1alpha1.SuspensionAnnotation] != "until-admitted" {
		t.Fatalf("not suspended by the webhook: suspend %v, %v, %v", j.Spec.Suspend, j.Annotations, err)
	}
	g := s.gang(t, "admission", "suspended")
	if !g.Ray.SuspendedByCapmgr || !g.Ray.StartSuspended || g.Ray.Cluster.UID != "" ||
		len(g.Groups) != 3 || g.Groups[1].Template == nil {
		t.Errorf("unexpected gang: %+v", g)
	}
	s.waitForJobReason(t, "admission", "suspended", plan.WaitingForQuota)
	first := s.getRayCluster(t, "admission", "first")
	for _, p := range s.podsIn(t, "admission") {
		if p.Labels[ray.ClusterLabel] != "first" {
			t.Errorf("pod %s exists before the job is admitted", p.Name)
		}
	}
	if err := s.Client.Delete(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	one := s.waitForRayJob(t, "admission", "suspended", rayv1.JobDeploymentStatusRunning)
	if one.Spec.Suspend || one.Annotations[v1alpha1.SuspensionAnnotation] != "" {
		t.Errorf("resumed, but still annotated: %v", one.Annotations)
	}
	if again := s.gang(t, "admission", "suspended"); again.ID != g.ID {
		t.Errorf("the ID of the gang changed from %s to %s", g.ID, again.ID)
	}
	s.create(t, inferenceRayCluster("admission", "serve", "admission", 4)) // 2500m
	s.waitForRayJob(t, "admission", "suspended", rayv1.JobDeploymentStatusSuspended)
	s.waitForReady(t, "admission", "serve", time.Minute)
	for _, p := range s.podsIn(t, "admission") {
		if p.Labels[ray.ClusterLabel] != "serve" && p.DeletionTimestamp == nil && p.Status.Phase == corev1.PodRunning {
			t.Errorf("pod %s still runs", p.Name)
		}
	}
	if !s.gang(t, "admission", "suspended").Ray.SuspendedByCapmgr {
		t.Error("the preempted job is not suspended by capmgr")
	}
	if err := s.Client.Delete(t.Context(), s.getRayCluster(t, "admission", "serve")); err != nil {
		t.Fatal(err)
	}
	two := s.waitForRayJob(t, "admission", "suspended", rayv1.JobDeploymentStatusRunning)
	if two.Status.RayClusterName == one.Status.RayClusterName {
		t.Error("the RayCluster was not replaced")
	}
	s.dashboards.Finish(two.Status.JobId)
	s.waitForRayJob(t, "admission", "suspended", rayv1.JobDeploymentStatusComplete)
}

// TestRayJobRetry checks that a retry of a RayJob keeps the position of the job in its queue.
func TestRayJobRetry(t *testing.T) {
	s := sharedRayEnv(t, "retries")
	s.dashboards.Job("again", "RUNNING")
	j := newRayJob("retries", "again", "open", rayv1.K8sJobMode)
	j.Spec.BackoffLimit = ptr.To[int32](1)
	s.create(t, j)
	first := s.waitForRayJob(t, "retries", "again", rayv1.JobDeploymentStatusRunning)
	before := s.gang(t, "retries", "again")
	s.dashboards.Fail(first.Status.JobId)
	eventually(t, 2*time.Minute, "the retry", func(ctx context.Context) (bool, string, error) {
		j, err := s.rayJob(ctx, "retries", "again")
		return j.Status.RayClusterName != "" && j.Status.RayClusterName != first.Status.RayClusterName &&
			j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusRunning, fmt.Sprintf("%+v", j.Status), err
	})
	after := s.gang(t, "retries", "again")
	if after.ID != before.ID || !after.Created.Equal(before.Created) ||
		after.Ray.Cluster.UID == before.Ray.Cluster.UID {
		t.Errorf("before %s of %s on %s, after %s of %s on %s",
			before.ID, before.Created, before.Ray.Cluster.Name, after.ID, after.Created, after.Ray.Cluster.Name)
	}
}

// TestPreemptedRayCluster suspends and resumes a RayCluster.
func TestPreemptedRayCluster(t *testing.T) {
	s := sharedRayEnv(t, "switches")
	s.createQueue(t, "switches", 1100) // a head and a worker
	s.create(t, cpuRayCluster("switches", "alone", "switches", 1, 1, 4))
	s.waitForReady(t, "switches", "alone", time.Minute)
	s.checkPreemption(t, "switches", "alone", "RayCluster", "alone")
}

// TestPreemptedRayService suspends and resumes a RayService. KubeRay 1.6 suspends its RayClusters with it, and newer
// versions leave them to others.
func TestPreemptedRayService(t *testing.T) {
	inParallel(t)
	for name, version := range map[string]string{"newest KubeRay": "", "KubeRay 1.6": "1.6"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := ownRayEnv(t, version)
			s.addNamespace(t, "service")
			s.checkPreemptedRayService(t)
		})
	}
}

func (s *rayTestEnv) checkPreemptedRayService(t *testing.T) {
	t.Helper()
	s.createQueue(t, "service", 1100) // a head and a worker
	service := &rayv1.RayService{
		ObjectMeta: objectMeta("service", "svc"), Spec: rayv1.RayServiceSpec{RayClusterSpec: cpuRayClusterSpec(1, 1, 4),
			ServeConfigV2: "applications:\n- name: app\n  import_path: app:app\n"},
	}
	service.Labels = map[string]string{
		v1alpha1.QueueLabel: "service", v1alpha1.PriorityClassLabel: v1alpha1.PriorityClassTrain,
	}
	s.create(t, service)
	// serving returns the RayCluster that serves.
	serving := func() (active string) {
		t.Helper()
		eventually(t, 2*time.Minute, "the RayService to serve", func(ctx context.Context) (bool, string, error) {
			now := &rayv1.RayService{}
			err := s.Client.Get(ctx, client.ObjectKeyFromObject(service), now)
			active = now.Status.ActiveServiceStatus.RayClusterName
			return active != "", fmt.Sprintf("%+v", now.Status), err
		})
		return active
	}
	active := serving()
	s.waitForReady(t, "service", active, time.Minute)
	s.runCapmgr(t, 0, []string{"raycluster/service/" + active + " in queue service", "Running"},
		"explain", "-n", "service", "rayservice/svc")
	services := s.servicesOf(t, service)
	s.checkPreemption(t, "service", active, "RayService", "svc")
	if now := s.servicesOf(t, service); !slices.Equal(now, services) {
		t.Errorf("the Services changed to %v from %v", now, services)
	}
	if now := serving(); now != active {
		t.Errorf("the RayCluster changed to %s from %s", now, active)
	}
	eventually(t, time.Minute, "the annotation of the suspension to be removed",
		func(ctx context.Context) (bool, string, error) {
			now := &rayv1.RayService{}
			err := s.Client.Get(ctx, client.ObjectKeyFromObject(service), now)
			mode := now.Annotations[v1alpha1.SuspensionAnnotation]
			return mode == "", mode, err
		})
}

// servicesOf waits until a RayService has its Services for the head and for requests, and returns their UIDs.
func (s *rayTestEnv) servicesOf(t *testing.T, owner *rayv1.RayService) (uids []types.UID) {
	t.Helper()
	eventually(t, time.Minute, "two Services", func(ctx context.Context) (bool, string, error) {
		list := &corev1.ServiceList{}
		err := s.Client.List(ctx, list, client.InNamespace(owner.Namespace))
		uids = nil
		for k := range list.Items {
			if metav1.IsControlledBy(&list.Items[k], owner) {
				uids = append(uids, list.Items[k].UID)
			}
		}
		return len(uids) == 2, fmt.Sprint(uids), err
	})
	return uids
}

// checkPreemption preempts a RayCluster with a workload of higher priority, ends that workload, and waits until the
// cluster runs again. Their queue has the same name as the namespace. The given kind and name identify the object that
// has the field suspend.
func (s *rayTestEnv) checkPreemption(t *testing.T, namespace, cluster, kind, name string) {
	t.Helper()
	suspended := func(on bool) {
		t.Helper()
		eventually(t, 90*time.Second, fmt.Sprintf("%s suspended: %v", cluster, on), func(
			ctx context.Context,
		) (bool, string, error) {
			rc, err := s.rayCluster(ctx, namespace, cluster)
			if err != nil {
				return false, "", err
			}
			pods, err := s.workers(ctx, namespace, cluster)
			held := s.gang(t, namespace, cluster).Ray.SuspendedByCapmgr
			return (rc.Spec.Suspend != nil && *rc.Spec.Suspend) == on && (len(pods) == 0) == on &&
				held == on, fmt.Sprintf("suspend %v, %d workers, held %v", rc.Spec.Suspend, len(pods), held), err
		})
	}
	if g := s.gang(t, namespace, cluster); g.Ray.Suspendable.Kind != kind || g.Ray.Suspendable.Name != name {
		t.Errorf("%s is suspended through %s %s", cluster, g.Ray.Suspendable.Kind, g.Ray.Suspendable.Name)
	}
	s.create(t, inferenceRayCluster(namespace, "serve", namespace, 1))
	suspended(true)
	s.waitForReady(t, namespace, "serve", time.Minute)
	if err := s.Client.Delete(t.Context(), s.getRayCluster(t, namespace, "serve")); err != nil {
		t.Fatal(err)
	}
	suspended(false)
	s.waitForReady(t, namespace, cluster, time.Minute)
	eventually(t, time.Minute, "the RayCluster of higher priority to be deleted",
		func(ctx context.Context) (bool, string, error) {
			_, err := s.rayCluster(ctx, namespace, "serve")
			return apierrors.IsNotFound(err), "there", client.IgnoreNotFound(err)
		})
}
