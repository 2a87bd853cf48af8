package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestExplainNewObjectWithoutStatus(t *testing.T) {
	for _, age := range []time.Duration{-2 * time.Second, 2 * time.Second, time.Hour} {
		named := func(name string) metav1.ObjectMeta {
			m := metaOf(name, "")
			m.CreationTimestamp = metav1.NewTime(time.Now().Add(-age))
			return m
		}
		job := &batchv1.Job{ObjectMeta: named("sweep"), Spec: batchv1.JobSpec{Selector: &metav1.LabelSelector{}}}
		pod := &corev1.Pod{ObjectMeta: named("sweep-1")}
		pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(job, batchv1.SchemeGroupVersion.WithKind("Job"))}
		c := newFakeClient(t, []client.Object{
			&rayv1.RayCluster{ObjectMeta: named("train")}, job, pod, &batchv1.Job{ObjectMeta: named("empty"), Spec: job.Spec},
		})
		for _, what := range []string{"raycluster/train", "job/sweep", "pod/sweep-1", "job/empty"} {
			err := explain(t.Context(), Printer{Out: io.Discard}, c, "ml", targetOf(t, what))
			if err == nil || strings.Contains(err.Error(), "only seconds ago") != (age < time.Minute) {
				t.Errorf("%s at the age of %s: got %v", what, age, err)
			}
		}
	}
}
