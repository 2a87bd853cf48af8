package demand

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestMinimum(t *testing.T) {
	gpus := func(n int64) []Request { return []Request{{shape(1, 0), n}} }
	nodes := []Node{
		{Pod: "a", Group: "w", Status: Idle, Total: shape(1, 4), Free: shape(1, 4)},
		{Pod: "b", Group: "w", Status: Running, Total: shape(1, 4)},
		{Pod: "head", Group: "headgroup", Status: Idle, Total: shape(0, 2), Free: shape(0, 2)},
	}
	both := []string{"a", "b"}
	for name, tt := range map[string]struct {
		minimum, pending []Request
		want             GroupSize
	}{
		"none":                         {nil, nil, GroupSize{Replicas: 2}},
		"on the head":                  {[]Request{{shape(0, 1), 2}}, nil, GroupSize{Replicas: 2}},
		"on the busy worker":           {gpus(1), nil, GroupSize{Replicas: 2, Requested: []string{"b"}}},
		"on all workers":               {gpus(2), nil, GroupSize{Replicas: 2, Requested: both}},
		"more than there is":           {gpus(4), nil, GroupSize{Replicas: 4, Requested: both}},
		"not added to pending tasks":   {gpus(4), gpus(3), GroupSize{Replicas: 4, Requested: both}},
		"less than pending tasks need": {gpus(3), gpus(4), GroupSize{Replicas: 5, Requested: both}},
		"more than maxReplicas":        {gpus(1 << 60), nil, GroupSize{Replicas: 6, Requested: both}},
		"larger than a node":           {[]Request{{shape(2, 0), 1}}, nil, GroupSize{Replicas: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			state := State{Nodes: nodes, Minimum: tt.minimum, Requests: tt.pending}
			got, _ := DesiredReplicas(&state, []Group{{Name: "w", Host: shape(1, 4), Replicas: 2, Max: 6}})
			if diff := cmp.Diff(tt.want, got["w"]); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}
