package realray

import (
	"os"
	"path/filepath"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// prediction is a result of batch_inference.py or online_inference.py.
type prediction struct {
	Input, Output   int
	Worker, Version string
}

// TestRayData runs batch inference on an autoscaling actor pool. The cluster must grow in one purchase, the job must
// return every row, and the nodes must be given back.
//
// With Ray's autoscaler, the cluster starts without workers, and grows when the pool asks for its first actors. Without
// it, the user asks for the workers. In both cases, the pool then grows into the GPUs that are left. It does not start with a
// single actor, because Ray Data would then ask for one worker after the other.
func TestRayData(t *testing.T) { withAndWithoutAutoscaler(t, testRayData) }

func testRayData(t *testing.T, e *env, autoscaler bool) {
	const rows, workers, minActors, maxActors = 400, 2, 3, 4
	spec := clusterSpec(t, autoscaler, 0, workers)
	if !autoscaler {
		spec.WorkerGroupSpecs[0].Replicas = new(int32(workers))
	}
	job := e.newRayJob(spec, "batch_inference", rows, minActors, maxActors)
	job.Spec.SubmissionMode = rayv1.HTTPMode // This saves the time that a submitter pod needs to start.
	must(t, e.Client.Create(t.Context(), job))
	e.awaitJob(t, job, "the name of the RayCluster", func() bool { return job.Status.RayClusterName != "" })
	growth, err := e.RecordGrowth(t.Context(), client.ObjectKey{Namespace: job.Namespace, Name: job.Status.RayClusterName})
	must(t, err)
	e.awaitJob(t, job, "the pool to reach its full size", func() bool {
		actors, _ := os.ReadDir(filepath.Join(e.storage, "actors"))
		return len(actors) >= maxActors
	})
	t.Log(growth)
	if err := growth.CheckOnePurchaseForEachRaise(t.Context(), workers); err != nil {
		t.Error(err)
	}

	e.awaitSuccess(t, job)
	predictions := readRecords[prediction](t, e, "predictions.jsonl")
	outputs, rowsByWorker := map[int]int{}, map[string]int{}
	for _, p := range predictions {
		outputs[p.Input] = p.Output
		rowsByWorker[p.Worker]++
	}
	if len(predictions) != rows || len(rowsByWorker) != workers {
		t.Errorf("got these numbers of rows: %v; want %d rows from %d workers", rowsByWorker, rows, workers)
	}
	for input := range rows {
		if output, ok := outputs[input]; !ok || output != 2*input {
			t.Fatalf("the row %d is missing or wrong: got %d", input, output)
		}
	}

	e.awaitInstances(t, 0)
	instances, err := e.AWS.Instances(t.Context())
	must(t, err)
	if len(instances) != workers {
		t.Errorf("%d instances were launched, want %d", len(instances), workers)
	}
}
