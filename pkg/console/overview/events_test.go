package overview_test

import (
	"testing"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/test/framework/incidents"
)

// record adds a cycle with the given steps to the history, and returns the newest entry that a viewer sees.
func record(in overview.Input, viewer overview.Viewer, steps ...plan.Step) string {
	in.Plan = &plan.Plan{Statuses: in.Plan.Statuses, Queues: in.Plan.Queues, Steps: steps}
	in.History.Add(in)
	if events := overview.Activity(in, viewer); len(events) > 0 {
		return events[0].Text.String()
	}
	return ""
}

func TestPurchasesNameTheirCause(t *testing.T) {
	const system = "capmgr-system"
	in := incidents.Healthy()
	spare := &snapshot.Gang{Kind: v1alpha1.BufferKind, Namespace: "vision", Name: "spare-gpus", UID: "spare-gpus"}
	spare.ID, in.Snapshot.SystemNamespace = spare.Ref().GangID(), system
	in.Snapshot.Buffers = []snapshot.Buffer{{Gang: spare, MaxPercent: 10}}
	buffer := snapshot.ObjectRef{Kind: v1alpha1.BufferKind, Namespace: "vision", Name: "notebooks", UID: "1"}
	operator := overview.Viewer{Namespaces: func(string) bool { return false }, Nodes: true}
	for _, test := range []struct {
		buyer  snapshot.ObjectRef
		viewer overview.Viewer
		want   string
	}{
		{snapshot.ObjectRef{Kind: "Job", Namespace: "vision", Name: "train"}, everything(), "for train"},
		{snapshot.ObjectRef{Kind: "Queue", Namespace: system, Name: "vision"}, everything(), "to maintain the minGPUs of queue vision"},
		{snapshot.ObjectRef{Kind: "NodeGroup", Namespace: system, Name: "g5"}, everything(), "to maintain the minNodes of node group g5"},
		{spare.Ref(), everything(), "as spare GPUs for queue vision, because workloads keep arriving"},
		{buffer, everything(), "as spare capacity for CapacityBuffer vision/notebooks"},
		{buffer, operator, "as spare capacity for a CapacityBuffer of another namespace"},
	} {
		step := plan.CreateCapacityRequest{
			Gang: test.buyer, Queue: "vision", Request: test.want, Purchases: []plan.RequestedNodes{{Group: "g5", Count: 2}},
		}
		if got, want := record(in, test.viewer, step), "Requested 2 x g5 "+test.want; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
