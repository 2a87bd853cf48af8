package realray

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// newRayJob returns a RayJob that runs a module of the directory programs, and deletes its cluster afterwards. The first
// argument of the module is the shared storage.
func (e *env) newRayJob(spec rayv1.RayClusterSpec, module string, args ...int) *rayv1.RayJob {
	entrypoint := fmt.Sprintf("python -m %s %s", module, e.storage)
	for _, arg := range args {
		entrypoint += fmt.Sprint(" ", arg)
	}
	return &rayv1.RayJob{
		ObjectMeta: inTeamA("job"),
		Spec:       rayv1.RayJobSpec{Entrypoint: entrypoint, RayClusterSpec: &spec, ShutdownAfterJobFinishes: true},
	}
}

// awaitJob is await for a condition that depends on a RayJob. It keeps the object up to date, and fails as soon as the
// job does.
func (e *env) awaitJob(t *testing.T, job *rayv1.RayJob, what string, done func() bool) {
	t.Helper()
	e.await(t, what, func(ctx context.Context) (bool, error) {
		if err := e.Client.Get(ctx, client.ObjectKeyFromObject(job), job); err != nil {
			return false, err
		}
		if done() {
			return true, nil
		}
		if status := job.Status; rayv1.IsJobDeploymentTerminal(status.JobDeploymentStatus) {
			return false, fmt.Errorf("the job has ended with the status %s: %s", status.JobStatus, status.Message)
		}
		return false, nil
	})
}

func (e *env) awaitSuccess(t *testing.T, job *rayv1.RayJob) {
	t.Helper()
	e.awaitJob(t, job, "the job to succeed", func() bool { return job.Status.JobStatus == rayv1.JobStatusSucceeded })
}

// readRecords returns the complete lines of a JSON Lines file in the shared storage. A program may still be writing the
// file, or may not have created it yet.
func readRecords[T any](t *testing.T, e *env, name string) (records []T) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(e.storage, name))
	if !errors.Is(err, fs.ErrNotExist) {
		must(t, err)
	}
	for line := range bytes.Lines(text[:bytes.LastIndexByte(text, '\n')+1]) {
		var record T
		must(t, json.Unmarshal(line, &record))
		records = append(records, record)
	}
	return records
}
