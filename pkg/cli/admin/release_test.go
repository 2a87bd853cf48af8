package admin

import (
	"strings"
	"testing"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/util/kube"
)

func TestDamagedObjectLeavesNoPodWaiting(t *testing.T) {
	config, _, err := v1alpha1.ParseConfig([]byte(uninstalledConfig))
	if err != nil {
		t.Fatal(err)
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "ml", Name: "waiting"}, Spec: corev1.PodSpec{SchedulerName: "capmgr"}}
	damaged := &rayv1.RayCluster{ObjectMeta: metav1.ObjectMeta{
		Namespace: "ml", Name: "damaged", Annotations: map[string]string{v1alpha1.WorkersAnnotation: "{"},
	}}
	c := fake.NewClientBuilder().WithScheme(kube.NewScheme()).WithObjects(pod, damaged).Build()

	err = releaseOptions{force: true, reschedule: true}.run(t.Context(), t.Output(), config, c)
	if err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("the error does not name the RayCluster: %v", err)
	}
	var after corev1.Pod
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(pod), &after); err != nil || after.Spec.SchedulerName == "capmgr" {
		t.Errorf("the pod waits for the scheduler %q: %v", after.Spec.SchedulerName, err)
	}
}
