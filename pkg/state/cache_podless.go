package state

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// PodlessWorkloads returns the workloads whose pods are not being created, as gangs without members and in no particular order. A snapshot
// has no such gangs, because there is nothing to decide about them.
func (c *Cache) PodlessWorkloads(now time.Time) []*snapshot.Gang {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Concat(c.jobsWithoutPods(now), c.refusedRayClusters(), c.refusedReplicaSets(now), c.shortStatefulSets(now))
}

// deniedByCapmgr reports whether the API server's error comes from the chart's policy against GPU pods of other schedulers.
func deniedByCapmgr(failure string) bool { return strings.Contains(failure, "capmgr-gpu-pods") }

// refusedRayClusters returns the RayClusters outside ray.namespaces whose pods are denied for not being capmgr's.
func (c *Cache) refusedRayClusters() (gangs []*snapshot.Gang) {
	for _, rc := range c.rayCache.clusters {
		if !c.leavesPodsToOthers(rc) || !deniedByCapmgr(creationError(rc)) || ray.Suspended(rc) || rc.DeletionTimestamp != nil {
			continue
		}
		g := newRayGang("RayCluster", rc)
		if job := c.rayCache.jobs[controllerOf(rc, "RayJob")]; job != nil && job.Namespace == rc.Namespace {
			g = newRayGang("RayJob", job)
		}
		g.Queue = c.queueCache.queueFor(rc.Namespace, ray.Queue(rc.Labels))
		g.LosesScheduler, g.LastWarning = true, containers.Clean(creationError(rc))
		gangs = append(gangs, g)
	}
	return gangs
}

// refusedReplicaSets returns the Deployments for capmgr whose pods the API server refuses.
func (c *Cache) refusedReplicaSets(now time.Time) []*snapshot.Gang {
	gangs := map[snapshot.GangID]*snapshot.Gang{}
	for _, set := range c.ownerCache.refusedSets {
		failure, top := creationFailureOf(set), c.ownerCache.byUID[controllerOf(set, Deployment)]
		if top == nil || top.ref.Namespace != set.Namespace || now.Sub(failure.LastTransitionTime.Time) < firstPodGrace {
			continue
		}
		queue := c.queueLabelOf(set, &set.Spec.Template)
		if c.willSchedule(&set.Spec.Template.Spec, queue) || deniedByCapmgr(failure.Message) {
			warning := containers.Warning{Reason: failure.Reason, Message: containers.Clean(failure.Message), At: now}
			gangs[top.ref.GangID()] = c.podlessGang(top, queue, failure.LastTransitionTime.Time, warning)
		}
	}
	return slices.Collect(maps.Values(gangs))
}

func (c *Cache) podlessGang(o *owner, queueLabel string, since time.Time, warning containers.Warning) *snapshot.Gang {
	ref := o.ref
	return &snapshot.Gang{
		ID: ref.GangID(), APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID,
		Queue: c.queueCache.queueFor(ref.Namespace, queueLabel), Created: o.created.Time, PendingSince: since,
		GangHealth: snapshot.GangHealth{LastWarning: warning.String(), CreationFailedAt: warning.CreationFailedAt()},
	}
}

// queueLabelOf returns the queue label that would apply to the pods of a controller. The label on the top owner takes precedence.
func (c *Cache) queueLabelOf(controller metav1.Object, template *corev1.PodTemplateSpec) string {
	queue := cmp.Or(ray.Queue(controller.GetLabels()), ray.Queue(template.Labels))
	owners, _ := c.ownerCache.lineageOf(controller)
	for _, o := range owners {
		queue = cmp.Or(ray.Queue(o.labels), queue)
	}
	return queue
}

// observeRefusal keeps a ReplicaSet or StatefulSet for as long as it does not create its pods. It ignores other kinds.
func (c *ownerCache) observeRefusal(o metav1.Object) {
	switch set := o.(type) {
	case *appsv1.StatefulSet:
		c.observeStatefulSet(set)
	case *appsv1.ReplicaSet:
		delete(c.refusedSets, set.UID)
		if creationFailureOf(set) != nil {
			c.refusedSets[set.UID] = set
		}
	}
}

func creationFailureOf(set *appsv1.ReplicaSet) *appsv1.ReplicaSetCondition {
	for k, c := range set.Status.Conditions {
		if c.Type == appsv1.ReplicaSetReplicaFailure && c.Status == corev1.ConditionTrue && c.Reason == "FailedCreate" {
			return &set.Status.Conditions[k]
		}
	}
	return nil
}
