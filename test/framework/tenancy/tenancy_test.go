package tenancy

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

func TestCheckFindsNamesInPlainStrings(t *testing.T) {
	own := snapshot.ObjectRef{Kind: "Job", Namespace: "ml", Name: "own"}
	other := snapshot.ObjectRef{Kind: "H2OCluster", Namespace: "ml", Name: "other"}
	spare := &snapshot.Gang{Kind: "CapacityBuffer", Namespace: "ml", Name: "spare", Queue: "a"}
	spare.ID = spare.Ref().GangID()
	s := &snapshot.Snapshot{
		Gangs: []*snapshot.Gang{
			{ID: other.GangID(), Kind: other.Kind, Namespace: "ml", Name: "other"},
			{ID: own.GangID(), Kind: own.Kind, Namespace: "ml", Name: "own", Queue: "a"},
		},
		Buffers: []snapshot.Buffer{{Gang: spare}},
		CapacityRequests: []*snapshot.CapacityRequest{
			{Gang: own.GangID(), Namespace: "ml", Request: "own-1"},
			{Gang: spare.ID, Namespace: "ml", Request: "spare-1"},
		},
		Queues: []*snapshot.Queue{{Name: "a"}, {Name: "b"}},
		Nodes:  []*snapshot.Node{{Name: "gpu-1"}},
	}
	for _, c := range []struct {
		text message.Text
		ok   bool
	}{
		{message.Format("%s of %s waits for %s", own.Mention(), message.Queue("a"), other.Mention()), true},
		{message.Format("%s has %s", message.Queue("b"), message.Node("gpu-1")), true},
		{message.Format("waits for %s", other), false},
		{message.Plain("queue b is full"), false},
		{message.Plain("the best, gpu-1, is full"), false},
		{message.Format("node %s is full", message.NodeName("gpu-1")), false},
	} {
		details := &plan.Details{Nodes: []plan.NodeLine{{Obstacle: c.text}}}
		for _, p := range []*plan.Plan{
			{Statuses: []*plan.Status{{Gang: own, Details: details}}},
			{Steps: []plan.Step{plan.Evict{Gang: own, Reason: c.text}}},
			{Steps: []plan.Step{plan.UpdateCapacityRequest{Namespace: "ml", Request: "own-1", Message: c.text}}},
			{Steps: []plan.Step{plan.UpdateCapacityRequest{Namespace: "ml", Request: "spare-1", Message: c.text}}},
			{Buffers: []plan.BufferStatus{{Buffer: spare.Ref(), Message: c.text}}},
		} {
			if err := Check(s, p); (err == nil) != c.ok {
				t.Errorf("%s: got %v", c.text, err)
			}
		}
	}
}
