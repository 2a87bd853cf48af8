package state

import (
	"cmp"
	"slices"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/owners"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// The scheduler of a pod cannot be changed. A RayCluster therefore has pods of two schedulers if it was running before capmgr was installed
// or was given its namespace, or if it got pods while the webhook was down. Its gang adopts the pods that the other scheduler has bound,
// because it could otherwise neither replace a worker nor grow.

// withAdoptedPods returns the members of a Ray gang: the pods of capmgr, and the running pods of other schedulers if the cluster is
// capmgr's. The cluster may be nil.
func (b *rayGangBuilder) withAdoptedPods(members []*snapshot.Pod, rc *rayv1.RayCluster, queue string) []*snapshot.Pod {
	if rc == nil || b.index.byKey[rc.UID] == nil {
		return members
	}
	var adopted []*snapshot.Pod
	for _, p := range b.index.byKey[rc.UID].pods {
		if !p.ours && p.object.Spec.NodeName != "" && p.object.Namespace == rc.Namespace {
			adopted = append(adopted, p.published)
		}
	}
	if len(adopted) == 0 || (len(members) == 0 && !b.takesOver(rc, queue, adopted)) {
		return members
	}
	for _, p := range adopted {
		p.Group = p.Object.Labels[ray.GroupLabel]
	}
	members = append(members, adopted...)
	slices.SortFunc(members, func(x, y *snapshot.Pod) int { return cmp.Compare(x.UID, y.UID) })
	return members
}

// takesOver reports whether capmgr will schedule the next pods of a RayCluster whose running pods were all bound by other schedulers.
func (b *rayGangBuilder) takesOver(rc *rayv1.RayCluster, queue string, running []*snapshot.Pod) bool {
	hasQueue := queue != "" || (b.config.Webhook != nil && b.queues.hasDefault(rc.Namespace))
	if !hasQueue || !ray.ManagedByKubeRay(rc.Spec.ManagedBy) || !b.getsPodsOf(rc, &rc.Spec.HeadGroupSpec.Template) {
		return false
	}
	// KubeRay can be set up to give all pods to a batch scheduler, which no template shows. Only the pods of kube-scheduler prove that it
	// is not. But a cluster that capmgr has resized must keep its gang in any case, or it would never get its workers back.
	isOfKubeScheduler := func(p *snapshot.Pod) bool { return p.Object.Spec.SchedulerName == corev1.DefaultSchedulerName }
	wasResized := v1alpha1.Annotation(rc.Annotations, v1alpha1.DesiredReplicasAnnotation) != "" ||
		v1alpha1.Annotation(rc.Annotations, v1alpha1.DesiredMaxReplicasAnnotation) != ""
	return wasResized || slices.ContainsFunc(running, isOfKubeScheduler)
}

// getsPodsOf reports whether a template of a RayCluster names capmgr, or leaves the choice to its webhook.
func (c *settings) getsPodsOf(rc *rayv1.RayCluster, template *corev1.PodTemplateSpec) bool {
	return c.schedulerNames[template.Spec.SchedulerName] ||
		(c.config.Ray.Schedules(rc.Namespace) && owners.LeavesSchedulerOpen(&template.Spec))
}

// wasStartedByOthers reports whether another scheduler has bound the pod of a gang that has been running for longest.
func (c *settings) wasStartedByOthers(g *snapshot.Gang) bool {
	var first *snapshot.Pod
	for _, p := range g.Members {
		if p.IsBound() && (first == nil || p.Started.Before(first.Started)) {
			first = p
		}
	}
	return first != nil && !c.schedulerNames[first.Object.Spec.SchedulerName]
}
