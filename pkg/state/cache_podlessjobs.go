package state

import (
	"cmp"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// firstPodGrace is how long a workload may have no pods before it is listed as waiting, and before its events are read.
const firstPodGrace = 30 * time.Second

// podlessJob is a Job whose controller should create pods. Its status does not say since when: if a podFailurePolicy ignores evictions, a
// Job that was preempted a moment ago looks like one that has never had a pod.
type podlessJob struct {
	// since is when its pods were first missed.
	since time.Time
	// mayBeOlder is true if the Job already had no pods when the cache first saw it.
	mayBeOlder bool
}

// observeJobPods must be called before the Job is stored.
func (c *ownerCache) observeJobPods(j *batchv1.Job) {
	switch {
	case !awaitsPods(j):
		delete(c.podlessJobs, j.UID)
	case c.podlessJobs[j.UID] == nil:
		c.podlessJobs[j.UID] = &podlessJob{mayBeOlder: c.jobs[j.UID] == nil}
	}
}

// jobsWithoutPods returns the Jobs for capmgr that should have pods by now, and have none.
func (c *Cache) jobsWithoutPods(now time.Time) (gangs []*snapshot.Gang) {
	convert := c.newPodConverter(cmp.Or(c.lastSnapshot.current, &snapshot.Snapshot{}))
	for uid, podless := range c.ownerCache.podlessJobs {
		j, warning := c.ownerCache.jobs[uid], c.podCache.ownerWarnings[uid]
		if c.hasPods(uid) { // The status of a Job counts its pods with a delay.
			podless.since = time.Time{}
			continue
		}
		podless.since = cmp.Or(podless.since, now)
		started := ptr.Deref(j.Status.StartTime, j.CreationTimestamp).Time // The start time is reset when a Job is resumed.
		if now.Sub(started) < firstPodGrace {
			continue
		}
		queue := c.queueLabelOf(j, &j.Spec.Template)
		if !c.willSchedule(&j.Spec.Template.Spec, queue) {
			continue
		}
		g, pods := gangOfJob(j), int(podsAtOnce(j))
		g.PendingSince, g.Queue = podless.since, c.queueCache.queueFor(j.Namespace, queue)
		g.Groups = []snapshot.Subgroup{{Name: "job", Min: pods, Desired: pods, Request: convert.podRequests(podOfJob(j))}}
		g.LastWarning, g.CreationFailedAt = warning.String(), warning.CreationFailedAt()
		if podless.mayBeOlder && g.CreationFailedAt.After(started) { // A restart of the manager must not silence the alert.
			g.PendingSince = started
		}
		c.memory.ExplainPause(g, now)
		gangs = append(gangs, g)
	}
	return gangs
}

// hasPods reports whether an owner has pods that have not ended.
func (c *Cache) hasPods(owner types.UID) bool {
	w := c.workloadIndex.byKey[owner]
	return w != nil && slices.ContainsFunc(w.pods, func(p *pod) bool {
		return p.object.Status.Phase != corev1.PodFailed && p.object.Status.Phase != corev1.PodSucceeded
	})
}

// podOfJob returns a pod as the Job controller would create it. Its annotations matter, because they can request a part of a GPU.
func podOfJob(j *batchv1.Job) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: j.Spec.Template.ObjectMeta, Spec: j.Spec.Template.Spec}
	p.Namespace = j.Namespace
	snapshot.SetDefaultRequests(&p.Spec)
	return p
}

// awaitsPods reports whether the Job controller should create pods for a Job whose status counts only failed ones, if any. The submitter
// of a RayJob does not count, because it is part of that RayJob's gang.
func awaitsPods(j *batchv1.Job) bool {
	s := &j.Status
	return s.Active+s.Succeeded+ptr.Deref(s.Terminating, 0) == 0 && podsAtOnce(j) > 0 &&
		!ptr.Deref(j.Spec.Suspend, false) && j.DeletionTimestamp == nil && endOfJob(j) == nil &&
		ptr.Deref(j.Spec.ManagedBy, batchv1.JobControllerName) == batchv1.JobControllerName && controllerOf(j, "RayJob") == ""
}

func podsAtOnce(j *batchv1.Job) int32 {
	parallelism := ptr.Deref(j.Spec.Parallelism, 1)
	return min(parallelism, ptr.Deref(j.Spec.Completions, parallelism))
}

// willSchedule reports whether the pods of a template will be for capmgr. queue is the queue label of their workload.
func (c *settings) willSchedule(spec *corev1.PodSpec, queue string) bool {
	isAssigned := c.config.Webhook != nil && c.config.Webhook.ScheduleByQueueLabel && queue != "" &&
		cmp.Or(spec.SchedulerName, corev1.DefaultSchedulerName) == corev1.DefaultSchedulerName
	return c.schedulerNames[spec.SchedulerName] || isAssigned
}
