package plan_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/capmgr/capmgr/pkg/model/message"
	"github.com/capmgr/capmgr/pkg/model/plan"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

var (
	train = snapshot.ObjectRef{APIVersion: "ray.io/v1", Kind: "RayCluster", Namespace: "ml", Name: "train", UID: "u1"}
	serve = snapshot.ObjectRef{APIVersion: "v1", Kind: "Pod", Namespace: "ml", Name: "serve", UID: "u2"}
	nine  = time.Date(2026, 1, 5, 9, 0, 0, 0, time.UTC)
)

func TestStepString(t *testing.T) {
	gpu := plan.WorkerGroupRef{Name: "gpu"}
	purchase := plan.RequestedNodes{Group: "g5", Count: 4, Token: "t"}
	cases := map[string]struct {
		step plan.Step
		kind string
		want string
	}{
		"create a capacity request": {
			plan.CreateCapacityRequest{
				Gang: train, Request: "train-1", HourlyCost: 4_624_000,
				Purchases: []plan.RequestedNodes{purchase, {Group: "m5", Count: 1}},
			},
			"CreateCapacityRequest",
			"create capacity request train-1 for raycluster/ml/train: 4 x g5, 1 x m5 ($4.624/h)",
		},
		"launch nodes": {plan.LaunchNodes{Namespace: "ml", Request: "train-1", Purchase: purchase},
			"LaunchNodes", "launch 4 nodes of g5 for ml/train-1"},
		"update a capacity request": {
			plan.UpdateCapacityRequest{
				Namespace: "ml", Request: "train-1", State: plan.RequestFailed,
				Reason: "NodeLost", Message: message.Plain("lost 1 of 2 instances"),
			},
			"UpdateCapacityRequest", "set capacity request ml/train-1 to Failed, NodeLost: lost 1 of 2 instances",
		},
		"bind": {plan.Bind{Gang: train, Assignments: []plan.Assignment{{Pod: "a", Node: "n1"}, {Pod: "b", Node: "n2"}}},
			"Bind", "bind raycluster/ml/train: a to n1, b to n2"},
		"evict a gang": {
			plan.Evict{
				Gang: train, Queue: "team-a", Whole: true, Pods: []plan.PodRef{{Name: "a"}, {Name: "b"}},
				Beneficiary: serve, Reason: message.Plain("for pod/ml/serve (queue team-b)"),
			},
			"Evict", "evict all pods of raycluster/ml/train (queue team-a) for pod/ml/serve (queue team-b): a, b",
		},
		"evict a part of a gang": {
			plan.Evict{Gang: train, Queue: "team-a", Pods: []plan.PodRef{{Name: "b"}}, Reason: message.Plain("for x")},
			"Evict", "evict 1 pod of raycluster/ml/train (queue team-a) for x: b",
		},
		"scale up": {
			plan.ResizeWorkerGroup{Cluster: train, WorkerGroupRef: gpu, From: 2, To: 4, Reason: message.Plain("granted by queue a")},
			"ResizeWorkerGroup", "scale group gpu of raycluster/ml/train from 2 to 4: granted by queue a",
		},
		"scale down": {
			plan.ResizeWorkerGroup{
				Cluster: train, WorkerGroupRef: gpu, From: 2, To: 1,
				RemovedWorkers: []plan.RemovedWorker{{PodRef: plan.PodRef{Name: "a"}}}, Reason: message.Plain("for x"),
			},
			"ResizeWorkerGroup", "scale group gpu of raycluster/ml/train from 2 to 1, removing a: for x",
		},
		"clear deleted workers": {
			plan.ResizeWorkerGroup{
				Cluster: train, WorkerGroupRef: gpu, From: 1, To: 1, CompletedDeletions: []string{"a", "b"},
			}, "ResizeWorkerGroup", "clear deleted workers of group gpu of raycluster/ml/train: a, b",
		},
		"accept replicas": {
			plan.ResizeWorkerGroup{
				Cluster: train, WorkerGroupRef: gpu, From: 3, To: 3, Reason: message.Plain("another client changed replicas"),
			},
			"ResizeWorkerGroup", "accept 3 as the desired replicas of group gpu of raycluster/ml/train: " +
				"another client changed replicas",
		},
		"set maxReplicas": {
			plan.SetMaxReplicas{Cluster: train, WorkerGroupRef: gpu, From: 8, To: 2, Reason: message.Plain("limit of queue a")},
			"SetMaxReplicas", "set maxReplicas of group gpu of raycluster/ml/train from 8 to 2: limit of queue a",
		},
		"suspend": {plan.Suspend{Object: train, Reason: message.Plain("for x")},
			"Suspend", "suspend raycluster/ml/train: for x"},
		"resume": {plan.Resume{Object: train, Reason: message.Plain("admitted by queue a")},
			"Resume", "resume raycluster/ml/train: admitted by queue a"},
		"terminate a node": {
			plan.TerminateNode{Group: "g5", Instance: "i-1", Node: "n1", Reason: message.Plain("idle for 5m0s")},
			"TerminateNode", "terminate i-1 (n1) of g5: idle for 5m0s",
		},
		"terminate without a node": {plan.TerminateNode{Group: "g5", Instance: "i-1", Reason: message.Plain("not registered")},
			"TerminateNode", "terminate i-1 (no node) of g5: not registered"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff([]string{c.kind, c.want}, []string{c.step.Kind(), c.step.String()}); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestFprint(t *testing.T) {
	p := &plan.Plan{
		Now:   nine,
		Steps: []plan.Step{plan.TerminateNode{Group: "g5", Instance: "i-1", Node: "n1", Reason: message.Plain("idle for 5m0s")}},
		Statuses: []*plan.Status{
			{Gang: train, Queue: "team-a", Reason: plan.WaitingForNodes, Message: message.Plain("no free capacity for 5 pods"),
				NextAction: message.Plain("Buying 4 x g5 ($4.02/h)"), ETA: nine.Add(4 * time.Minute)},
			{Gang: serve, Reason: plan.QueueNotFound, Message: message.Plain("it names no queue"), Advice: message.Plain("Set the label")},
		},
	}
	want := `terminate i-1 (n1) of g5: idle for 5m0s
raycluster/ml/train (queue team-a): WaitingForNodes: no free capacity for 5 pods. Buying 4 x g5 ($4.02/h). It is expected to start at 09:04:00 UTC.
pod/ml/serve (no queue): QueueNotFound: it names no queue. Set the label.
`
	var got strings.Builder
	plan.Fprint(&got, p)
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	got.Reset()
	plan.Fprint(&got, &plan.Plan{})
	if got.String() != "nothing to do\n" {
		t.Errorf("empty plan: got %q", got.String())
	}
}

func TestMarshalJSON(t *testing.T) {
	p := &plan.Plan{Rev: 7, Steps: []plan.Step{
		plan.Bind{
			Gang: train, Queue: "team-a",
			Assignments: []plan.Assignment{{Namespace: "ml", Pod: "a", UID: "u", Node: "n1"}},
		},
		plan.UpdateCapacityRequest{Request: "r", State: plan.RequestReady},
	}, Statuses: []*plan.Status{
		{Gang: train, Reason: plan.Running, Message: message.Plain("its pod is bound"), LastWritten: "x", Provisional: true},
	}}
	data, err := json.Marshal(p)
	if err != nil {
		t.Fatal(err)
	}
	var got struct {
		Rev   uint64
		Steps []struct {
			Kind string
			Step map[string]any
		}
		Statuses []map[string]any
	}
	if err := json.Unmarshal(data, &got); err != nil {
		t.Fatal(err)
	}
	if got.Rev != 7 || len(got.Steps) != 2 || got.Steps[0].Kind != "Bind" ||
		got.Steps[1].Kind != "UpdateCapacityRequest" || got.Steps[1].Step["state"] != "Ready" {
		t.Errorf("unexpected steps: %s", data)
	}
	want := []map[string]any{
		{
			"gang": map[string]any{
				"apiVersion": "ray.io/v1", "kind": "RayCluster", "namespace": "ml", "name": "train", "uid": "u1",
			},
			"queue": "", "reason": "Running", "message": "its pod is bound",
		},
	}
	if diff := cmp.Diff(want, got.Statuses); diff != "" {
		t.Errorf("statuses without their internal fields: -want +got:\n%s", diff)
	}
}

// TestParseStatus checks that ParseStatus reads back whatever Text writes.
func TestParseStatus(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := plan.Status{
			Queue: rapid.String().Draw(t, "queue"),
			Reason: plan.Reason(
				rapid.SampledFrom([]string{"Running", "NoNodeFits", "BackingOff"}).Draw(t, "reason")),
			Message:    message.Plain(rapid.String().Draw(t, "message")),
			NextAction: message.Plain(rapid.String().Draw(t, "nextAction")),
			Advice:     message.Plain(rapid.String().Draw(t, "advice")),
		}
		if seconds := rapid.Int64Range(0, 1<<32).Draw(t, "eta"); seconds > 0 {
			v.ETA = time.Unix(seconds, 0).UTC()
		}
		got, err := plan.ParseStatus(v.Text())
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(v, got); diff != "" {
			t.Fatalf("(-want +got):\n%s", diff)
		}
		if got.Text() != v.Text() {
			t.Fatalf("the second round differs: %s, %s", v.Text(), got.Text())
		}
	})
}

func TestPreviousReason(t *testing.T) {
	cases := map[string]struct {
		lastWritten string
		want        plan.Reason
	}{
		"nothing was written":  {"", ""},
		"a status was written": {plan.Status{Reason: plan.NoNodeFits}.Text(), plan.NoNodeFits},
		"no JSON":              {"{", ""},
		"invalid time":         {`{"reason":"Running","eta":"soon"}`, ""},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			if got := (plan.Status{LastWritten: c.lastWritten}).Previous().Reason; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestPending(t *testing.T) {
	for reason, want := range map[plan.Reason]bool{
		plan.Running: false, plan.Suspended: false, plan.WaitingForNodes: true, plan.QueueNotFound: true,
	} {
		if got := (plan.Status{Reason: reason}).Pending(); got != want {
			t.Errorf("%s: got %t", reason, got)
		}
	}
}

func TestStatusOf(t *testing.T) {
	g := &snapshot.Gang{
		Queue: "team-a", APIVersion: "ray.io/v1", Kind: "RayCluster",
		Namespace: "ml", Name: "train", UID: "u1", LastStatus: "before",
	}
	want := plan.Status{Gang: train, Queue: "team-a", LastWritten: "before"}
	if diff := cmp.Diff(want, plan.StatusOf(g)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestNewWorkersToDelete(t *testing.T) {
	r := plan.ResizeWorkerGroup{
		WorkersToDelete: []string{"theirs", "ours-gone", "ours-left"}, CompletedDeletions: []string{"ours-gone"},
	}
	named := []plan.RemovedWorker{{PodRef: plan.PodRef{Name: "new"}}, {PodRef: plan.PodRef{Name: "theirs"}}}
	if diff := cmp.Diff([]string{"theirs", "ours-left", "new"}, r.NewWorkersToDelete(named)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	diff := cmp.Diff([]string{}, plan.ResizeWorkerGroup{
		WorkersToDelete: []string{"a"}, CompletedDeletions: []string{"a"},
	}.NewWorkersToDelete(nil))
	if diff != "" {
		t.Errorf("a cleared list must be empty, not nil: -want +got:\n%s", diff)
	}
}

func TestStatusObjects(t *testing.T) {
	ref := func(kind, name, uid string) snapshot.ObjectRef {
		return snapshot.ObjectRef{APIVersion: "ray.io/v1", Kind: kind, Namespace: "ml", Name: name, UID: uid}
	}
	job, cluster, service := ref("RayJob", "j", "j1"), ref("RayCluster", "j-x", "c1"), ref("RayService", "s", "s1")
	cases := map[string]struct {
		gang snapshot.Gang
		want []snapshot.ObjectRef
	}{
		"RayCluster": {
			snapshot.Gang{UID: "c1", Ray: snapshot.RayWorkload{Cluster: cluster}}, nil,
		},
		"RayJob with its RayCluster": {
			snapshot.Gang{
				UID: "j1", RootOwner: job, ReportsForRootOwner: true, Ray: snapshot.RayWorkload{Cluster: cluster},
			}, []snapshot.ObjectRef{cluster},
		},
		"RayJob without a RayCluster": {snapshot.Gang{UID: "j1", RootOwner: job, ReportsForRootOwner: true},
			nil},
		"RayCluster that reports for RayService": {
			snapshot.Gang{
				UID: "c1", RootOwner: service, ReportsForRootOwner: true, Ray: snapshot.RayWorkload{Cluster: cluster},
			}, []snapshot.ObjectRef{service},
		},
		"other RayCluster of the RayService": {
			snapshot.Gang{UID: "c1", RootOwner: service, Ray: snapshot.RayWorkload{Cluster: cluster}}, nil,
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(tc.want, plan.StatusOf(&tc.gang).Objects()[1:], cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}
