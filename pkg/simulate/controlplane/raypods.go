package controlplane

import (
	"cmp"
	"fmt"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/kuberay"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// kaiScheduler is the scheduler name that KubeRay writes with batchScheduler.name=kai-scheduler.
const kaiScheduler = "kai-scheduler"

// reconcilePods creates and deletes the pods of a RayCluster until KubeRay has nothing left to do, or has to wait for terminating pods.
//
// The real operator leaves a group alone until the pods that it has deleted are gone. The simulated one remembers its deletions only during
// one call, like an operator that restarts often. It may therefore grow a group up to one grace period earlier.
func (c *kubeRayOperator) reconcilePods(rc *rayv1.RayCluster) {
	if *c.stopped || c.api.pacer.waiting(rc) > 0 {
		return
	}
	// capmgr schedules no worker of a RayCluster that is too large, so the simulation does not create them.
	tooLarge, waiting := checkWorkers(rc) != nil, map[string]bool{}
	skip := func(group string) bool { return waiting[group] || tooLarge && group != ray.HeadGroup }
	for again := true; again; {
		pods := c.api.ownedPods(rc)
		changes := kuberay.Reconcile(c.autoscaler.choose(rc, pods), pods, skip)
		for _, d := range changes.Delete {
			c.api.deletePod(d.Pod, c.api.Now)
			waiting[d.Group] = waiting[d.Group] || c.api.Objects.Find(d.Pod) != nil
		}
		c.createReplicas(rc, changes.Create)
		again = changes.Requeue && c.api.pacer.waiting(rc) == 0
	}
}

// createReplicas creates the pods of new replicas. Each worker gets the lowest number that is free in its group.
func (c *kubeRayOperator) createReplicas(rc *rayv1.RayCluster, replicas []kuberay.Replica) {
	taken := func(name string) bool { return store.Get[*corev1.Pod](c.api.Objects, rc.Namespace, name) != nil }
	// KubeRay gives workers random names, so a new one is never among the workers to delete.
	isToBeDeleted := func(name string) bool {
		return slices.ContainsFunc(rc.Spec.WorkerGroupSpecs, func(g rayv1.WorkerGroupSpec) bool {
			return slices.Contains(g.ScaleStrategy.WorkersToDelete, name)
		})
	}
	numbers := map[string]int{}
	for _, replica := range replicas {
		replicaName := c.api.generateName(replica.Group)
		for range replica.Hosts {
			p := newRayPod(rc, replica.Group)
			if replica.Group == ray.HeadGroup {
				if p.Name = rc.Name + "-head"; taken(p.Name) {
					continue // The head of a deleted RayCluster is still terminating. KubeRay tries again later.
				}
			}
			for p.Name == "" || taken(p.Name) || isToBeDeleted(p.Name) {
				numbers[replica.Group]++
				p.Name = fmt.Sprintf("%s-%s-worker-%d", rc.Name, replica.Group, numbers[replica.Group])
			}
			if replica.Hosts > 1 {
				p.Labels[ray.ReplicaLabel] = replicaName
			}
			if c.api.WebhookStopped {
				p.Spec.SchedulerName = corev1.DefaultSchedulerName
			}
			if !c.api.createPod(p) {
				return
			}
		}
	}
}

// newRayPod returns a pod of a group, without a name. It has the containers that KubeRay adds to the template, such as
// Ray's autoscaler, because their requests count like any others.
func newRayPod(rc *rayv1.RayCluster, group string) *corev1.Pod {
	var p *corev1.Pod
	if i := slices.IndexFunc(rc.Spec.WorkerGroupSpecs, func(g rayv1.WorkerGroupSpec) bool { return g.GroupName == group }); i >= 0 {
		p = ray.WorkerTemplate(rc, i)
	} else {
		p = ray.HeadTemplate(rc)
	}
	p = newPod("", &corev1.PodTemplateSpec{ObjectMeta: p.ObjectMeta, Spec: p.Spec}, rc, rayv1.GroupVersion)
	if queue := rc.Labels[v1alpha1.QueueLabel]; queue != "" && !metav1.HasLabel(p.ObjectMeta, v1alpha1.QueueLabel) {
		p.Labels[v1alpha1.QueueLabel] = queue
	}
	p.Spec.SchedulerName = cmp.Or(p.Spec.SchedulerName, kaiScheduler)
	return p
}
