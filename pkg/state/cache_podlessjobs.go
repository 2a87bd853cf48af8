package state

import (
	"cmp"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// firstPodGrace is how long a controller may take to create the first of the pods that a workload lacks.
const firstPodGrace = 30 * time.Second

// jobsWithoutPods returns the Jobs for capmgr whose first pod is overdue.
func (c *Cache) jobsWithoutPods(now time.Time) (gangs []*snapshot.Gang) {
	convert := c.newPodConverter(cmp.Or(c.lastSnapshot.current, &snapshot.Snapshot{}))
	for _, j := range c.ownerCache.jobs {
		since := ptr.Deref(j.Status.StartTime, j.CreationTimestamp).Time // The start time is reset when a Job is resumed.
		if !awaitsFirstPod(j) || now.Sub(since) < firstPodGrace {
			continue
		}
		queue := c.queueLabelOf(j, &j.Spec.Template)
		if !c.willSchedule(&j.Spec.Template.Spec, queue) {
			continue
		}
		g, pods := gangOfJob(j), int(podsAtOnce(j))
		g.PendingSince, g.Queue = since, c.queueCache.queueFor(j.Namespace, queue)
		g.Groups = []snapshot.Subgroup{{Name: "job", Min: pods, Desired: pods, Request: convert.podRequests(podOfJob(j))}}
		g.LastWarning = c.podCache.ownerWarnings[j.UID].String()
		gangs = append(gangs, g)
	}
	return gangs
}

// podOfJob returns a pod as the Job controller would create it. Its annotations matter, because they can request a part of a GPU.
func podOfJob(j *batchv1.Job) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: j.Spec.Template.ObjectMeta, Spec: j.Spec.Template.Spec}
	p.Namespace = j.Namespace
	snapshot.SetDefaultRequests(&p.Spec)
	return p
}

// awaitsFirstPod reports whether the Job controller should create pods for a Job, and has not created any. The submitter of a RayJob does
// not count, because it is part of that RayJob's gang.
func awaitsFirstPod(j *batchv1.Job) bool {
	s := &j.Status
	return s.Active+s.Succeeded+s.Failed+ptr.Deref(s.Terminating, 0) == 0 && podsAtOnce(j) > 0 &&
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
