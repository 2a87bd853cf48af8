package realray

import (
	"slices"
	"testing"
	"time"

	rayv1 "github.com/ray-project/kuberay/ray-operator/apis/ray/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/test/fakes/fakeaws"
)

// TestPlacementGroup runs a program that waits for a placement group of four GPUs. Either Ray's autoscaler or the user
// asks for the workers. The group must start after one boot time. That is checked by the order of events, because
// durations depend on the load of the machine.
func TestPlacementGroup(t *testing.T) { withAndWithoutAutoscaler(t, testPlacementGroup) }

func testPlacementGroup(t *testing.T, e *env, autoscaler bool) {
	rc := &rayv1.RayCluster{ObjectMeta: inTeamA("group"), Spec: clusterSpec(t, autoscaler, 0, 4)}
	growth, err := e.RecordGrowth(t.Context(), client.ObjectKeyFromObject(rc))
	must(t, err)
	program := e.startProgram(t, e.startRayCluster(t, rc), "placement_group")
	requested := e.awaitLine(t, program, "requested")
	if !autoscaler {
		e.setReplicas(t, rc, 4)
	}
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
