package realray

import (
	"context"
	"fmt"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// The programs in this file look as if they could do without a worker. Their RayJobs have no retries of their own.

var onBothRays = []story{{oldest, false, inference}, {current, false, inference}}

func TestLostResultsRunAgain(t *testing.T) { play(t, failsWithoutWorker("stages"), onBothRays...) }

func TestLostCallsRunAgain(t *testing.T) { play(t, failsWithoutWorker("restartable"), onBothRays...) }

func failsWithoutWorker(program string) func(*testing.T, stage) {
	return func(t *testing.T, s stage) {
		job := s.startJob(t, "guesses", program)
		s.awaitWork(t, job, 2)
		s.disturb(t)()
		s.write(t, "finish", "")
		s.awaitSuccess(t, job)
		// If the head's last answer still shows actors without restarts, capmgr suspends the job instead of guessing.
		if ptr.Deref(job.Spec.BackoffLimit, 0) > 0 {
			s.checkRunAgain(t, job, "taken a busy worker")
		}
	}
}

func TestShortStartRunsAgain(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.job(t, 2, "python -m guesses "+s.storage+" counts_gpus")
		s.startOtherJob(t, "team-b")
		s.write(t, "finish", "")
		must(t, s.Client.Create(t.Context(), job))
		s.awaitStatus(t, job, "1 of 2 workers run")
		s.awaitJob(t, job, "the failure", func() bool { return ptr.Deref(job.Status.Failed, 0) > 0 })
		s.awaitStatus(t, job, "starts only with all its 2 workers", "1 of 2 workers fit")
		_, err := s.Kubectl(t.Context(), nil, "delete", "job", "other")
		must(t, err)
		s.awaitSuccess(t, job)
		s.checkRunAgain(t, job, "fewer workers than its replicas")
		if got, want := job.Annotations[v1alpha1.LastErrorAnnotation], "fewer than 2 GPUs"; !strings.Contains(got, want) {
			t.Errorf("got %q as the error of the first run, want one with %q", got, want)
		}
	}, onBothRays...)
}

// TestBugOnSpotRunsOnce has a program that fails by its own mistake on Spot nodes, none of which is interrupted.
func TestBugOnSpotRunsOnce(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.startJob(t, "guesses", "has_a_bug")
		s.awaitWork(t, job, 2)
		s.write(t, "finish", "")
		s.awaitJob(t, job, "the failure", func() bool { return ptr.Deref(job.Status.Failed, 0) > 0 })
		runs := readRecords[int](t, s.env, "runs.jsonl")
		if status := job.Status; status.JobDeploymentStatus != rayv1.JobDeploymentStatusFailed || len(runs) != 1 {
			t.Errorf("got the status %s after %d runs, want Failed after 1", status.JobDeploymentStatus, len(runs))
		}
	}, story{current, false, spot})
}

// TestInterruptedJobRunsAgain has a program that fails when it loses a worker. It gets its retry only at the notice.
func TestInterruptedJobRunsAgain(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.startJob(t, "guesses", "restartable")
		s.awaitWork(t, job, 2)
		if limit := ptr.Deref(job.Spec.BackoffLimit, 0); limit != 0 {
			t.Errorf("got backoffLimit %d before the notice, want 0", limit)
		}
		s.disturb(t)()
		s.write(t, "finish", "")
		s.awaitSuccess(t, job)
		if limit := ptr.Deref(job.Spec.BackoffLimit, 0); limit != 1 {
			t.Errorf("got backoffLimit %d after the notice, want 1", limit)
		}
	}, story{current, false, spot})
}

// TestLongTasksSurvive takes a worker four times, which is once more than a task may be retried.
func TestLongTasksSurvive(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.startJob(t, "guesses", "long_tasks")
		s.awaitWork(t, job, 2)
		cluster := job.Status.RayClusterName
		for k := range 4 {
			s.disturb(t)()
			s.awaitWork(t, job, 3+k)
		}
		s.finishOn(t, job, cluster)
	}, onBothRays...)
}

// startJob runs a module of the directory programs on two workers.
func (s stage) startJob(t *testing.T, module, argument string) *rayv1.RayJob {
	t.Helper()
	job := s.job(t, 2, fmt.Sprintf("python -m %s %s %s", module, s.storage, argument))
	must(t, s.Client.Create(t.Context(), job))
	return job
}

// awaitWork waits until a job has worked on some workers, including those that it has lost.
func (e *env) awaitWork(t *testing.T, job *rayv1.RayJob, workers int) {
	t.Helper()
	e.awaitJob(t, job, fmt.Sprintf("work on %d workers", workers), func() bool { return len(e.files("workers/*")) >= workers })
}

// finishOn lets a job end, and checks that it has kept its RayCluster.
func (e *env) finishOn(t *testing.T, job *rayv1.RayJob, cluster string) {
	t.Helper()
	e.write(t, "finish", "")
	e.awaitSuccess(t, job)
	if job.Status.RayClusterName != cluster {
		t.Error("the job has started over")
	}
}

func (e *env) checkRunAgain(t *testing.T, job *rayv1.RayJob, why string) {
	t.Helper()
	if limit, failed := ptr.Deref(job.Spec.BackoffLimit, 0), ptr.Deref(job.Status.Failed, 0); limit != 1 || failed != 1 {
		t.Fatalf("got backoffLimit %d and %d failed attempts, want 1 and 1", limit, failed)
	}
	e.awaitStatus(t, job, why)
	e.await(t, "the event", func(ctx context.Context) (bool, error) {
		var events corev1.EventList
		err := e.Client.List(ctx, &events, client.MatchingFields{"reason": "RunAgain", "involvedObject.kind": "RayJob"})
		return len(events.Items) > 0, err
	})
}
