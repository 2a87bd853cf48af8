package scenarios

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/simulate/store"
	"github.com/capmgr/capmgr/pkg/simulate/timeline"
	"github.com/capmgr/capmgr/pkg/workload/ray"
)

// workingJob is a RayJob that ends when it has done its work. A training needs all its workers, and tasks use as many as they have.
type workingJob struct {
	name       string
	isTraining bool
	// isBrittle is true if the program fails when it loses a worker, whatever its head shows.
	isBrittle bool
	// work is how long it needs with all workers, and speed the share of them that it has had since updatedAt.
	work, done time.Duration
	speed      float64
	updatedAt  time.Time
	cluster    string
	workers    []types.UID
}

func runJob(s *scenario, args []string) (string, error) {
	program, isBrittle := strings.CutPrefix(args[1], "brittle-")
	activity, isKnown := map[string]string{"training": "training", "tasks": "gpu-tasks"}[program]
	if !isKnown {
		return "", fmt.Errorf("unknown program %q", args[1])
	}
	work, err := parseDuration(args[2])
	s.jobs = append(s.jobs, &workingJob{name: args[0], isTraining: program == "training", isBrittle: isBrittle, work: work})
	_, createErr := createFile(s, args)
	_, activityErr := setActivity(s, []string{"rayjob/" + args[0], activity})
	return "", errors.Join(err, createErr, activityErr)
}

// advanceJobs lets the jobs work until now, and returns when the next one will end. A job that has ended is deleted, as by a TTL.
func (s *scenario) advanceJobs() (next time.Time, err error) {
	s.jobs = slices.DeleteFunc(s.jobs, func(j *workingJob) bool {
		object := store.Get[*rayv1.RayJob](s.world.Objects, namespace, j.name)
		switch {
		case object == nil:
			delete(s.activities, j.name)
		case !rayv1.IsJobDeploymentTerminal(object.Status.JobDeploymentStatus):
			if err = errors.Join(err, s.advanceJob(j, object)); j.speed > 0 {
				next = timeline.Earliest(next, s.world.Now.Add(time.Duration(float64(j.work-j.done)/j.speed)+time.Second).Truncate(time.Second))
			}
		case s.world.Now.Sub(j.updatedAt) > 5*time.Minute:
			s.world.Delete(object)
		}
		return object == nil
	})
	return next, err
}

func (s *scenario) advanceJob(j *workingJob, object *rayv1.RayJob) error {
	j.done += time.Duration(j.speed * float64(s.world.Now.Sub(j.updatedAt)))
	workers, isRestarted := s.workersOf(object), j.cluster != object.Status.RayClusterName
	hasLost := slices.ContainsFunc(j.workers, func(uid types.UID) bool { return !slices.Contains(workers, uid) })
	j.updatedAt, j.cluster, j.workers, j.speed = s.world.Now, object.Status.RayClusterName, workers, 0
	switch {
	case j.done >= j.work:
		s.record("%s has done its work", j.name)
		return s.world.EndRayJob(namespace, j.name, false)
	case isRestarted || hasLost && j.isTraining && !j.isBrittle:
		j.done = savedWork(object, j.done)
	case hasLost && j.isBrittle:
		return s.failJob(j)
	}
	if all := int(*object.Spec.RayClusterSpec.WorkerGroupSpecs[0].Replicas); !j.isTraining || len(workers) >= all {
		j.speed = float64(len(workers)) / float64(all)
	}
	return nil
}

func savedWork(j *rayv1.RayJob, done time.Duration) time.Duration {
	interval, err := time.ParseDuration(j.Annotations[v1alpha1.CheckpointIntervalAnnotation])
	if err != nil {
		return 0
	}
	return done.Truncate(interval)
}

// workersOf returns the workers on which a job runs.
func (s *scenario) workersOf(j *rayv1.RayJob) (workers []types.UID) {
	rc := store.Get[*rayv1.RayCluster](s.world.Objects, namespace, j.Status.RayClusterName)
	if rc == nil || j.Status.JobDeploymentStatus != rayv1.JobDeploymentStatusRunning {
		return nil
	}
	for _, p := range store.Owned[*corev1.Pod](s.world.Objects, rc.UID) {
		isAlive := p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil && !s.world.IsDead(p.Spec.NodeName)
		if p.Labels[ray.GroupLabel] != ray.HeadGroup && isAlive {
			workers = append(workers, p.UID)
		}
	}
	return workers
}

func (s *scenario) failJob(j *workingJob) error {
	s.record("the program of %s fails", j.name)
	j.updatedAt, j.speed = s.world.Now, 0
	if object := store.Get[*rayv1.RayJob](s.world.Objects, namespace, j.name); ptr.Deref(object.Spec.BackoffLimit, 0) == 0 {
		_, err := leaveCluster(s, []string{"rayjob/" + j.name, string(rayv1.JobDeploymentStatusFailed)})
		return errors.Join(err, s.world.DeleteRayCluster(namespace, j.cluster))
	}
	return s.world.EndRayJob(namespace, j.name, true)
}
