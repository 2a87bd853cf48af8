package overview_test

import (
	"slices"
	"testing"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/message"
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

func userOf(namespace string) overview.Viewer {
	return overview.Viewer{Namespaces: func(other string) bool { return other == namespace }}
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
	canary := plan.CreateCapacityRequest{
		Gang:    snapshot.ObjectRef{Kind: "NodeGroup", Namespace: system, Name: "g5"},
		Request: "canary", PodSetHash: snapshot.CanaryPodSet, Purchases: []plan.RequestedNodes{{Group: "g5", Count: 1}},
	}
	if got, want := record(in, everything(), canary), "Requested 1 x g5 to test whether such nodes are available and work"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestChangesToWorkloadsNameTheirCause(t *testing.T) {
	tune := snapshot.ObjectRef{Kind: "RayCluster", Namespace: "vision", Name: "tune", UID: "1"}
	chat := snapshot.ObjectRef{Kind: "RayCluster", Namespace: "speech", Name: "chat", UID: "2"}
	finished := plan.Evict{
		Gang: tune, Whole: true, Pods: []plan.PodRef{{UID: "p"}}, Beneficiary: chat,
		Reason: message.Format("because it has finished and %s needs the capacity", chat.Mention()),
	}
	idle := plan.Suspend{
		Object: tune, Mode: snapshot.SuspendedIdle, Beneficiary: chat,
		Reason: message.Format("because its GPUs are idle and %s needs them", chat.Mention()),
	}
	shrunk := plan.ResizeWorkerGroup{Cluster: tune, From: 6, To: 4, Reason: message.Plain("the cluster has been idle for 10m")}
	preempted := plan.ResizeWorkerGroup{
		Cluster: tune, From: 6, To: 4, Beneficiaries: []snapshot.ObjectRef{chat}, Reason: message.Format("for %s", chat.Mention()),
	}
	for _, test := range []struct {
		step   plan.Step
		viewer overview.Viewer
		want   string
	}{
		{finished, everything(), "Evicted tune because it has finished and raycluster/speech/chat needs the capacity"},
		{finished, userOf("vision"), "Evicted tune because it has finished and a workload of another namespace needs the capacity"},
		{finished, userOf("speech"), "Evicted a workload of another namespace for chat"},
		{idle, everything(), "Suspended tune because its GPUs are idle and raycluster/speech/chat needs them"},
		{idle, userOf("speech"), "Suspended a workload of another namespace for chat"},
		{shrunk, everything(), "Scaled tune from 6 to 4 workers: the cluster has been idle for 10m"},
		{preempted, userOf("vision"), "Scaled tune from 6 to 4 workers for a workload of another namespace"},
		{plan.ResizeWorkerGroup{Cluster: tune, From: 4, To: 6}, everything(), "Scaled tune from 4 to 6 workers"},
		{plan.Resume{Object: tune}, everything(), "Resumed tune: capacity is available"},
	} {
		if got := record(incidents.Healthy(), test.viewer, test.step); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestHandoverIsNotCalledAnEviction(t *testing.T) {
	in := incidents.Healthy()
	g, next := in.Snapshot.Gangs[0], snapshot.ObjectRef{Kind: "Job", Namespace: "other", Name: "next", UID: "1"}
	g.End = &snapshot.End{At: in.Snapshot.Now}
	got := record(in, userOf("other"), plan.Evict{Gang: g.Ref(), Whole: true, Pods: []plan.PodRef{{UID: "p"}}, Beneficiary: next})
	if want := "Gave the capacity of a workload of another namespace, which had finished, to next"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Consolidation only empties a node, and a later plan terminates the node because it is idle.
func TestTerminationNamesConsolidation(t *testing.T) {
	const idle = "idle for 5m"
	for name, test := range map[string]struct {
		restarts, isUsedAgain bool
		want                  string
	}{
		"consolidated":           {want: idle + ", after capmgr moved its pods to other nodes to save money"},
		"used again":             {isUsedAgain: true, want: idle},
		"restarted on new nodes": {restarts: true, want: idle},
	} {
		in := incidents.Healthy()
		g := in.Snapshot.Gangs[slices.IndexFunc(in.Snapshot.Gangs, func(g *snapshot.Gang) bool { return g.Members[0].Node != "" })]
		pod := g.Members[0]
		node := in.Snapshot.Node(pod.Node)
		if test.restarts {
			g.BelowMinimumSince = in.Snapshot.Now
		}
		record(in, everything(), plan.Evict{Gang: g.Ref(), Pods: []plan.PodRef{plan.RefOfPod(pod)}, Relocates: true})
		in.Snapshot.Now = in.Snapshot.Now.Add(5 * time.Minute)
		if test.isUsedAgain {
			record(in, everything())
		}
		node.Pods = nil
		step := plan.TerminateNode{Instance: "i-1", Node: node.Name, Cause: plan.NodeIdle, Reason: message.Plain(idle)}
		got := record(in, everything(), step)
		if want := "Terminated " + node.Name + ": " + test.want; got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}
