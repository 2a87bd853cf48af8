package cli

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestExplainShowsTheLastError(t *testing.T) {
	const line = "KeyError: '100%s'"
	scheme := runtime.NewScheme()
	if err := rayv1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	job := &rayv1.RayJob{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "train", Annotations: map[string]string{v1alpha1.LastErrorAnnotation: line}}}
	statuses := []plan.Status{{Gang: snapshot.ObjectRef{Kind: "RayJob", Namespace: "ml", Name: "train"}, Message: message.Plain("it waits")}}
	addLastErrors(t.Context(), fake.NewClientBuilder().WithScheme(scheme).WithObjects(job).Build(), statuses)
	if got := statuses[0].Message.String(); !strings.Contains(got, line) {
		t.Errorf("got %q, want it to quote %q", got, line)
	}
}
