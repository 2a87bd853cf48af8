package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

const reappliedCluster = `
apiVersion: ray.io/v1
kind: RayCluster
metadata: {name: rc, namespace: %[1]s, labels: {kai.scheduler/queue: %[1]s}, annotations: {%[2]s}}
spec:
  headGroupSpec:
    template: &pod {spec: {containers: [{name: ray, image: ray, resources: {limits: {cpu: 500m, memory: 1Gi}}}]}}
  workerGroupSpecs:
  - {groupName: w, maxReplicas: 8, template: *pod, %[3]s}`

// TestApplySameManifest applies RayClusters twice, as kubectl does and as Flux does. Each queue has room for three workers.
func TestApplySameManifest(t *testing.T) {
	const desired = v1alpha1.DesiredReplicasAnnotation
	serverSide := []string{"--server-side", "--force-conflicts", "--field-manager=kustomize-controller"}
	for name, c := range map[string]struct {
		annotations, sizes string
		flags              []string
	}{
		"apply-shrunk":               {"", "minReplicas: 1, replicas: 5", nil},
		"apply-annotation":           {desired + ": w=3", "minReplicas: 2", nil},
		"flux-shrunk":                {"", "minReplicas: 1, replicas: 5", serverSide},
		"flux-annotation-shrunk":     {desired + ": w=5", "minReplicas: 1", serverSide},
		"flux-annotation-no-minimum": {desired + ": w=3", "minReplicas: 0", serverSide},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := sharedRayEnv(t, name)
			s.createQueue(t, name, 2100)
			apply := func() {
				manifest := fmt.Sprintf(reappliedCluster, name, c.annotations, c.sizes)
				_, err := s.Kubectl(t.Context(), strings.NewReader(manifest), append([]string{"apply", "-f", "-"}, c.flags...)...)
				noError(t, err)
			}
			apply()
			eventually(t, 30*time.Second, "three workers", func(ctx context.Context) (bool, string, error) {
				rc, err := s.rayCluster(ctx, name, "rc")
				if err != nil {
					return false, "", err
				}
				g := rc.Spec.WorkerGroupSpecs[0]
				return *g.Replicas == 3 && rc.Status.ReadyWorkerReplicas == 3 && len(g.ScaleStrategy.WorkersToDelete) == 0,
					fmt.Sprintf("%d of %d", rc.Status.ReadyWorkerReplicas, *g.Replicas), nil
			})
			before := s.getRayCluster(t, name, "rc")
			apply()
			if after := s.getRayCluster(t, name, "rc"); after.Generation != before.Generation || after.Annotations[desired] != before.Annotations[desired] {
				t.Errorf("the same manifest has changed the RayCluster (-before +after):\n%s", cmp.Diff(before, after))
			}
		})
	}
}
