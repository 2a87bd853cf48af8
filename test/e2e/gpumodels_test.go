package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/test/fakes/fakekarpenter"
	"github.com/capmgr/capmgr/test/framework/stack"
)

// TestOwnerTakesItsModelBack lets a team borrow idle H100s. It is within its total quota, so only the quota for the model gives their owner
// a right to them. The borrower continues on new A10Gs. make test-karpenter runs the test with the real Karpenter.
func TestOwnerTakesItsModelBack(t *testing.T) {
	inParallel(t)
	const namespace, h100, a10g = "default", "p5.48xlarge", "g5.xlarge"
	k := newModelsEnv(t, nodePool{name: "h100", instanceTypes: h100}, nodePool{name: "a10g", instanceTypes: a10g})
	eventually(t, time.Minute, "the H100 node", func(context.Context) (bool, string, error) {
		return len(k.nodesOf(t, "h100")) == 1, "none", nil
	})

	k.create(t, gpuRayCluster(namespace, "embed", "data", 2, func(worker *corev1.PodSpec) { worker.NodeSelector = nil }))
	k.waitForWorkersOn(t, namespace, "embed", h100, h100)

	k.create(t, gpuRayCluster(namespace, "train", "research", 1, func(worker *corev1.PodSpec) {
		worker.Containers = container("ray-worker", "2", "8Gi", "8").Spec.Containers
		worker.NodeSelector = map[string]string{corev1.LabelInstanceTypeStable: h100}
	}))
	k.waitForWorkersOn(t, namespace, "train", h100)
	k.waitForWorkersOn(t, namespace, "embed", a10g, a10g)
	for _, name := range []string{"train", "embed"} {
		k.waitForReason(t, namespace, name, time.Minute, plan.Running)
	}
	k.waitForClaims(t, "h100", 1)
	k.waitForClaims(t, "a10g", 2)
}

// newModelsEnv starts a cluster with KubeRay, capmgr, and the real or the fake Karpenter.
func newModelsEnv(t *testing.T, pools ...nodePool) karpenterEnv {
	t.Helper()
	testdata := filepath.Join("testdata", "gpumodels")
	s := newEnvFrom(t, testdata, stack.Options{CRDs: karpenterCRDs(t)})
	s.applyFile(t, "testdata/nodeclaims/karpenter.yaml")
	s.kubectl(t, "patch", "kwoknodeclass/default", "--type=merge", `--patch={"spec": {"nodeRegistrationDelay": "0s"}}`)
	s.bindClusterRole(t, "capmgr-karpenter")
	s.bindClusterRole(t, "kwok-node-classes")
	for _, pool := range pools {
		pool.apply(t, s)
	}
	k := karpenterEnv{&autoscalerEnv{testEnv: s}}
	if hasRealKarpenter() {
		k.startKarpenter(t, testdata)
	} else {
		fake, err := fakekarpenter.NewOperator(s.Client, filepath.Join(testdata, "instance_types.json"))
		failOn(t, err)
		runController(t, fake.Run)
	}
	s.runManager(t, stack.ManagerProcess)
	return k
}

// waitForWorkersOn waits until a RayCluster has one running worker for each of some instance types.
func (k karpenterEnv) waitForWorkersOn(t *testing.T, namespace, name string, want ...string) {
	t.Helper()
	eventually(t, time.Minute, fmt.Sprintf("the workers of %s on %v", name, want), func(ctx context.Context) (bool, string, error) {
		workers, err := k.workers(ctx, namespace, name)
		var got []string
		for _, p := range workers {
			n := &corev1.Node{}
			if p.Status.Phase == corev1.PodRunning && err == nil {
				err = k.Client.Get(ctx, client.ObjectKey{Name: p.Spec.NodeName}, n)
			}
			got = append(got, n.Labels[corev1.LabelInstanceTypeStable])
		}
		return slices.Equal(got, want), fmt.Sprintf("%q", got), err
	})
}
