package state

import (
	"maps"
	"slices"
	"strings"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/containers"
)

// JobError is why an attempt of a RayJob has failed. The user's program has written the text, and it may contain secrets. It therefore goes
// only to the job itself, and never into a snapshot, a status, an event or the log.
type JobError struct {
	Job      snapshot.ObjectRef
	LastLine string
}

// noteError keeps the error of a job that KubeRay is about to run again. It has to be read from the event, because KubeRay may clear it
// before the next snapshot.
func (c *rayCache) noteError(j *rayv1.RayJob) {
	if message := strings.TrimSpace(j.Status.Message); message != "" && j.Status.JobDeploymentStatus == rayv1.JobDeploymentStatusRetrying {
		last := message[strings.LastIndexByte(message, '\n')+1:]
		c.unsavedErrors[j.UID] = JobError{Job: rayRef("RayJob", j), LastLine: containers.Clean(strings.TrimSpace(last))}
	}
	if c.unsavedErrors[j.UID].LastLine == j.Annotations[v1alpha1.LastErrorAnnotation] {
		delete(c.unsavedErrors, j.UID)
	}
}

// UnsavedJobErrors returns the errors that have yet to be written to the RayJobs that capmgr schedules.
func (c *Cache) UnsavedJobErrors() []JobError {
	c.mu.Lock()
	defer c.mu.Unlock()
	isOfOthers := func(e JobError) bool { return c.lastSnapshot.gang(string(e.Job.GangID())) == nil }
	return slices.DeleteFunc(slices.Collect(maps.Values(c.rayCache.unsavedErrors)), isOfOthers)
}
