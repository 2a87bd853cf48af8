package ray

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

func TestSuspendOwner(t *testing.T) {
	for fields, want := range map[string]string{
		`"f:suspend": {}`:                         "Argo CD",
		`"f:headGroupSpec": {}`:                   "",
		`"f:rayClusterConfig": {"f:suspend": {}}`: "Argo CD",
		// capmgr does not write the RayService's own field, so nothing is undone.
		`"f:suspend": {}, "f:rayClusterConfig": {"f:headGroupSpec": {}}`: "",
	} {
		o := &metav1.ObjectMeta{}
		err := yaml.UnmarshalStrict([]byte(`managedFields: [{manager: argocd-controller, fieldsV1: {"f:spec": {`+fields+`}}}]`), o)
		if got := SuspendOwner(o); err != nil || got != want {
			t.Errorf("%s: got %q and the error %v, want %q", fields, got, err, want)
		}
	}
}
