package gcs

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/workload/ray"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
)

type actor = autoscalerpb.ActorTableData

// on puts an actor on the node of a pod. The actor is alive and has a GPU, unless it has another state or other resources.
func on(pod string, a *actor) *actor {
	a.Address = &autoscalerpb.Address{NodeId: bytes.Repeat([]byte(pod), nodeIDLength), WorkerId: []byte(a.GetName())}
	if a.RequiredResources == nil {
		a.RequiredResources = map[string]float64{"GPU": 1}
	}
	if a.GetState() == 0 {
		a.State = autoscalerpb.ActorTableData_ALIVE
	}
	return a
}

// startBusyCluster starts a head h with the busy workers a, b and c, and returns a function that polls it. Each placement group is named
// after the pods that have its bundles.
func startBusyCluster(t *testing.T, groups ...string) (*fakegcs.Server, func() demand.State) {
	head := fakegcs.Start()
	t.Cleanup(head.Stop)
	var nodes []*autoscalerpb.NodeState
	for _, pod := range []string{"h", "c", "b", "a"} {
		n := &autoscalerpb.NodeState{NodeId: bytes.Repeat([]byte(pod), nodeIDLength), InstanceId: pod, Status: autoscalerpb.NodeStatus_RUNNING}
		for _, group := range groups {
			if k := strings.Index(group, pod); k >= 0 {
				fakegcs.PlaceBundle(n, []byte(group), k)
			}
		}
		nodes = append(nodes, n)
	}
	nodes[0].RayNodeTypeName = ray.HeadGroup
	head.Answer(&autoscalerpb.ClusterResourceState{NodeStates: nodes})
	client, err := NewClient(Target{Address: "head"}, head.Dial, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return head, func() demand.State {
		state, err := client.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return state
	}
}

func TestWork(t *testing.T) {
	type work = [3]demand.Work
	engine, cpu := &autoscalerpb.Address{WorkerId: []byte("engine")}, map[string]float64{"CPU": 1}
	for name, tt := range map[string]struct {
		groups []string
		actors []*actor
		want   work
	}{
		"tasks": {},
		"plain actors of two jobs": {
			actors: []*actor{on("a", &actor{JobId: []byte{1}}), on("b", &actor{JobId: []byte{2}}), on("c", &actor{JobId: []byte{2}})},
			want:   work{{Fragile: true}, {Fragile: true, Unit: "b"}, {Fragile: true, Unit: "b"}},
		},
		"restarts": {
			actors: []*actor{
				on("a", &actor{MaxRestarts: -1}), on("b", &actor{MaxRestarts: 2, NumRestarts: 2}),
				on("c", &actor{MaxRestarts: 2, NumRestarts: 2, NumRestartsDueToNodePreemption: 1}),
			},
			want: work{1: {Fragile: true}},
		},
		"starting and dead": {
			actors: []*actor{
				on("a", &actor{State: autoscalerpb.ActorTableData_PENDING_CREATION}), on("b", &actor{State: autoscalerpb.ActorTableData_DEAD}),
			},
			want: work{{Fragile: true}},
		},
		"libraries": {actors: []*actor{
			on("a", &actor{ClassName: "wrap_function.<locals>.ImplicitFunc"}), on("b", &actor{ClassName: "_StatsActor"}),
			on("c", &actor{ClassName: "ProxyActor", Name: "SERVE_PROXY_ACTOR-63"}),
		}},
		"a replica with a shard": {
			groups: []string{"ab"},
			actors: []*actor{
				on("a", &actor{ClassName: "ServeReplica:app:Model", PlacementGroupId: []byte("ab")}),
				on("b", &actor{PlacementGroupId: []byte("ab")}), on("c", &actor{}),
			},
			want: work{{Serves: true, Unit: "a"}, {Serves: true, Unit: "a"}, {Fragile: true}},
		},
		"an engine with shards on its worker, in its group and elsewhere": {
			groups: []string{"ab"},
			actors: []*actor{
				on("a", &actor{Name: "engine", MaxRestarts: -1, PlacementGroupId: []byte("ab")}), on("a", &actor{OwnerAddress: engine}),
				on("b", &actor{Name: "shard", OwnerAddress: engine, PlacementGroupId: []byte("ab")}),
				on("b", &actor{OwnerAddress: &autoscalerpb.Address{WorkerId: []byte("shard")}}), on("c", &actor{OwnerAddress: engine}),
			},
			want: work{{Unit: "a"}, {Unit: "a"}, {Fragile: true}},
		},
		"a detached actor": {
			actors: []*actor{on("a", &actor{Name: "engine", MaxRestarts: -1}), on("a", &actor{OwnerAddress: engine, IsDetached: true})},
			want:   work{{Fragile: true}},
		},
		"an actor that owns itself": {
			actors: []*actor{on("a", &actor{Name: "engine", MaxRestarts: -1}), on("a", &actor{Name: "engine", OwnerAddress: engine})},
		},
		"helpers": {
			actors: []*actor{on("a", &actor{RequiredResources: cpu}), on("b", &actor{RequiredResources: cpu}), on("b", &actor{})},
			want:   work{{Fragile: true, OnlyHelpers: true, Unit: "a"}, {Fragile: true, Unit: "a"}},
		},
		"groups that overlap":          {groups: []string{"ac", "bc"}, want: work{{Unit: "a"}, {Unit: "a"}, {Unit: "a"}}},
		"groups that meet on the head": {groups: []string{"ha", "hb"}},
	} {
		t.Run(name, func(t *testing.T) {
			head, poll := startBusyCluster(t, tt.groups...)
			head.SetActors(tt.actors...)
			n := poll().Nodes
			if diff := cmp.Diff(tt.want, work{n[0].Work, n[1].Work, n[2].Work}); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// The cache starts a cycle whenever the state differs, and a cycle sees nothing but the state.
func TestStateDoesNotDependOnTheNumberOfActors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		head, poll := startBusyCluster(t)
		head.SetActors(on("a", &actor{}))
		want := poll()
		time.Sleep(time.Second)
		head.SetActors(slices.Repeat([]*actor{on("a", &actor{})}, 10_000)...)
		if diff := cmp.Diff(want, poll()); diff != "" {
			t.Errorf("-one actor +many actors:\n%s", diff)
		}
		head.SetActors()
		for _, reused := range []bool{true, false} {
			time.Sleep(6 * time.Second)
			if poll().Nodes[0].Work.Fragile != reused {
				t.Errorf("the long list was reused: got %t, want %t", !reused, reused)
			}
		}
	})
}

func TestUnusableListOfActors(t *testing.T) {
	for name, actors := range map[string][]*actor{
		"too many actors": slices.Repeat([]*actor{on("b", &actor{})}, maxActors+5),
		"too many bytes":  {on("b", &actor{Name: strings.Repeat("x", maxMessageSize)})},
		"no node":         {on("", &actor{})},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				head, poll := startBusyCluster(t)
				head.SetActors(on("a", &actor{}))
				want := poll()
				want.ActorsUnknown = true
				time.Sleep(time.Second)
				head.SetActors(actors...)
				if diff := cmp.Diff(want, poll()); diff != "" {
					t.Errorf("-want +got:\n%s", diff)
				}
			})
		})
	}
}

func TestVersion(t *testing.T) {
	head, poll := startBusyCluster(t)
	for _, version := range []string{"2.52.0", "2.60.0"} {
		head.SetVersion(version)
		head.Answer(&autoscalerpb.ClusterResourceState{ClusterSessionName: "with " + version})
		if got := poll().Version; got != version {
			t.Errorf("got %q, want %q", got, version)
		}
	}
}
