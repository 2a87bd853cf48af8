package fit

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
)

// TestInformers lists the kinds that kube-scheduler's plugins watch. An informer of a kind that a cluster does not
// serve never syncs, and the manager waits for it before its first decision. All of these are served since Kubernetes
// 1.24; resource.k8s.io/v1, which is served since 1.34, must not come in with a new release of kube-scheduler.
func TestInformers(t *testing.T) {
	client := fake.NewClientset()
	factory := informers.NewSharedInformerFactory(client, 0)
	if _, err := New(factory); err != nil {
		t.Fatal(err)
	}
	factory.Start(t.Context().Done())
	t.Cleanup(factory.Shutdown)
	factory.WaitForCacheSync(t.Context().Done())

	var got []string
	for _, action := range client.Actions() {
		if action.GetVerb() == "list" {
			got = append(got, action.GetResource().GroupVersion().String()+" "+action.GetResource().Resource)
		}
	}
	slices.Sort(got)
	want := []string{
		"apps/v1 replicasets", "apps/v1 statefulsets",
		"policy/v1 poddisruptionbudgets",
		"storage.k8s.io/v1 csidrivers", "storage.k8s.io/v1 csinodes", "storage.k8s.io/v1 csistoragecapacities",
		"storage.k8s.io/v1 storageclasses", "storage.k8s.io/v1 volumeattachments",
		"v1 namespaces", "v1 nodes", "v1 persistentvolumeclaims", "v1 persistentvolumes", "v1 pods",
		"v1 replicationcontrollers", "v1 services",
	}
	if diff := cmp.Diff(want, slices.Compact(got)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}
