package e2e

import (
	"fmt"
	"path/filepath"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestTopology uses the files in deploy/topology. A Job waits until two nodes have the same network node.
func TestTopology(t *testing.T) {
	inParallel(t)
	const layer = "topology.k8s.aws/network-node-layer-1"
	files := filepath.Join("..", "..", "deploy", "topology")
	s := newEnvFrom(t, "testdata", stack.Options{
		WithoutKubeRay: true, CRDs: []string{filepath.Join(files, "crd.yaml")},
	})
	if err := s.Apply(t.Context(), filepath.Join(files, "aws.yaml")); err != nil {
		t.Fatal(err)
	}
	s.kubectl(t, "delete", "stage", "pod-complete") // the Job runs until the test ends
	label := func(node, value string) {
		patch := fmt.Appendf(nil, `{"metadata": {"labels": {%q: %q, "pool": "topology"}}}`, layer, value)
		object := &corev1.Node{ObjectMeta: objectMeta("", node)}
		if err := s.Client.Patch(t.Context(), object, client.RawPatch(types.MergePatchType, patch)); err != nil {
			t.Fatal(err)
		}
	}
	for _, node := range []string{"a", "b", "c"} {
		if err := s.AddNode(t.Context(), "node-"+node, "2", "8Gi", 0); err != nil {
			t.Fatal(err)
		}
		label("node-"+node, "nn-"+node)
	}
	s.runManager(t, stack.ManagerProcess)

	job := &batchv1.Job{ObjectMeta: objectMeta("default", "near")}
	job.Labels = map[string]string{v1alpha1.QueueLabel: "basic"}
	job.Annotations = map[string]string{v1alpha1.BatchMinMemberAnnotation: "2",
		v1alpha1.TopologyAnnotation: "aws", v1alpha1.TopologyRequiredAnnotation: layer}
	job.Spec.Parallelism, job.Spec.Completions = ptr.To[int32](2), ptr.To[int32](2)
	job.Spec.Template.Spec = newPod("", "", "", "1500m").Spec
	job.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
	job.Spec.Template.Spec.NodeSelector = map[string]string{"pool": "topology"}
	s.create(t, job)
	s.waitForExplanation(t, "default", "job/near", string(plan.TopologyPlacementFailed))

	label("node-c", "nn-b")
	s.waitForExplanation(t, "default", "job/near", string(plan.Running))
	pods := &corev1.PodList{}
	if err := s.Client.List(t.Context(), pods, client.MatchingLabels{batchv1.JobNameLabel: job.Name}); err != nil {
		t.Fatal(err)
	}
	if len(pods.Items) != 2 {
		t.Fatalf("got %d pods, want 2", len(pods.Items))
	}
	for k := range pods.Items {
		name := pods.Items[k].Name
		s.waitForBound(t, "default", name)
		if binds := s.recorder.BoundNamed(name); len(binds) != 1 || binds[0].Node == "node-a" {
			t.Errorf("pod %s was bound as %+v, want a node of nn-b", name, binds)
		}
	}
}
