package execute

import (
	"context"
	"errors"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs"
)

// patcher is the API server with its answer to a dry run.
type patcher struct {
	client.Client
	answer func(*metav1.PartialObjectMetadata) error
}

func (p patcher) Patch(_ context.Context, o client.Object, patch client.Patch, options ...client.PatchOption) error {
	applied := (&client.PatchOptions{}).ApplyOptions(options)
	data, err := patch.Data(o)
	if err != nil || string(data) != `{"metadata":{"uid":"train-uid"}}` || len(applied.DryRun) != 1 {
		return errors.New("not an empty dry run")
	}
	return p.answer(o.(*metav1.PartialObjectMetadata))
}

func TestRayToken(t *testing.T) {
	annotated := func(value string) func(*metav1.PartialObjectMetadata) error {
		return func(o *metav1.PartialObjectMetadata) error {
			o.Annotations = map[string]string{v1alpha1.RayTokenAnnotation: value}
			return nil
		}
	}
	for name, tc := range map[string]struct {
		answer  func(*metav1.PartialObjectMetadata) error
		want    string
		wantErr string // as users see it
	}{
		"token":     {annotated("c2VjcmV0"), "secret", ""},
		"no token":  {func(*metav1.PartialObjectMetadata) error { return nil }, "", "capmgr-ray-tokens is missing"},
		"not valid": {annotated("%"), "", "not valid base64"},
		"API server fails": {
			func(*metav1.PartialObjectMetadata) error { return errors.New("dial tcp 10.0.0.1:443: timeout") }, "",
			"no credentials for the Ray head: the API server does not return the token",
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := RayToken(t.Context(), patcher{answer: tc.answer},
				ray.Head{UID: "train-uid", Namespace: "ml", Name: "train"})
			message := gcs.Explain(err)
			if got != tc.want || (err != nil) != (tc.wantErr != "") ||
				!strings.Contains(message, tc.wantErr) || strings.Contains(message, "10.0.0.1") {
				t.Errorf("got %q, %v; want %q, %q", got, err, tc.want, tc.wantErr)
			}
		})
	}
}
