package realray

import (
	"path/filepath"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// The programs in this file succeed only if their output has each row exactly once.

const batchExample = "../../../examples/batch-inference"

func TestEnginesSurvive(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.writingJob(t, 2, "engines")
		must(t, s.Client.Create(t.Context(), job))
		s.awaitWork(t, job, 2)
		cluster := job.Status.RayClusterName
		s.disturb(t)()
		s.finishOn(t, job, cluster)
	}, onBothRays...)
}

// TestBatchExample suspends the example after it has written some rows. With the current Ray, its second run grows, and loses
// a worker.
func TestBatchExample(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.batchExample(t)
		must(t, s.Client.Create(t.Context(), job))
		s.awaitJob(t, job, "the first rows", func() bool { return s.files("output/*") != nil })
		s.disturb(t)()
		// The oldest Ray Data adds an actor only if its cluster seems to have a free GPU, so it asks for another worker only by chance.
		if s.ray == oldest {
			s.awaitWork(t, job, 2)
			s.finishOn(t, job, job.Status.RayClusterName)
			return
		}
		s.addFreeGPU(t, "second")
		s.awaitWork(t, job, 3)
		cluster := job.Status.RayClusterName
		s.disturb(t)()
		s.finishOn(t, job, cluster)
	}, story{oldest, true, inference}, story{current, true, inference})
}

// TestParquetJobGetsSpot checks that the actors of read_parquet, which the oldest Ray does not have, leave the later workers on Spot nodes.
func TestParquetJobGetsSpot(t *testing.T) {
	s := mixedStage(t, current)
	job := s.batchExample(t)
	workers := &job.Spec.RayClusterSpec.WorkerGroupSpecs[0]
	workers.MinReplicas, workers.MaxReplicas = new(int32(0)), new(int32(2))
	must(t, s.Client.Create(t.Context(), job))
	s.awaitWork(t, job, 2)
	s.finishOn(t, job, job.Status.RayClusterName)
	if n := s.launched(t, fakeaws.OnDemand); n > 0 {
		t.Errorf("%d on-demand nodes were launched, want none", n)
	}
}

// batchExample returns a job that runs the example's program with the sizes of its manifest.
func (s stage) batchExample(t *testing.T) *rayv1.RayJob {
	t.Helper()
	var manifest rayv1.RayJob
	readTestdata(t, "../"+batchExample+"/rayjob.yaml", &manifest)
	program, err := filepath.Abs(batchExample + "/score.py")
	must(t, err)
	sizes := manifest.Spec.RayClusterSpec.WorkerGroupSpecs[0]
	job := s.writingJob(t, *sizes.Replicas, program)
	job.Spec.RayClusterSpec.WorkerGroupSpecs[0].MaxReplicas = sizes.MaxReplicas
	return job
}

// writingJob returns a job for writing.py. Unless it has a CPU for each stage, the oldest Ray Data runs one task at a time, so nothing would
// be read or written while the test holds up a batch.
func (s stage) writingJob(t *testing.T, workers int32, argument string) *rayv1.RayJob {
	t.Helper()
	job := s.job(t, workers, "python -m writing "+s.storage+" "+argument)
	if s.ray == oldest {
		job.Spec.RayClusterSpec.WorkerGroupSpecs[0].RayStartParams["num-cpus"] = "6"
	}
	return job
}
