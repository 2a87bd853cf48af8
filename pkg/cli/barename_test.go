package cli

import (
	"fmt"
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/pkg/util/kube"
)

func TestBareName(t *testing.T) {
	named := func(namespace, name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(namespace + name)}
	}
	job, submitter := &rayv1.RayJob{ObjectMeta: named("own", "train")}, &batchv1.Job{ObjectMeta: named("own", "train")}
	submitter.UID, submitter.OwnerReferences = "submitter", []metav1.OwnerReference{{Name: job.Name, UID: job.UID, Controller: new(true)}}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{rayv1.GroupVersion, batchv1.SchemeGroupVersion})
	mapper.Add(rayv1.GroupVersion.WithKind("RayJob"), meta.RESTScopeNamespace)
	mapper.Add(batchv1.SchemeGroupVersion.WithKind("Job"), meta.RESTScopeNamespace)
	byName := func(o client.Object) []string { return []string{o.GetName()} }
	c := fake.NewClientBuilder().WithScheme(kube.NewScheme()).WithRESTMapper(mapper).
		WithIndex(job, "metadata.name", byName).WithIndex(submitter, "metadata.name", byName).
		WithObjects(job, submitter, &batchv1.Job{ObjectMeta: named("other", "train")}, &batchv1.Job{ObjectMeta: named("other", "far")},
			&batchv1.Job{ObjectMeta: named("own", "twin")}, &rayv1.RayJob{ObjectMeta: named("own", "twin")}).Build()
	for name, want := range map[string]string{
		"train": "{rayjob train own}", "far": "{job far other}", "twin": "job/own/twin or rayjob/own/twin", "none": "found no workload",
	} {
		candidates, err := objectsNamed(t.Context(), c, "own", name)
		if got := fmt.Sprint(ResolveName(NewExplainCommand(nil), "own", name, candidates)); err != nil || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, want)
		}
	}
}
