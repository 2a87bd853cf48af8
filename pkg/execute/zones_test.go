package execute_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/cloud"
	"github.com/capmgr/capmgr/pkg/execute"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
)

// zonalCloud launches in each zone as many instances as the zone has. Their IDs follow from the client token.
type zonalCloud struct {
	fakeCloud
	capacity map[string]int

	mu       sync.Mutex
	launched []cloud.Instance
}

func (c *zonalCloud) Launch(_ context.Context, r cloud.LaunchRequest) (ids []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for k := range min(r.Count, c.capacity[r.Zone]) {
		ids = append(ids, fmt.Sprintf("i-%s-%d", r.Token, k))
		c.launched = append(c.launched, cloud.Instance{ID: ids[k], Zone: r.Zone, Launched: noon})
	}
	if len(ids) < r.Count {
		err = &cloud.PartialLaunchError{Asked: r.Count, Got: len(ids), Err: cloud.ErrInsufficientCapacity}
	}
	return ids, err
}

// inTwoZones buys one node in zone a and two in zone b. The IDs of the instances sort in the other order.
var inTwoZones = plan.CreateCapacityRequest{
	Gang: train, Queue: "team-a", Request: "x", Attempt: 1, PodSetHash: "s",
	Purchases: []plan.RequestedNodes{
		{Group: "g5-a", Count: 1, Zone: "a", Token: "z"},
		{Group: "g5-a", Count: 2, Zone: "b", Token: "y"},
	},
}

// snapshotWith returns a snapshot in which the cloud lists these instances of a node group with three zones.
func snapshotWith(e *testExecutor, instances ...cloud.Instance) *snapshot.Snapshot {
	e.Cache.SetGroups([]cloud.NodeGroup{{
		Name: "g5-a", InstanceType: "g5.xlarge", Zones: []string{"a", "b", "c"}, CapacityType: "on-demand", Max: 16,
		Instances: instances,
	}})
	e.Cache.Advance(noon.Add(time.Second))
	return e.Cache.Snapshot()
}

// A new leader finds a request for two zones and launches each part with its own token. The parts keep their zones,
// however many of the instances the cloud lists.
func TestLaunchInTwoZones(t *testing.T) {
	r := execute.NewCapacityRequest(inTwoZones)
	r.CreationTimestamp = metav1.NewTime(noon)
	provider := &zonalCloud{capacity: map[string]int{"a": 8, "b": 8}}
	e, _ := newExecutor(t, provider, r)
	e.Cache.AssumeRequest(r)
	e.Reconcile(t.Context())
	e.Wait()

	slices.SortFunc(provider.launched, func(x, y cloud.Instance) int { return strings.Compare(x.ID, y.ID) })
	for listed := range len(provider.launched) + 1 {
		names, zones := map[string]bool{}, map[string]int{}
		for _, u := range scaling.Upcoming(snapshotWith(e, provider.launched[:listed]...)) {
			names[u.Node.Name] = true
			zones[u.Node.Zone]++
		}
		if diff := cmp.Diff(map[string]int{"a": 1, "b": 2}, zones); diff != "" || len(names) != 3 {
			t.Errorf("with %d instances listed, the upcoming nodes are %v (-want +got):\n%s", listed, names, diff)
		}
	}
	want := []snapshot.RequestedNodes{
		{Group: "g5-a", Zone: "a", Count: 1, Instances: []string{"i-z-0"}},
		{Group: "g5-a", Zone: "b", Count: 2, Instances: []string{"i-y-0", "i-y-1"}},
	}
	if diff := cmp.Diff(want, e.Cache.Snapshot().CapacityRequests[0].Nodes); diff != "" {
		t.Errorf("parts (-want +got):\n%s", diff)
	}
}

// If one zone refuses, the instances of all zones are terminated, and only the zones that refused back off.
func TestRefusalInOneOfTwoZones(t *testing.T) {
	cases := map[string]struct {
		capacity   map[string]int
		terminated []string
		refused    map[string]string
	}{
		"first zone":  {map[string]int{"b": 8}, []string{"i-y-0", "i-y-1"}, map[string]string{"a": "0 of 1"}},
		"second zone": {map[string]int{"a": 8, "b": 1}, []string{"i-y-0", "i-z-0"}, map[string]string{"b": "1 of 2"}},
		"both zones":  {nil, nil, map[string]string{"a": "0 of 1", "b": "0 of 2"}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			provider := &zonalCloud{capacity: tc.capacity}
			e, c := newExecutor(t, provider)
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{inTwoZones}}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			r := &v1alpha1.CapacityRequest{}
			if err := c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "x"}, r); err != nil {
				t.Fatal(err)
			}
			if !meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionFailed) ||
				len(r.Status.Nodes) != 1 || r.Status.Nodes[0].LaunchFailure == nil {
				t.Errorf("got status %+v, want one node group that has failed", r.Status)
			}
			if diff := cmp.Diff(tc.terminated, provider.terminated); diff != "" {
				t.Errorf("terminated (-want +got):\n%s", diff)
			}
			refused := map[string]string{}
			for _, zone := range snapshotWith(e).NodeGroup("g5-a").Zones {
				for _, f := range zone.LaunchFailures {
					refused[zone.Name] = fmt.Sprintf("%d of %d", f.Launched, f.Requested)
				}
			}
			if diff := cmp.Diff(tc.refused, refused); diff != "" {
				t.Errorf("launch failures by zone (-want +got):\n%s", diff)
			}
		})
	}
}

// A version that ignores zones must count all nodes, and must be unable to launch any with a new token or in a zone.
func TestRequestForTwoZonesAfterRollback(t *testing.T) {
	nodes := execute.NewCapacityRequest(inTwoZones).Spec.Nodes
	nodes[0].Zones = nil
	if diff := cmp.Diff([]v1alpha1.NodeRequest{{NodeGroup: "g5-a", Count: 3, ClientToken: "z"}}, nodes); diff != "" {
		t.Errorf("nodes (-want +got):\n%s", diff)
	}
}

func TestProbeIsLaunchedFirst(t *testing.T) {
	for capacity, want := range map[int][]string{0: nil, 2: {"b", "b", "a"}} {
		t.Run(fmt.Sprintf("%d instances in the zone of the probe", capacity), func(t *testing.T) {
			provider := &zonalCloud{capacity: map[string]int{"a": 8, "b": capacity}}
			e, _ := newExecutor(t, provider)
			step := inTwoZones
			step.Purchases = slices.Clone(step.Purchases)
			step.Purchases[1].IsProbe = true
			if err := e.Execute(t.Context(), &plan.Plan{Steps: []plan.Step{step}}); err != nil {
				t.Fatal(err)
			}
			e.Wait()
			var got []string
			for _, i := range provider.launched {
				got = append(got, i.Zone)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("zones of the launched instances (-want +got):\n%s", diff)
			}
		})
	}
}
