package plan_test

import (
	"testing"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// twoTeams has a workload of the namespace blue, which runs on gpu-1 and for which gpu-3 was bought.
func twoTeams() *snapshot.Snapshot {
	return &snapshot.Snapshot{
		Queues: []*snapshot.Queue{{Name: "blue", Parent: "fleet"}, {Name: "fleet"}, {Name: "merger", Parent: "fleet"}},
		Gangs:  []*snapshot.Gang{{Namespace: "blue", Queue: "blue"}, {Namespace: "red", Queue: "merger"}},
		Nodes: []*snapshot.Node{{Name: "gpu-1", Pods: []*snapshot.Pod{{Namespace: "blue"}}}, {Name: "gpu-2"},
			{Name: "gpu-3", InstanceID: "i-3"}, {Name: "worker"}},
		CapacityRequests: []*snapshot.CapacityRequest{
			{Namespace: "blue", Nodes: []snapshot.RequestedNodes{{Instances: []string{"i-3"}}}}},
	}
}

func TestReaderSees(t *testing.T) {
	queue := func(name string) message.Object { return message.Object{Kind: message.QueueKind, Name: name} }
	node := func(name string) message.Object { return message.Object{Kind: message.NodeKind, Name: name} }
	s := twoTeams()
	s.Gangs = append(s.Gangs, &snapshot.Gang{Namespace: "blue", Queue: "typo"})
	team := plan.ReaderOf(s, "blue")
	operator := plan.ReaderOf(s, "blue")
	operator.Queues, operator.Nodes = true, true
	for _, c := range []struct {
		object         message.Object
		team, operator bool
	}{
		{message.Object{Kind: "Job", Namespace: "blue", Name: "y"}, true, true},
		{message.Object{Namespace: "blue"}, true, true},
		{message.Object{Kind: "H2OCluster", Namespace: "red", Name: "x"}, false, false},
		{message.Object{Kind: message.QueueKind, Namespace: "red", Name: "blue"}, false, false}, // a custom kind of workload
		{queue("blue"), true, true},
		{queue("fleet"), true, true}, // its parent
		{queue("typo"), true, true},  // named by its own workload
		{queue("merger"), false, true},
		{queue("deleted"), false, true},
		{node("gpu-1"), true, true},
		{node("gpu-3"), true, true},
		{node("gpu-2"), false, true},
		{node("terminated"), false, true},
		{node(""), false, true}, // all nodes
		{message.Object{Kind: "Unknown", Name: "x"}, false, false},
	} {
		if team.Sees(c.object) != c.team || operator.Sees(c.object) != c.operator {
			t.Errorf("%+v: the team sees it: %t, an operator: %t", c.object, team.Sees(c.object), operator.Sees(c.object))
		}
	}
}
