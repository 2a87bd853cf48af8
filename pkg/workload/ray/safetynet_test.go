package ray

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestObstaclesOfSafetyNet(t *testing.T) {
	byArgo := func(operation, applied string) string {
		return `metadata: {annotations: {kubectl.kubernetes.io/last-applied-configuration: '` + applied + `'}, ` +
			`managedFields: [{manager: argocd-controller, operation: ` + operation + `, fieldsV1: {"f:spec": {"f:backoffLimit": {}}}}]}`
	}
	for manifest, want := range map[string]string{
		`spec: {backoffLimit: 2}`:                                           "",
		`spec: {submissionMode: InteractiveMode}`:                           "InteractiveMode",
		`spec: {clusterSelector: {ray.io/cluster: a}}`:                      "clusterSelector",
		`spec: {managedBy: kueue.x-k8s.io/multikueue}`:                      "managedBy",
		`metadata: {annotations: {capmgr.io/add-retry: "false"}}`:           "add-retry",
		`metadata: {annotations: {capmgr.io/raised-backoff-limit: "{"}}`:    "",
		byArgo("Apply", ""):                                                 "GitOps",
		byArgo("Update", `{"spec":{"backoffLimit":0}}`):                     "GitOps",
		byArgo("Update", "") + "\nspec: {backoffLimit: 2}":                  "GitOps",
		byArgo("Update", `{"spec":{"submitterConfig":{"backoffLimit":0}}}`): "",
	} {
		job := &rayv1.RayJob{}
		if err := yaml.UnmarshalStrict([]byte(manifest), job); err != nil {
			t.Fatal(err)
		}
		if net := SafetyNetOf(job, job.Annotations); net.IsAvailable() != (want == "") || !strings.Contains(net.Obstacle, want) {
			t.Errorf("%s: got the obstacle %q, want %q", manifest, net.Obstacle, want)
		}
		if warnings := strings.Join(Risks(job), "\n"); !strings.Contains(warnings, want) {
			t.Errorf("%s: got the warnings %q, want one about %s", manifest, warnings, want)
		}
	}
}

// The job has two retries of its own, and has used one before the guesses.
func TestSafetyNetAfterGuesses(t *testing.T) {
	for name, tt := range map[string]struct {
		limit, failed               int32
		status                      rayv1.JobDeploymentStatus
		isUsed, isAvailable, covers bool
	}{
		"goes on":              {limit: 3, failed: 1, isAvailable: true, covers: true},
		"is retried":           {limit: 3, failed: 2, status: rayv1.JobDeploymentStatusRetrying, isUsed: true, covers: true},
		"exceeds its deadline": {limit: 3, failed: 2, status: rayv1.JobDeploymentStatusFailed, isAvailable: true, covers: true},
		"gets more retries":    {limit: 5, failed: 1, isAvailable: true},
		"is reset":             {limit: 2, failed: 1},
	} {
		job := &rayv1.RayJob{Spec: rayv1.RayJobSpec{BackoffLimit: new(int32(2))}, Status: rayv1.RayJobStatus{Failed: new(int32(1))}}
		for _, guess := range []snapshot.Guess{snapshot.ShortStart, snapshot.TakenWorker} {
			if err := AddSafetyNet(job, guess); err != nil || *job.Spec.BackoffLimit != 3 {
				t.Fatalf("got backoffLimit %d and the error %v, want 3", *job.Spec.BackoffLimit, err)
			}
		}
		job.Spec.BackoffLimit, job.Status.Failed, job.Status.JobDeploymentStatus = &tt.limit, &tt.failed, tt.status
		if net := SafetyNetOf(job, nil); net.IsUsed != tt.isUsed || net.IsAvailable() != tt.isAvailable || net.Covers(snapshot.SpotNode) != tt.covers {
			t.Errorf("%s: got %+v, want %+v", name, net, tt)
		}
	}
}
