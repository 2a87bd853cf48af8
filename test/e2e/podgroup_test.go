package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1alpha3 "k8s.io/api/scheduling/v1alpha3"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestKubernetesGangs runs the gangs of Kubernetes, whose API is not served by default: pods with a PodGroup, and a Job
// with spec.scheduling. A CapacityBuffer, which is optional as well, keeps a node for the next one.
func TestKubernetesGangs(t *testing.T) {
	inParallel(t)
	requireKubernetes(t, 37, "PodGroups of version v1beta1")
	s := newEnvFrom(t, "testdata", stack.Options{WithoutKubeRay: true,
		FeatureGates: []string{"GenericWorkload", "WorkloadWithJob"}, APIs: []string{"scheduling.k8s.io/v1beta1"},
		CRDs: []string{filepath.Join("testdata", "crds")}})
	s.runManager(t, stack.ManagerProcess)

	// Of three pods, two start together, on nodes that are purchased together.
	train := &schedulingv1beta1.PodGroup{ObjectMeta: objectMeta("default", "train")}
	train.Spec.SchedulingPolicy.Gang = &schedulingv1beta1.GangSchedulingPolicy{MinCount: 2}
	s.create(t, train)
	advertise := s.holdGPUs(t, "basic")
	member := func(name string) *corev1.Pod {
		p := newPod("default", name, "basic", "1")
		p.Spec.Containers[0].Resources.Limits = resources("1", "64Mi", "1")
		p.Spec.Containers[0].Resources.Requests = p.Spec.Containers[0].Resources.Limits
		p.Spec.NodeSelector = map[string]string{isolation: "basic"}
		p.Spec.SchedulingGroup = &corev1.PodSchedulingGroup{PodGroupName: &train.Name}
		return p
	}
	s.create(t, member("train-0"))
	s.create(t, member("train-1"))
	s.waitForPodGroup(t, "train", schedulingv1beta1.PodGroupInitiallyScheduled,
		metav1.ConditionFalse, schedulingv1beta1.PodGroupReasonUnschedulable)
	s.runCapmgr(t, 0, []string{"podgroup/default/train in queue basic", string(plan.WaitingForNodes)},
		"explain", "podgroup/train")
	s.waitForInstances(t, "basic", 2)
	advertise()
	s.waitForPodGroup(t, "train", schedulingv1beta1.PodGroupInitiallyScheduled, metav1.ConditionTrue, "Scheduled")
	s.waitForPodGroup(t, "train", v1alpha1.ConditionScheduled, metav1.ConditionTrue, string(plan.Running))
	s.waitForBound(t, "default", "train-0")
	s.waitForBound(t, "default", "train-1")
	if l := s.groupHistory(t, "basic"); len(l.launches) != 1 {
		t.Errorf("nodes were launched %d times, want both at once: %+v", len(l.launches), l.launches)
	}
	s.runCapmgr(t, 0, []string{
		"podgroup/default/train in queue basic", string(plan.Running), "CapacityRequests", "2.01",
	}, "explain", "pod/train-0")
	s.create(t, member("train-2"))
	s.waitForBound(t, "default", "train-2")
	s.checkBuffer(t, "basic", member("spare"))

	// A single pod of the Job would fit into its queue, but not all of them.
	job := &batchv1.Job{
		ObjectMeta: objectMeta("default", "sum"),
		Spec:       batchv1.JobSpec{Parallelism: ptr.To[int32](2), Completions: ptr.To[int32](2)},
	}
	job.Labels = map[string]string{v1alpha1.QueueLabel: "batch"}
	job.Spec.Template.Spec = newPod("", "", "", "1500m").Spec
	job.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
	job.Spec.Scheduling = &batchv1.JobSchedulingConfiguration{
		SchedulingPolicy: &schedulingv1alpha3.WorkloadPodGroupSchedulingPolicy{
			Gang: &schedulingv1alpha3.WorkloadPodGroupGangSchedulingPolicy{},
		},
	}
	s.create(t, job)
	eventually(t, 30*time.Second, "capmgr explain job/sum", func(ctx context.Context) (bool, string, error) {
		out, errOut, status, err := s.Capmgr(ctx, "explain", "job/sum")
		return status == 0, out + errOut, err
	})
	s.runCapmgr(t, 0, []string{
		"job/default/sum in queue batch", string(plan.ExceedsLimit), "3 CPU",
	}, "explain", "job/sum")
	if err := s.Client.Patch(t.Context(), job, client.RawPatch(client.Merge.Type(),
		[]byte(`{"spec": {"scheduling": {"schedulingPolicy": {"gang": {"minCount": 1}}}}}`))); err != nil {
		t.Fatal(err)
	}
	eventually(t, 30*time.Second, "the pods of the Job to be bound one by one",
		func(ctx context.Context) (bool, string, error) {
			out, errOut, _, err := s.Capmgr(ctx, "explain", "job/sum")
			return len(s.recorder.BoundNamed("sum-")) > 0, out + errOut, err
		})
}

// checkBuffer creates a CapacityBuffer for one more GPU, and waits until a node of the group is launched for it.
func (s *testEnv) checkBuffer(t *testing.T, group string, pod *corev1.Pod) {
	t.Helper()
	launched := len(s.groupHistory(t, group).instances)
	s.create(t, &corev1.PodTemplate{
		ObjectMeta: objectMeta("default", "spare"), Template: corev1.PodTemplateSpec{Spec: pod.Spec},
	})
	buffer := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"provisioningStrategy": v1alpha1.BufferStrategy,
		"podTemplateRef":       map[string]any{"name": "spare"}, "replicas": int64(1)}}}
	buffer.SetAPIVersion(v1alpha1.BufferAPIVersion)
	buffer.SetKind(v1alpha1.BufferKind)
	buffer.SetNamespace("default")
	buffer.SetName("spare")
	buffer.SetLabels(map[string]string{v1alpha1.QueueLabel: pod.Labels[v1alpha1.QueueLabel]})
	s.create(t, buffer)
	s.waitForInstances(t, group, launched+1)
	eventually(t, 30*time.Second, "the conditions of the CapacityBuffer",
		func(ctx context.Context) (bool, string, error) {
			err := s.Client.Get(ctx, client.ObjectKeyFromObject(buffer), buffer)
			conditions, _, _ := unstructured.NestedSlice(buffer.Object, "status", "conditions")
			return len(conditions) == 2, fmt.Sprintf("%v", conditions), err
		})
}

// waitForPodGroup waits for a condition of a PodGroup.
func (s *testEnv) waitForPodGroup(t *testing.T, name, kind string, status metav1.ConditionStatus, reason string) {
	t.Helper()
	eventually(t, 30*time.Second, fmt.Sprintf("condition %s=%s of PodGroup %s", kind, status, name), func(
		ctx context.Context,
	) (bool, string, error) {
		g := &schedulingv1beta1.PodGroup{}
		err := s.Client.Get(ctx, client.ObjectKey{Namespace: "default", Name: name}, g)
		c := meta.FindStatusCondition(g.Status.Conditions, kind)
		return c != nil && c.Status == status && c.Reason == reason, fmt.Sprintf("%+v", g.Status.Conditions), err
	})
}
