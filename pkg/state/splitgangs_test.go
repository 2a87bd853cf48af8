package state_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// deliverToOtherScheduler adds a pod that names volcano. It is pending if the node is empty.
func (c *testCluster) deliverToOtherScheduler(u *unstructured.Unstructured, node string) {
	p := asPod(u, node, corev1.PodPending)
	p.Spec.SchedulerName = "volcano"
	c.Pods().OnAdd(p, false)
}

func TestRoleOfAnotherScheduler(t *testing.T) {
	const role = "training.kubeflow.org/job-role"
	c := newWatchingCluster(t)
	job := thing("MPIJob.kubeflow.org", "mpi", nil, "mpiReplicaSpecs: {Launcher: {}, Worker: {replicas: 2}}")
	launcherJob := thing("Job.batch", "launcher", job, "", role, "launcher")
	launcher := thing("Pod", "launcher", launcherJob, "", role, "launcher")
	c.deliver(job, launcherJob, thing("Pod", "a", job, "", role, "worker"), thing("Pod", "b", job, "", role, "worker"))

	c.deliverToOtherScheduler(launcher, "")
	c.expectMinimums("while the launcher is pending", "MPIJob/mpi  50: worker=2[a b] launcher=1[]")
	if got, want := c.only().Split, (snapshot.Split{Scheduler: "volcano", Pods: 1, Pending: 1}); got != want {
		t.Errorf("got the split %+v, want %+v", got, want)
	}
	c.deliverToOtherScheduler(launcher, "node")
	c.expectMinimums("when the launcher has a node", "MPIJob/mpi  50: worker=2[a b] launcher=0[]")
	c.Pods().OnDelete(asPod(launcher, "node", ""))
	c.expectMinimums("when the launcher is gone", "MPIJob/mpi  50: worker=2[a b] launcher=1[]")
}

func TestLeaderOfAnotherScheduler(t *testing.T) {
	c := newWatchingCluster(t)
	leader, worker := c.replicaOf("leaderWorkerTemplate: {size: 3}")
	c.deliver(worker)
	c.deliverToOtherScheduler(leader, "")
	c.expectMinimums("while the leader is pending", "Pod/llm-0  50: leader=1[] worker=2[llm-0-1]")
	c.deliverToOtherScheduler(leader, "node")
	c.expectMinimums("when the leader has a node", "Pod/llm-0  50: leader=0[] worker=2[llm-0-1]")
}
