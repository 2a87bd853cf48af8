package state

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/workload/kinds"
)

// No real object is known to cause a panic here, so the test plants a layout that the package kinds never returns.
func TestPanicInConversionExcludesOneWorkload(t *testing.T) {
	c := New(&v1alpha1.Config{SchedulerNames: []string{"capmgr"}})
	kind := schema.GroupVersionKind{Group: "kubeflow.org", Version: "v1", Kind: "PyTorchJob"}
	object := &metav1.ObjectMeta{Namespace: "ml", Name: "broken", UID: "broken"}
	broken := newOwner(kind, object)
	broken.layout = &kinds.Layout{HasLeaders: true}
	c.change(func() { c.setOwner(broken) })

	addPod := func(name, node string, owners ...metav1.OwnerReference) {
		c.Pods().OnAdd(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: name, UID: types.UID(name), OwnerReferences: owners},
			Spec:       corev1.PodSpec{SchedulerName: "capmgr", NodeName: node},
		}, false)
	}
	addPod("running", "node", *metav1.NewControllerRef(object, kind))
	addPod("pending", "", *metav1.NewControllerRef(object, kind))
	addPod("other", "")
	c.Advance(time.Now())

	got := map[string]string{}
	for _, g := range c.Snapshot().Gangs {
		got[g.Name] = g.Invalid
	}
	want := map[string]string{"running": unreadableWorkload, "pending": unreadableWorkload, "other": ""}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("why gangs are invalid (-want +got):\n%s", diff)
	}
	if pods := c.lastSnapshot.podsOnNode["node"]; len(pods) != 1 {
		t.Errorf("the node has %d pods, want the running one", len(pods))
	}
}
