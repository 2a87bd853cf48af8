package e2e

import (
	"context"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
)

// TestDeploymentsAndStatefulSets checks that pods take queue and priority from their Deployment or StatefulSet, and
// that pod, owner and `capmgr explain` show why a pod waits.
func TestDeploymentsAndStatefulSets(t *testing.T) {
	s := sharedEnv(t, "controllers")
	replicas := func(cpu string) (*int32, *metav1.LabelSelector, corev1.PodTemplateSpec) {
		n, labels := int32(3), map[string]string{"app": "of-" + cpu}
		template := corev1.PodTemplateSpec{
			ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: newPod("", "", "", cpu).Spec,
		}
		return &n, &metav1.LabelSelector{MatchLabels: labels}, template
	}
	d := &appsv1.Deployment{ObjectMeta: objectMeta("controllers", "web")}
	d.Labels = map[string]string{v1alpha1.QueueLabel: "controllers"}
	d.Spec.Replicas, d.Spec.Selector, d.Spec.Template = replicas("900m")
	s.create(t, d)
	s.waitForExplanation(t, "controllers", "deployment/web", "deployment/controllers/web in queue controllers",
		string(plan.WaitingForQuota), "2 of 3 pods run")
	s.waitForEvent(t, "controllers", "Deployment", "web", string(plan.WaitingForQuota))
	for _, name := range s.replicasOf(t, "of-900m") {
		s.waitForExplanation(t, "controllers", "pod/"+name, "pod/controllers/"+name+" in queue controllers")
	}

	// A single pod of the StatefulSet exceeds the limit of the queue, so its controller creates no others.
	set := &appsv1.StatefulSet{ObjectMeta: objectMeta("controllers", "db")}
	set.Labels = map[string]string{v1alpha1.QueueLabel: "controllers"}
	set.Spec.Replicas, set.Spec.Selector, set.Spec.Template = replicas("3")
	s.create(t, set)
	s.waitForExplanation(t, "controllers", "sts/db", "statefulset/controllers/db in queue controllers",
		string(plan.ExceedsLimit), "0 of 1 pod run;", "db-0")
	s.waitForEvent(t, "controllers", "StatefulSet", "db", string(plan.ExceedsLimit))

	// Changing the label of the owner moves its pods to another queue.
	err := s.Client.Patch(t.Context(), d,
		client.RawPatch(client.Merge.Type(), []byte(`{"metadata":{"labels":{"kai.scheduler/queue":"e2e-wide"}}}`)))
	if err != nil {
		t.Fatal(err)
	}
	s.waitForExplanation(t, "controllers", "deploy/web", "deployment/controllers/web in queue e2e-wide",
		"Running", "3 of 3 pods run")
	s.remove(t, d)
	s.remove(t, set)
}

// TestBatchJob checks that a Job with a minimum number of pods is a gang and has a status.
func TestBatchJob(t *testing.T) {
	s := sharedEnv(t, "batch")
	two := int32(2)
	j := &batchv1.Job{
		ObjectMeta: objectMeta("batch", "sum"), Spec: batchv1.JobSpec{Parallelism: &two, Completions: &two},
	}
	j.Labels = map[string]string{v1alpha1.QueueLabel: "batch"}
	j.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2"}
	j.Spec.Template.Spec = newPod("", "", "", "3").Spec
	j.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
	s.create(t, j)
	eventually(t, 30*time.Second, "the status of the Job", func(ctx context.Context) (bool, string, error) {
		err := s.Client.Get(ctx, client.ObjectKeyFromObject(j), j)
		text := j.Annotations[v1alpha1.StatusAnnotation]
		if err != nil || text == "" {
			return false, "none", err
		}
		v, err := plan.ParseStatus(text)
		return v.Reason == plan.ExceedsLimit, text, err
	})
	s.remove(t, j)
}

// replicasOf returns the names of the pods of an app.
func (s *testEnv) replicasOf(t *testing.T, app string) (names []string) {
	t.Helper()
	list := &corev1.PodList{}
	if err := s.Client.List(t.Context(), list, client.MatchingLabels{"app": app}); err != nil {
		t.Fatal(err)
	}
	for _, p := range list.Items {
		names = append(names, p.Name)
	}
	return names
}

// waitForExplanation waits until the output of `capmgr explain -v` has some words.
func (s *testEnv) waitForExplanation(t *testing.T, namespace, what string, words ...string) {
	t.Helper()
	eventually(t, 30*time.Second, "capmgr explain "+what, func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "explain", "-v", "-n", namespace, what)
		for _, word := range words {
			if !strings.Contains(out, word) {
				return false, out + errOut, err
			}
		}
		return status == 0, out + errOut, err
	})
}
