package realray

import (
	"slices"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// placementGroupProgram waits for a placement group of four GPUs, runs a task in each bundle, and then keeps the group
// so that Ray's autoscaler has no reason to remove workers.
const placementGroupProgram = `
import signal, ray
from ray.util.scheduling_strategies import PlacementGroupSchedulingStrategy

@ray.remote(num_cpus=0, num_gpus=1)
def node():
    return ray.get_runtime_context().get_node_id()

ray.init(address="auto", log_to_driver=False)
group = ray.util.placement_group([{"GPU": 1}] * 4)
print("requested")
ray.get(group.ready())
print("ready")
tasks = [node.options(scheduling_strategy=PlacementGroupSchedulingStrategy(group, k)).remote() for k in range(4)]
print("ran on", len(set(ray.get(tasks))), "nodes")
signal.pause()
`

// TestPlacementGroupWithAutoscaler lets Ray's autoscaler ask for the workers of a placement group.
func TestPlacementGroupWithAutoscaler(t *testing.T) {
	e := newEnv(t)
	rc := newRayCluster(t)
	rc.Spec.EnableInTreeAutoscaling = ptr.To(true)
	rc.Spec.AutoscalerOptions = &rayv1.AutoscalerOptions{
		Version: ptr.To(rayv1.AutoscalerVersionV2),
		// On a busy machine, the first worker could otherwise be removed as idle before the last one has started.
		IdleTimeoutSeconds: ptr.To(int32(timeout.Seconds())),
	}
	e.checkPlacementGroup(t, rc, func() {})
}

// TestPlacementGroupWithoutAutoscaler has a user raise replicas for a placement group.
func TestPlacementGroupWithoutAutoscaler(t *testing.T) {
	e := newEnv(t)
	rc := newRayCluster(t)
	e.checkPlacementGroup(t, rc, func() {
		patch := []byte(`[{"op":"replace","path":"/spec/workerGroupSpecs/0/replicas","value":4}]`)
		must(t, e.Client.Patch(t.Context(), rc, client.RawPatch(types.JSONPatchType, patch)))
	})
}

// checkPlacementGroup runs placementGroupProgram in a new RayCluster, and calls addWorkers when the program waits for
// its GPUs. The placement group must start after one boot time. That is checked by the order of events, because
// durations depend on the load of the machine.
func (e *env) checkPlacementGroup(t *testing.T, rc *rayv1.RayCluster, addWorkers func()) {
	t.Helper()
	growth, err := e.RecordGrowth(t.Context(), client.ObjectKeyFromObject(rc))
	must(t, err)
	program := e.startProgram(t, e.startRayCluster(t, rc), placementGroupProgram)
	requested := e.awaitLine(t, program, "requested")
	addWorkers()
	ready := e.awaitLine(t, program, "ready")
	e.awaitLine(t, program, "ran on 4 nodes")

	instances, err := e.AWS.Instances(t.Context())
	must(t, err)
	since := func(at time.Time) time.Duration { return at.Sub(requested).Round(time.Second) }
	for _, i := range instances {
		if i.ReadyAt == nil || i.GPUAt == nil {
			t.Errorf("instance %s was launched after %s and has not finished booting", i.ID, since(i.Launched))
			continue
		}
		t.Logf("instance %s was launched after %s, joined after %s, and had its GPU after %s",
			i.ID, since(i.Launched), since(*i.ReadyAt), since(*i.GPUAt))
		late := func(other fakeaws.Instance) bool { return other.Launched.After(*i.ReadyAt) }
		if slices.ContainsFunc(instances, late) {
			t.Errorf("another instance was launched only after %s had joined", i.ID)
		}
	}
	t.Logf("the placement group was ready %s after it was requested", since(ready))
	if len(instances) != 4 {
		t.Errorf("%d instances were launched, want 4", len(instances))
	}
	if err := growth.CheckOnePurchase(t.Context(), 4); err != nil {
		t.Error(err)
	}
}
