package e2e

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// This file has the workloads of TestClusterInUse. They are written by people who have never heard of capmgr. Their names have no
// hyphen, so the name of a pod shows which workload it belongs to.

const teamPriorityClass = "production"

func cpuWorker() corev1.PodTemplateSpec { return container("main", "1", "2Gi", "") }

// gpuWorker leaves it to the API server to add the toleration for GPU nodes.
func gpuWorker() corev1.PodTemplateSpec { return container("main", "2", "8Gi", "1") }

// largePod fits on no node that has a worker or another large pod.
func largePod() corev1.PodTemplateSpec { return container("main", "3", "4Gi", "") }

func storyCluster(name string, worker corev1.PodTemplateSpec, workers int32) *rayv1.RayCluster {
	spec := cpuRayClusterSpec(workers, 1, 4)
	spec.HeadGroupSpec.Template, spec.WorkerGroupSpecs[0].Template = largePod(), worker
	return &rayv1.RayCluster{ObjectMeta: objectMeta("default", name), Spec: spec}
}

// autoscaledCluster returns a RayCluster whose GPU workers Ray's autoscaler may scale to zero.
func autoscaledCluster(name string, workers int32) *rayv1.RayCluster {
	rc := storyCluster(name, gpuWorker(), workers)
	rc.Spec.EnableInTreeAutoscaling, rc.Spec.WorkerGroupSpecs[0].MinReplicas = new(true), new(int32(0))
	return rc
}

func storyJob(name string, workers int32) *rayv1.RayJob {
	spec := cpuRayClusterSpec(workers, workers, workers)
	spec.HeadGroupSpec.Template, spec.WorkerGroupSpecs[0].Template = largePod(), gpuWorker()
	return &rayv1.RayJob{
		ObjectMeta: objectMeta("default", name),
		Spec:       rayv1.RayJobSpec{Entrypoint: "python main.py", ShutdownAfterJobFinishes: true, RayClusterSpec: &spec},
	}
}

// storyService returns a RayService with the team's PriorityClass. Its head is small, so that kube-scheduler does not preempt the head of
// a RayJob for it, which would end that job.
func storyService(name string) *rayv1.RayService {
	head, worker := container("main", "100m", "512Mi", ""), gpuWorker()
	head.Spec.PriorityClassName, worker.Spec.PriorityClassName = teamPriorityClass, teamPriorityClass
	spec := storyCluster(name, worker, 1).Spec
	spec.HeadGroupSpec.Template, spec.EnableInTreeAutoscaling = head, new(true)
	spec.AutoscalerOptions = &rayv1.AutoscalerOptions{Resources: &head.Spec.Containers[0].Resources}
	return &rayv1.RayService{
		ObjectMeta: objectMeta("default", name),
		Spec:       rayv1.RayServiceSpec{RayClusterSpec: spec, ServeConfigV2: "applications:\n- name: app\n  import_path: app:app\n"},
	}
}

func storyDeployment(name string, pod corev1.PodTemplateSpec, replicas int32) *appsv1.Deployment {
	pod.Labels = map[string]string{"app": name}
	return &appsv1.Deployment{
		ObjectMeta: objectMeta("default", name),
		Spec:       appsv1.DeploymentSpec{Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: pod.Labels}, Template: pod},
	}
}

func withBudget(workload client.Object) client.Object {
	workload.SetLabels(map[string]string{v1alpha1.QueueLabel: budgetQueue})
	return workload
}

// podCount is the number of running pods of a workload. Others are the pods of a Deployment, or the submitter of a RayJob.
type podCount struct{ Heads, Workers, Others int32 }

// submit creates workloads, and expects all of their pods to run from now on.
func (c *usedCluster) submit(t *testing.T, workloads ...client.Object) {
	t.Helper()
	for _, workload := range workloads {
		switch w := workload.(type) {
		case *rayv1.RayCluster:
			c.want[w.Name] = podCount{Heads: 1, Workers: *w.Spec.WorkerGroupSpecs[0].Replicas}
		case *rayv1.RayService:
			c.want[w.Name] = podCount{Heads: 1, Workers: *w.Spec.RayClusterSpec.WorkerGroupSpecs[0].Replicas}
		case *rayv1.RayJob:
			c.want[w.Name] = podCount{Heads: 1, Workers: *w.Spec.RayClusterSpec.WorkerGroupSpecs[0].Replicas, Others: 1}
		case *appsv1.Deployment:
			c.want[w.Name] = podCount{Others: *w.Spec.Replicas}
		}
		c.create(t, workload)
	}
}

// finish deletes workloads.
func (c *usedCluster) finish(t *testing.T, workloads ...client.Object) {
	t.Helper()
	for _, workload := range workloads {
		for _, p := range c.history.podsOf(workload.GetName()) {
			c.history.expectLoss(&p)
		}
		delete(c.want, workload.GetName())
		c.remove(t, workload)
	}
}

// resize sets the number of workers. Like Ray's autoscaler, it never asks for more than maxReplicas, which capmgr may have lowered.
func (c *usedCluster) resize(t *testing.T, workload string, workers int32) {
	t.Helper()
	c.want[workload] = podCount{Heads: 1, Workers: workers}
	name := c.history.podsOf(workload)[0].Labels[ray.ClusterLabel]
	patch := fmt.Appendf(nil, `[{"op": "replace", "path": "/spec/workerGroupSpecs/0/replicas", "value": %d}]`, workers)
	eventually(t, 30*time.Second, "room for more workers in "+name, func(ctx context.Context) (bool, string, error) {
		rc, err := c.rayCluster(ctx, "default", name)
		if err != nil || *rc.Spec.WorkerGroupSpecs[0].MaxReplicas < workers {
			return false, fmt.Sprint(rc.Annotations), err
		}
		return true, "", c.Client.Patch(ctx, rc, client.RawPatch(types.JSONPatchType, patch))
	})
}

func (c *usedCluster) loseWorker(t *testing.T, workload string) {
	t.Helper()
	worker := c.history.workersOf(workload)[0]
	c.history.expectLoss(&worker)
	// With a grace period, the replacement could find the node still occupied, and preempt another pod.
	if err := c.Client.Delete(t.Context(), &worker, client.GracePeriodSeconds(0)); err != nil {
		t.Fatal(err)
	}
}

// loseNodeOfWorker deletes a NodeClaim, as Karpenter does when it gets a Spot notice.
func (c *usedCluster) loseNodeOfWorker(t *testing.T, workload string) {
	t.Helper()
	worker := c.history.workersOf(workload)[0]
	c.history.expectLoss(&worker)
	c.removeNodes(t, func(node string) bool { return node == worker.Spec.NodeName })
}

// waitForWorkloads waits until every workload runs with all of its pods.
func (c *usedCluster) waitForWorkloads(t *testing.T) {
	t.Helper()
	eventually(t, 40*time.Second, "all workloads to run", func(context.Context) (bool, string, error) {
		got := map[string]podCount{}
		for name := range c.want {
			got[name] = countRunning(c.history.podsOf(name))
		}
		diff := cmp.Diff(c.want, got)
		return diff == "", "running pods (-want +got):\n" + diff, nil
	})
}

func countRunning(pods []corev1.Pod) (n podCount) {
	for _, p := range pods {
		switch role := p.Labels[ray.NodeTypeLabel]; {
		case p.Status.Phase != corev1.PodRunning:
		case role == "head":
			n.Heads++
		case role == "worker":
			n.Workers++
		default:
			n.Others++
		}
	}
	return n
}
