package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// TestRayCronJob creates a RayJob as KubeRay does for a RayCronJob, without copying the labels. The job must wait
// because of the limit of the RayCronJob's queue, and must run once the RayCronJob names another queue.
func TestRayCronJob(t *testing.T) {
	s := sharedRayEnv(t, "cron")
	s.createQueue(t, "cron", 10)
	job := newRayJob("cron", "nightly-1", "", rayv1.HTTPMode)
	template, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&job.Spec)
	if err != nil {
		t.Fatal(err)
	}
	clean(template)
	if sharedKubeRay == "" {
		template = map[string]any{"spec": template}
	}
	spec := map[string]any{"schedule": "0 0 1 1 *", "jobTemplate": template}
	cronJob := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	cronJob.SetGroupVersionKind(rayv1.GroupVersion.WithKind("RayCronJob"))
	cronJob.SetNamespace("cron")
	cronJob.SetName("nightly")
	cronJob.SetLabels(map[string]string{v1alpha1.QueueLabel: "cron"})
	s.create(t, cronJob)
	job.Labels = nil
	job.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(cronJob, cronJob.GroupVersionKind())}
	s.create(t, job)
	s.waitForRayJobReason(t, job, plan.ExceedsLimit)
	label := fmt.Appendf(nil, `{"metadata":{"labels":{%q:"open"}}}`, v1alpha1.QueueLabel)
	if err := s.Client.Patch(t.Context(), cronJob, client.RawPatch(types.MergePatchType, label)); err != nil {
		t.Fatal(err)
	}
	s.waitForRayJob(t, "cron", job.Name, rayv1.JobDeploymentStatusRunning, rayv1.JobDeploymentStatusComplete)
}

func (s *rayTestEnv) waitForRayJobReason(t *testing.T, job *rayv1.RayJob, reason plan.Reason) {
	t.Helper()
	eventually(t, time.Minute, "the reason "+string(reason), func(ctx context.Context) (bool, string, error) {
		now, err := s.rayJob(ctx, job.Namespace, job.Name)
		status := now.Annotations[v1alpha1.StatusAnnotation]
		return strings.Contains(status, string(reason)), status, err
	})
}

// TestRequestedResources grows a RayCluster without Ray's autoscaler by request_resources, and shrinks it again.
func TestRequestedResources(t *testing.T) {
	s := sharedRayEnv(t, "requested")
	rc := cpuRayCluster("requested", "rc", "open", 1, 1, 5)
	rc.Annotations = map[string]string{v1alpha1.ElasticAnnotation: v1alpha1.ElasticOpportunistic}
	s.create(t, rc)
	head := s.head(t, "requested", "rc")
	head.Store("autoscaler_resource_request", `[{"CPU": 1}, {"CPU": 1}, {"CPU": 1}]`)
	await := func(n int) (pods []corev1.Pod) {
		t.Helper()
		eventually(t, 2*time.Minute, fmt.Sprint(n, " workers"), func(
			ctx context.Context,
		) (_ bool, _ string, err error) {
			pods, err = s.workers(ctx, "requested", "rc")
			return len(pods) == n, fmt.Sprint(names(pods)), err
		})
		return pods
	}
	pods := await(3)
	reportIdleWorkers(t, head, pods, names(pods)...)
	head.Store("autoscaler_resource_request", `[{"CPU": 1}, {"CPU": 1}]`)
	await(2)
}
