package release

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestUndoRaisedBackoffLimit(t *testing.T) {
	for current, want := range map[int64]int64{3: 2, 7: 7} {
		spec := map[string]any{"backoffLimit": current}
		job := &unstructured.Unstructured{Object: map[string]any{"kind": "RayJob", "spec": spec}}
		job.SetAnnotations(map[string]string{"capmgr.io/raised-backoff-limit": `{"from":2,"to":3,"failed":0,"guess":"spot-node"}`})
		if _, err := undoRayJob(job); err != nil || spec["backoffLimit"] != want || len(job.GetAnnotations()) > 0 {
			t.Errorf("got %v and the error %v, want backoffLimit %d and no annotations", job.Object, err, want)
		}
	}
}
