package incidents

import (
	"fmt"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	queuev2 "github.com/capmgr/capmgr/api/queue/v2"
	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cli/config"
	"github.com/capmgr/capmgr/pkg/simulate"
)

// Backlog returns a cluster that may buy only one node, and in which the given number of one-hour Jobs are waiting.
func Backlog(t *testing.T, jobs int) *simulate.ClusterSnapshot {
	t.Helper()
	loaded, err := config.Decode([]byte(`apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
defaults: {scaling: {}}
nodeGroups: [{name: g5-xlarge, provider: aws, aws: {autoScalingGroup: g5}, maxNodes: 1}]`))
	if err != nil {
		t.Fatal(err)
	}
	groups, err := simulate.GroupsOf(loaded, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Date(2026, time.January, 5, 9, 0, 0, 0, time.UTC)
	w, err := simulate.New(loaded, groups, began)
	if err != nil {
		t.Fatal(err)
	}
	free := queuev2.QueueResource{Quota: queuev2.Unlimited, Limit: queuev2.Unlimited}
	w.PutQueue(&queuev2.Queue{
		ObjectMeta: metav1.ObjectMeta{Name: "default"},
		Spec:       queuev2.QueueSpec{Resources: &queuev2.QueueResources{GPU: free, CPU: free, Memory: free}},
	})
	for k := range jobs {
		w.PutJob(&batchv1.Job{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "ml", Name: fmt.Sprintf("job-%03d", k), Annotations: map[string]string{
					v1alpha1.BatchMinMemberAnnotation: "1", v1alpha1.ExpectedRuntimeAnnotation: "1h"},
			},
			Spec: batchv1.JobSpec{
				Parallelism: ptr.To(int32(1)),
				Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{SchedulerName: "capmgr",
					Containers: []corev1.Container{
						{
							Name: "main", Resources: corev1.ResourceRequirements{
								Requests: corev1.ResourceList{v1alpha1.GPUResource: resource.MustParse("1")},
							},
						},
					}}},
			},
		})
	}
	return w.ClusterSnapshot()
}
