package e2e

import (
	"context"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// TestTerminationGracePeriod lets the node of a RayJob's head drift in a NodePool that limits how long a drain may take. It needs the real
// Karpenter. SidecarMode lets KubeRay notice the loss of the head, which the fake dashboard would hide.
func TestTerminationGracePeriod(t *testing.T) {
	requireRealKarpenter(t)
	c := newUsedCluster(t, true)
	c.kubectl(t, "patch", "nodepool/cpu", "--type=merge", `--patch={"spec": {"template": {"spec": {"terminationGracePeriod": "3m"}}}}`)
	c.installCapmgr(t, "")
	job := storyJob("train", 1)
	job.Spec.SubmissionMode = rayv1.SidecarMode
	c.create(t, job)
	hasStatus := func(want ...rayv1.JobDeploymentStatus) func(context.Context) (bool, string, error) {
		return func(ctx context.Context) (found bool, _ string, _ error) {
			err := c.Client.Get(ctx, client.ObjectKeyFromObject(job), job)
			for _, status := range want {
				found = found || job.Status.JobDeploymentStatus == status
			}
			return found, string(job.Status.JobDeploymentStatus), err
		}
	}
	eventually(t, 3*time.Minute, "the job to run", hasStatus(rayv1.JobDeploymentStatusRunning))
	first := job.Status.RayClusterName

	c.kubectl(t, "patch", "nodepool/cpu", "--type=merge", `--patch={"spec": {"template": {"metadata": {"labels": {"image": "second"}}}}}`)
	drifted := time.Now()
	eventually(t, 7*time.Minute, "the end of the first cluster", func(ctx context.Context) (bool, string, error) {
		hasFailed, status, err := hasStatus(rayv1.JobDeploymentStatusFailed)(ctx)
		return hasFailed || job.Status.RayClusterName != first, status, err
	})
	if job.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusFailed {
		t.Fatalf("the job has failed %s after the drift: %s", time.Since(drifted).Round(time.Second), job.Status.Message)
	}
	eventually(t, 5*time.Minute, "the job to resume", hasStatus(rayv1.JobDeploymentStatusRunning))
}
