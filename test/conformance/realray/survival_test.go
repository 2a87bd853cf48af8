package realray

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// The programs in this file have Ray's default failure handling. Each loses a GPU while it works, and is judged by its result.

const example = "../../../examples/resumable-training"

// TestInferencePreemptsTraining is capmgr's main story. On the oldest Ray, the training would fail if it lost a single worker.
func TestInferencePreemptsTraining(t *testing.T) {
	play(t, testTraining, story{oldest, true, inference})
}

func TestTrainingSurvives(t *testing.T) {
	play(t, testTraining, story{current, false, reclaim}, story{current, true, spot})
}

// testTraining runs the example. It gets the example's annotations only on the version of Ray that its manifest is written for.
func testTraining(t *testing.T, s stage) {
	var manifest rayv1.RayJob
	readTestdata(t, "../"+example+"/rayjob.yaml", &manifest)
	folder, err := filepath.Abs(example)
	must(t, err)
	entrypoint := strings.NewReplacer("/program", folder, "s3://your-bucket/runs", s.storage).Replace(manifest.Spec.Entrypoint)
	// The number of steps is read at each start, so that the first run cannot end before it is disturbed.
	s.write(t, "steps", 1_000_000)
	job := s.job(t, *manifest.Spec.RayClusterSpec.WorkerGroupSpecs[0].Replicas, entrypoint+" --steps $(cat "+s.storage+"/steps)")
	if s.ray == current {
		job.Annotations = manifest.Annotations
	}
	must(t, s.Client.Create(t.Context(), job))
	s.awaitJob(t, job, "two checkpoints", func() bool { return len(s.checkpoints()) >= 2 })

	cluster := job.Status.RayClusterName
	awaitEnd := s.disturb(t)
	s.awaitJob(t, job, "the suspension", func() bool { return job.Status.RayClusterName != cluster })
	// Ray may not have recorded the newest checkpoint yet. After a warning, when each step is saved, that holds for three of them: the
	// controller of Ray Train is handling one, the worker's queue has room for one, and the worker waits with the third.
	// The workers may also save another checkpoint while they terminate.
	before := s.checkpoints()
	newest := before[len(before)-1].Step
	saved, steps := min(before[len(before)-2].Step, newest-3), newest+15
	s.write(t, "steps", steps)
	awaitEnd()

	s.awaitSuccess(t, job)
	all := s.checkpoints()
	if last := all[len(all)-1]; last.Step != steps || last.ResumedFrom < saved {
		t.Errorf("got the checkpoints %+v, want the training to continue from step %d or later, and to end at step %d", all, saved, steps)
	}
	if job.Spec.ShutdownAfterJobFinishes {
		t.Error("shutdownAfterJobFinishes is still set")
	}
}

// checkpoints returns the complete checkpoints of the example. Their names sort them by time.
func (e *env) checkpoints() (all []trainingStep) {
	for _, path := range e.files("resumable-training/checkpoint_*/state.json") {
		var step trainingStep
		if text, err := os.ReadFile(path); err == nil && json.Unmarshal(text, &step) == nil {
			all = append(all, step)
		}
	}
	return all
}

// TestSlowCheckpointSurvives checks that a declared checkpoint time reaches the program, even if the manager restarts in the meantime.
func TestSlowCheckpointSurvives(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		job := s.job(t, 1, "python -m slow_checkpoint "+s.storage)
		job.Annotations = map[string]string{v1alpha1.CheckpointTimeAnnotation: "75s"}
		job.Spec.RayClusterSpec.WorkerGroupSpecs[0].Template.Spec.TerminationGracePeriodSeconds = new(int64(90))
		must(t, s.Client.Create(t.Context(), job))
		s.awaitJob(t, job, "the training", func() bool { return s.files("training") != nil })
		awaitEnd := s.disturb(t)
		s.awaitJob(t, job, "the warning", func() bool { return s.files("warned") != nil })
		must(t, s.Process(stack.ManagerProcess).Kill())
		<-s.Process(stack.ManagerProcess).Done()
		must(t, s.StartManager(t.Context()))
		awaitEnd()
		s.awaitSuccess(t, job)
	}, story{current, false, inference})
}

func TestActorsSurvive(t *testing.T) {
	play(t, doubling{library: "actors", items: 20, startsAgain: true}.test, story{oldest, false, spot}, story{current, true, reclaim})
}

func TestTuneSurvives(t *testing.T) {
	play(t, doubling{library: "tune", items: 2}.test, story{oldest, true, inference}, story{current, false, inference})
}

func TestDataSurvives(t *testing.T) {
	play(t, doubling{library: "data", items: 40}.test, story{oldest, false, reclaim}, story{current, true, inference})
}

// doubling is a run of doubling.py.
type doubling struct {
	library string
	items   int
	// startsAgain is true if the program cannot lose a worker. Other programs must keep their cluster.
	startsAgain bool
}

func (d doubling) test(t *testing.T, s stage) {
	job := s.job(t, 2, fmt.Sprintf("python -m doubling %s %s %d", s.storage, d.library, d.items))
	must(t, s.Client.Create(t.Context(), job))
	s.awaitJob(t, job, "work on both workers", func() bool { return len(s.files("workers/*")) == 2 })
	cluster := job.Status.RayClusterName
	s.disturb(t)()
	s.write(t, "finish", "")

	s.awaitSuccess(t, job)
	predictions := readRecords[prediction](t, s.env, "predictions.jsonl")
	for item := range d.items {
		if len(predictions) != d.items || !slices.Contains(predictions, prediction{Input: item, Output: 2 * item}) {
			t.Fatalf("got %v, want one result for each of %d items", predictions, d.items)
		}
	}
	if startedAgain := job.Status.RayClusterName != cluster; startedAgain != d.startsAgain {
		t.Errorf("the job started again: got %t, want %t", startedAgain, d.startsAgain)
	}
}

// TestOnlyReplicaSurvives checks that no request fails when a Spot interruption takes the only replica. Requests may wait for the new one.
func TestOnlyReplicaSurvives(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		spec := s.cluster(t, 1)
		spec.WorkerGroupSpecs[0].MinReplicas, spec.WorkerGroupSpecs[0].MaxReplicas = new(int32(0)), new(int32(3))
		service := newRayService(spec, "num_replicas: 1")
		service.ObjectMeta = s.metadata("model")
		s.startRayService(t, service)
		load := s.startLoad(t, service, 2)
		s.awaitAnswers(t, load, 1)
		s.disturb(t)()
		s.awaitAnswers(t, load, 2)
		load.stop(t)
	}, story{current, true, spot})
}

// TestServeSurvives checks that a service keeps its cluster when it loses one of two replicas, and gets that replica back. The oldest Ray
// does not move replicas off a draining worker, so there is no load while the worker leaves.
func TestServeSurvives(t *testing.T) {
	play(t, func(t *testing.T, s stage) {
		service := newRayService(s.cluster(t, 2), "num_replicas: 2")
		service.ObjectMeta = s.metadata("model")
		s.startRayService(t, service)
		before := s.startLoad(t, service, 4)
		s.awaitAnswers(t, before, 2)
		before.stop(t)
		s.disturb(t)()
		s.awaitWorkers(t, 2)
		after := s.startLoad(t, service, 4)
		s.awaitAnswers(t, after, 2)
		after.stop(t)
		for _, worker := range before.answers {
			if slices.Contains(after.answers, worker) {
				return
			}
		}
		t.Error("both replicas were replaced")
	}, story{oldest, false, reclaim})
}
