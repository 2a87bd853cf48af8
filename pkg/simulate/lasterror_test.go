package simulate

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// TestSnapshotHasNoLastError covers every kind, because KubeRay copies the annotations of a job to its cluster.
func TestSnapshotHasNoLastError(t *testing.T) {
	s := &ClusterSnapshot{Config: &v1alpha1.Config{}, Objects: typedKinds()}
	for _, o := range s.Objects {
		o.(metav1.Object).SetAnnotations(map[string]string{v1alpha1.LastErrorAnnotation: "KeyError: " + secret})
	}
	checkHasNoSecret(t, s)
}
