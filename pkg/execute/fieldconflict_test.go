package execute

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// The API server records no time for a client that becomes a co-owner by applying the values that are already there.
func TestLastWriterWithoutTime(t *testing.T) {
	entry := func(manager string, at *metav1.Time) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{
			Manager: manager, Operation: metav1.ManagedFieldsOperationApply, APIVersion: "ray.io/v1", Time: at,
			FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:workerGroupSpecs":{}}}`),
		}
	}
	noon := new(metav1.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC))
	for name, c := range map[string]struct {
		entries []metav1.ManagedFieldsEntry
		want    string
	}{
		"the first has no time": {[]metav1.ManagedFieldsEntry{entry("flux", nil), entry("argocd", noon)}, "argocd"},
		"the last has no time":  {[]metav1.ManagedFieldsEntry{entry("argocd", noon), entry("flux", nil)}, "argocd"},
		"neither has a time":    {[]metav1.ManagedFieldsEntry{entry("argocd", nil), entry("flux", nil)}, "flux"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := &unstructured.Unstructured{}
			cluster.SetManagedFields(c.entries)
			if got := lastWriter(cluster); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
