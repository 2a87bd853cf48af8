package cli

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// The labels of a run have the same precedence as in the manager.
func TestQueueOfScheduledWork(t *testing.T) {
	for kind, want := range map[string]string{
		"apiVersion: batch/v1, kind: CronJob": "inner", "apiVersion: ray.io/v1, kind: RayCronJob": "outer",
	} {
		u := &unstructured.Unstructured{}
		text := "{" + kind + `, metadata: {labels: {kai.scheduler/queue: outer}},
  spec: {jobTemplate: {metadata: {labels: {kai.scheduler/queue: inner}}, spec: {}}}}`
		if err := yaml.Unmarshal([]byte(text), &u.Object); err != nil {
			t.Fatal(err)
		}
		convertToWorkload(u)
		if got := u.GetLabels()[v1alpha1.QueueLabel]; got != want {
			t.Errorf("%s: got queue %s, want %s", kind, got, want)
		}
	}
}
