package gcs

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/workload/ray/demand"
	"github.com/capmgr/capmgr/pkg/workload/ray/gcs/autoscalerpb"
	"github.com/capmgr/capmgr/test/fakes/fakegcs"
)

func TestMinimum(t *testing.T) {
	twoGPUs := []demand.Request{{Shape: demand.Shape{Resources: snapshot.Resources{MilliGPU: 1000}}, Count: 2}}
	gpu := &autoscalerpb.ResourceRequest{ResourcesBundle: map[string]float64{"GPU": 1}}
	constraints := []*autoscalerpb.ClusterResourceConstraint{
		{ResourceRequests: []*autoscalerpb.ResourceRequestByCount{{Request: gpu, Count: 2}}}}
	for name, tt := range map[string]struct {
		constraints []*autoscalerpb.ClusterResourceConstraint
		stored      string
		want        []demand.Request
		err         error
	}{
		"none":         {},
		"in the state": {constraints: constraints, want: twoGPUs},
		"in the store": {stored: `[{"GPU": 1}, {}, {"GPU": 1.0}]`, want: twoGPUs},
		"as Ray 2.52 stores it": {
			stored: `[{"resources": {"GPU": 1}, "label_selector": {}}, {"resources": {"GPU": 1}, "label_selector": null}]`, want: twoGPUs,
		},
		"with a label selector": {
			stored: `[{"resources": {"GPU": 1}, "label_selector": {"zone": "in(b, a)", "market": "!spot"}}]`,
			want: []demand.Request{{Count: 1, Shape: demand.Shape{Resources: twoGPUs[0].Shape.Resources, Selector: []demand.Selector{
				{Key: "market", Not: true, Values: []string{"spot"}}, {Key: "zone", Values: []string{"a", "b"}},
			}}}},
		},
		"a custom resource named resources": {
			stored: `[{"resources": 1}]`,
			want:   []demand.Request{{Count: 1, Shape: demand.Shape{Custom: []demand.Custom{{Name: "resources", Milli: 1000}}}}},
		},
		"withdrawn":        {stored: `[]`},
		"not a list":       {stored: `{"GPU": 1}`},
		"not only bundles": {stored: `[{"GPU": 1}, {"GPU": "x"}, 3, {"GPU": 1}]`, want: twoGPUs},
		"too large":        {stored: "[" + strings.Repeat(" ", maxMinimumSize) + "]", err: ErrAnswerTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			head := fakegcs.Start()
			defer head.Stop()
			head.Answer(&autoscalerpb.ClusterResourceState{ClusterResourceConstraints: tt.constraints})
			head.Store("autoscaler_resource_request", tt.stored)
			client, err := NewClient(Target{Address: "head"}, head.Dial, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			state, err := client.Status(t.Context())
			if diff := cmp.Diff(tt.want, state.Minimum); diff != "" || !errors.Is(err, tt.err) {
				t.Errorf("error %v, want %v; -want +got:\n%s", err, tt.err, diff)
			}
		})
	}
}
