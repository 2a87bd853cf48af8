package gcs

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
)

var update = flag.Bool("update", false, "update the golden files in testdata")

// TestVectors reads responses of real Ray heads, which make test-ray records.
func TestVectors(t *testing.T) {
	files, err := filepath.Glob("testdata/*/*.binpb")
	if err != nil || len(files) == 0 {
		t.Fatalf("no vectors: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimPrefix(file, "testdata/"), func(t *testing.T) {
			wire, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var reply autoscalerpb.GetClusterStatusReply
			if err := proto.Unmarshal(wire, &reply); err != nil {
				t.Fatal(err)
			}
			got, err := json.MarshalIndent(Read(&reply), "", "  ")
			if err != nil {
				t.Fatal(err)
			}
			golden := strings.TrimSuffix(file, "binpb") + "json"
			if *update {
				if err := os.WriteFile(golden, append(got, '\n'), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(golden)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), string(got)+"\n"); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func bundle(
	resources map[string]float64, constraints ...*autoscalerpb.PlacementConstraint,
) *autoscalerpb.ResourceRequest {
	return &autoscalerpb.ResourceRequest{ResourcesBundle: resources, PlacementConstraints: constraints}
}

func gpu(n int64) demand.Shape {
	return demand.Shape{Resources: snapshot.Resources{MilliGPU: 1000 * n}}
}

func TestGangs(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef0123"
	antiAffinity := &autoscalerpb.PlacementConstraint{
		AntiAffinity: &autoscalerpb.AntiAffinityConstraint{LabelName: "_PG_" + id},
	}
	affinity := &autoscalerpb.PlacementConstraint{Affinity: &autoscalerpb.AffinityConstraint{LabelName: "_PG_" + id}}
	one := func(c ...*autoscalerpb.PlacementConstraint) []*autoscalerpb.ResourceRequest {
		return []*autoscalerpb.ResourceRequest{
			bundle(map[string]float64{"GPU": 1}, c...), bundle(map[string]float64{"GPU": 1}, c...),
		}
	}
	selector := func(r ...*autoscalerpb.ResourceRequest) *autoscalerpb.BundleSelector {
		return &autoscalerpb.BundleSelector{ResourceRequests: r}
	}
	pair := []demand.Shape{gpu(1), gpu(1)}
	cases := map[string]struct {
		in   *autoscalerpb.GangResourceRequest
		want []demand.Gang
	}{
		"requests": {&autoscalerpb.GangResourceRequest{Requests: one()},
			[]demand.Gang{{Bundles: pair}}},
		"bundle selector": {
			&autoscalerpb.GangResourceRequest{BundleSelectors: []*autoscalerpb.BundleSelector{selector(one()...)}},
			[]demand.Gang{{Bundles: pair}},
		},
		"requests and bundle selector": {
			&autoscalerpb.GangResourceRequest{
				Requests: one(), BundleSelectors: []*autoscalerpb.BundleSelector{selector(one()...)},
			}, []demand.Gang{{Bundles: pair}},
		},
		"fallback selectors": {
			&autoscalerpb.GangResourceRequest{
				BundleSelectors: []*autoscalerpb.BundleSelector{
					selector(one()...), selector(bundle(map[string]float64{"CPU": 9})),
				},
			},
			[]demand.Gang{{Bundles: pair}},
		},
		"empty selector": {
			&autoscalerpb.GangResourceRequest{
				Requests: one(), BundleSelectors: []*autoscalerpb.BundleSelector{selector()},
			}, []demand.Gang{{Bundles: pair}},
		},
		"no bundles": {&autoscalerpb.GangResourceRequest{Details: "placed already"}, nil},
		"STRICT_SPREAD": {&autoscalerpb.GangResourceRequest{Requests: one(antiAffinity)},
			[]demand.Gang{{ID: id, Bundles: pair, SeparateNodes: true}}},
		"STRICT_PACK": {&autoscalerpb.GangResourceRequest{Requests: one(affinity)},
			[]demand.Gang{{ID: id, Bundles: pair, SameNode: true}}},
		"ID in the details": {&autoscalerpb.GangResourceRequest{Requests: one(), Details: id + ":PACK|PENDING"},
			[]demand.Gang{{ID: id, Bundles: pair}}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			got := Read(&autoscalerpb.GetClusterStatusReply{ClusterResourceState: &autoscalerpb.ClusterResourceState{
				PendingGangResourceRequests: []*autoscalerpb.GangResourceRequest{c.in},
			}})
			if diff := cmp.Diff(c.want, got.Gangs); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestShapes(t *testing.T) {
	const hex = "0123456789abcdef0123456789abcdef0123"
	cases := map[string]struct {
		in   map[string]float64
		want []demand.Request
	}{
		"a third": {map[string]float64{"GPU": 1.0 / 3}, []demand.Request{
			{Shape: demand.Shape{Resources: snapshot.Resources{MilliGPU: 333}}, Count: 2},
		}},
		"fractions": {map[string]float64{"GPU": 0.3, "CPU": 0.0001}, []demand.Request{
			{Shape: demand.Shape{Resources: snapshot.Resources{MilliGPU: 300, MilliCPU: 1}}, Count: 2},
		}},
		"memory": {map[string]float64{"memory": 4096, "object_store_memory": 1e9},
			[]demand.Request{{Shape: demand.Shape{Resources: snapshot.Resources{Memory: 4096}}, Count: 2}}},
		"accelerator type": {map[string]float64{"GPU": 1, "accelerator_type:A10G": 0.001},
			[]demand.Request{{Shape: demand.Shape{Resources: gpu(1).Resources, Accelerator: "A10G"}, Count: 2}}},
		"node resource": {map[string]float64{"GPU": 1, "node:10.0.0.7": 0.001}, []demand.Request{
			{Shape: demand.Shape{Resources: gpu(1).Resources, Custom: []demand.Custom{{Name: "node:10.0.0.7", Milli: 1}}}, Count: 2},
		}},
		"resources of a placement group": {map[string]float64{"GPU": 1, "GPU_group_0_" + hex: 1}, nil},
		"wildcard resources of a placement group": {
			map[string]float64{"CPU_group_" + hex: 1, "bundle_group_" + hex: 0.001}, nil,
		},
		"custom resource": {map[string]float64{"my_group_of_five": 1}, []demand.Request{
			{Shape: demand.Shape{Custom: []demand.Custom{{Name: "my_group_of_five", Milli: 1000}}}, Count: 2},
		}},
		"invalid values": {map[string]float64{"GPU": 1, "a": math.NaN(), "b": -1},
			[]demand.Request{{Shape: gpu(1), Count: 2}}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			// Requests with the same shape are added up.
			row := &autoscalerpb.ResourceRequestByCount{Request: bundle(c.in), Count: 1}
			got := Read(&autoscalerpb.GetClusterStatusReply{ClusterResourceState: &autoscalerpb.ClusterResourceState{
				PendingResourceRequests: []*autoscalerpb.ResourceRequestByCount{
					row, row, {Request: bundle(c.in), Count: -1},
				},
			}})
			if diff := cmp.Diff(c.want, got.Requests); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// Ray lists the values of a selector in any order.
func TestEqualSelectors(t *testing.T) {
	row := func(values ...string) *autoscalerpb.ResourceRequestByCount {
		r := bundle(map[string]float64{"CPU": 1})
		r.LabelSelectors = []*autoscalerpb.LabelSelector{{LabelConstraints: []*autoscalerpb.LabelSelectorConstraint{{
			LabelKey: "zone", Operator: autoscalerpb.LabelSelectorOperator_LABEL_OPERATOR_IN, LabelValues: values}}}}
		return &autoscalerpb.ResourceRequestByCount{Request: r, Count: 1}
	}
	got := Read(&autoscalerpb.GetClusterStatusReply{ClusterResourceState: &autoscalerpb.ClusterResourceState{
		PendingResourceRequests: []*autoscalerpb.ResourceRequestByCount{row("a", "b"), row("b", "a")},
	}})
	want := []demand.Request{{Count: 2, Shape: demand.Shape{
		Resources: snapshot.Resources{MilliCPU: 1000},
		Selector:  []demand.Selector{{Key: "zone", Values: []string{"a", "b"}}}}}}
	if diff := cmp.Diff(want, got.Requests); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestNodeStatus(t *testing.T) {
	node := func(pod string, s autoscalerpb.NodeStatus) *autoscalerpb.NodeState {
		return &autoscalerpb.NodeState{NodeId: bytes.Repeat([]byte{1}, nodeIDLength), InstanceId: pod, Status: s}
	}
	got := Read(&autoscalerpb.GetClusterStatusReply{
		ClusterResourceState: &autoscalerpb.ClusterResourceState{NodeStates: []*autoscalerpb.NodeState{
			node("d", autoscalerpb.NodeStatus_DEAD), node("c", 99),
			node("b", autoscalerpb.NodeStatus_DRAINING), node("a", autoscalerpb.NodeStatus_IDLE),
		}},
	})
	var seen []string
	for _, n := range got.Nodes {
		seen = append(seen, n.Pod+" "+string(n.Status))
	}
	if diff := cmp.Diff([]string{"a Idle", "b Draining", "c Unknown"}, seen); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// FuzzRead checks that every response is either refused or readable.
func FuzzRead(f *testing.F) {
	files, err := filepath.Glob("testdata/*/*.binpb")
	if err != nil || len(files) == 0 {
		f.Fatalf("found %d recorded responses: %v", len(files), err)
	}
	for _, file := range files {
		wire, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(wire)
	}
	codec := newLimitedCodec()
	f.Fuzz(func(t *testing.T, wire []byte) {
		reply := &autoscalerpb.GetClusterStatusReply{}
		if codec.Unmarshal(mem.BufferSlice{mem.SliceBuffer(wire)}, reply) != nil {
			return
		}
		for _, l := range Read(reply).Requests {
			if l.Count <= 0 || l.Shape.IsNegative() {
				t.Errorf("got request %+v", l)
			}
		}
	})
}

// TestResponseSize checks that the memory for a response is limited before it is decoded.
func TestResponseSize(t *testing.T) {
	large := &autoscalerpb.ClusterResourceState{}
	for k := range 1000 {
		resources := map[string]float64{
			"CPU": 8, "memory": 1 << 35, "object_store_memory": 1 << 33, "GPU": 1,
			"accelerator_type:A10G": 1, fmt.Sprint("node:10.0.0.", k): 1,
		}
		large.NodeStates = append(large.NodeStates, &autoscalerpb.NodeState{
			InstanceId: fmt.Sprint("worker-", k), TotalResources: resources, AvailableResources: resources,
		})
	}
	many := &autoscalerpb.ClusterResourceState{}
	for range maxMessages {
		many.PendingResourceRequests = append(many.PendingResourceRequests, &autoscalerpb.ResourceRequestByCount{})
	}
	for name, test := range map[string]struct {
		state *autoscalerpb.ClusterResourceState
		want  error
	}{
		"1000 nodes":        {large, nil},
		"too many messages": {many, ErrAnswerTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			wire, err := proto.Marshal(&autoscalerpb.GetClusterStatusReply{ClusterResourceState: test.state})
			if err != nil {
				t.Fatal(err)
			}
			reply := &autoscalerpb.GetClusterStatusReply{}
			err = newLimitedCodec().Unmarshal(mem.BufferSlice{mem.SliceBuffer(wire)}, reply)
			if !errors.Is(err, test.want) {
				t.Fatalf("got error %v, want %v", err, test.want)
			}
			if read := Read(reply); err == nil && (len(read.Nodes) != 1000 || read.Size() > maxStateSize/4) {
				t.Errorf("got %d nodes with size %d", len(read.Nodes), read.Size())
			}
		})
	}
}
