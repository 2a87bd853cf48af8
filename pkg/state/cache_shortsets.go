package state

import (
	"cmp"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// shortSet is a StatefulSet whose controller should create a pod.
type shortSet struct {
	*appsv1.StatefulSet

	// since is when the pod was first missed. Unlike a ReplicaSet, a StatefulSet has no condition that says so.
	since time.Time
}

func (c *ownerCache) observeStatefulSet(set *appsv1.StatefulSet) {
	switch known := c.shortSets[set.UID]; {
	case !awaitsNextPod(set):
		delete(c.shortSets, set.UID)
	case known != nil && known.Status.Replicas == set.Status.Replicas:
		known.StatefulSet = set
	default:
		c.shortSets[set.UID] = &shortSet{StatefulSet: set}
	}
}

func awaitsNextPod(set *appsv1.StatefulSet) bool {
	awaitsEarlierPod := set.Spec.PodManagementPolicy != appsv1.ParallelPodManagement && set.Status.AvailableReplicas < set.Status.Replicas
	return set.Status.Replicas < ptr.Deref(set.Spec.Replicas, 0) && !awaitsEarlierPod && set.DeletionTimestamp == nil
}

// shortStatefulSets returns the StatefulSets for capmgr whose next pod is overdue.
func (c *Cache) shortStatefulSets(now time.Time) (gangs []*snapshot.Gang) {
	for uid, set := range c.ownerCache.shortSets {
		if set.since = cmp.Or(set.since, now); now.Sub(set.since) < firstPodGrace {
			continue
		}
		queue, warning := c.queueLabelOf(set, &set.Spec.Template), c.podCache.ownerWarnings[uid]
		if c.willSchedule(&set.Spec.Template.Spec, queue) || deniedByCapmgr(warning.Message) {
			gangs = append(gangs, c.podlessGang(c.ownerCache.byUID[uid], queue, set.since, warning))
		}
	}
	return gangs
}
