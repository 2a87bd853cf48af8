package plan_test

import (
	"strings"
	"testing"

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

func TestHide(t *testing.T) {
	const other = "a workload of another namespace"
	for _, c := range []struct{ text, want string }{ // want "": the same
		{"queue fleet uses 12 of 16 GPUs (raycluster/red/x: 8, job/blue/y: 3, pod/red/z: 1; same priority)",
			"queue fleet uses 12 of 16 GPUs (" + other +
				": 8 GPUs, job/blue/y: 3, " + other + ": 1 GPU; same priority)"},
		{"needs 1 GPU; it has 2 nodes (job/red/x: 2)", "needs 1 GPU; it has 2 nodes (" + other + ": 2)"},
		{"(job/red/x: $4.024/h, job/blue/y: $1/h)", "(" + other + ", job/blue/y: $1/h)"},
		{"evicted for newkind/red/x.y (queue deleted).", "evicted for " + other + "."},
		{"although queue merger exceeds it: queue blue", "although another queue exceeds it: queue blue"},
		{"Queue merger is full (queue/system/merger: 2)", "Another queue is full (another queue: 2)"},
		{"job/red/x stays: PodDisruptionBudget x allows none", other + " stays: its PodDisruptionBudget allows none"},
		{"job/blue/y stays: PodDisruptionBudget y allows none", ""},
		{"pod red/x-0 on node gpu-2 hangs", "a pod of another namespace on a node hangs"},
		{"the best, gpu-2, has 1 GPU; the largest, worker, has 2", "the best has 1 GPU; the largest has 2"},
		{"its node gpu-2 is lost; gpu-2: not ready", "its node is lost; a node: not ready"},
		{"1 worker runs on node gpu-1, and node gpu-3 boots", ""},
		{"Remove it: kubectl delete pod x.y --namespace red --force. Wait", "Remove it: ask an administrator. Wait"},
		{"Remove it: kubectl delete node gpu-2", "Remove it: ask an administrator"},
		{"Remove it: kubectl delete pod y --namespace blue --force", ""},
		{"queue typo does not exist; set kai.scheduler/queue, see deploy/eks/queues.yaml and /run/a/b", ""},
	} {
		if c.want == "" {
			c.want = c.text
		}
		if got := plan.ReaderOf(twoTeams(), "blue").Hide(c.text); got != c.want {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
		all := plan.Reader{
			Snapshot: twoTeams(), Namespaces: func(string) bool { return true }, Queues: true, Nodes: true,
		}
		if got := all.Hide(c.text); got != c.text {
			t.Errorf("an administrator gets %q for %q", got, c.text)
		}
	}
}

// FuzzHide: whatever users have written into the rest of a text, the name of a workload does not get through.
func FuzzHide(f *testing.F) {
	for _, around := range []string{"", "queue", "pod", "kubectl -n blue", "job/blue/y PodDisruptionBudget", `("é/`} {
		f.Add(around, around)
	}
	f.Fuzz(func(t *testing.T, before, after string) {
		got := plan.ReaderOf(twoTeams(), "blue").Hide(before + " job/red/takeover " + after)
		if strings.Contains(got, "takeover") && !strings.Contains(before+after, "takeover") {
			t.Errorf("got %q", got)
		}
	})
}
