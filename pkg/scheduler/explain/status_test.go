package explain

import (
	"cmp"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

func TestNodesText(t *testing.T) {
	pod := &snapshot.Pod{Group: "gpu", Request: snapshot.Resources{MilliGPU: 3000}}
	head := &snapshot.Pod{Group: "headgroup"}
	train := &gang.Info{
		Gang: &snapshot.Gang{Kind: "RayCluster", Groups: []snapshot.Subgroup{{Name: "headgroup"}, {Name: "gpu"}}},
	}
	items := map[string]*queue.Item{
		"pod":     {Gang: &gang.Info{Gang: &snapshot.Gang{Kind: "Pod"}}, Pods: []*snapshot.Pod{pod}},
		"worker":  {Gang: train, Pods: []*snapshot.Pod{pod, head}},
		"workers": {Gang: train, Pods: []*snapshot.Pod{pod, pod, head}},
		"job":     {Gang: &gang.Info{Gang: &snapshot.Gang{Kind: "Job"}}, Pods: []*snapshot.Pod{pod, pod}},
		"missing": {Gang: &gang.Info{Gang: train.Gang, Running: []*snapshot.Pod{pod}}, Pods: []*snapshot.Pod{pod, pod}},
	}
	full := placement.Obstacle{Kind: placement.Full, Nodes: 3, Nearest: "b", Most: 2000}
	taint := placement.Obstacle{Kind: placement.Mismatch, Nodes: 1, Text: "taint a is not tolerated"}
	noGPUs := placement.Obstacle{Kind: placement.WithoutGPUs, Nodes: 40}
	for want, test := range map[string]struct {
		item      string
		fit       int
		obstacles []placement.Obstacle
	}{
		"there are no nodes": {},
		"it needs 3 GPUs on one node, but the best node, b, has only 2 GPUs free": {
			obstacles: []placement.Obstacle{full},
		},
		"it needs 3 GPUs, but 3 nodes have at most 2 GPUs free and 1 node is ruled out (taint a is not tolerated)": {
			obstacles: []placement.Obstacle{full, taint},
		},
		"it needs 3 GPUs, but no node has any free": {
			obstacles: []placement.Obstacle{{Kind: placement.Full, Nodes: 2, Nearest: "a"}, noGPUs},
		},
		"2 nodes are ruled out (no more pods are accepted)": {
			obstacles: []placement.Obstacle{
				{
					Kind: placement.Full, Nodes: 2, Resource: snapshot.NumDimensions,
					Rule: placement.Rule{Kind: placement.TooManyPods},
				},
			},
		},
		"it needs 3 GPUs on one node, but the largest node, b, has only 2 GPUs": {
			obstacles: []placement.Obstacle{{Kind: placement.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}},
		},
		"it needs 3 GPUs, but 1 node is ruled out (taint a is not tolerated) and 2 nodes have at most 2 GPUs in all": {
			obstacles: []placement.Obstacle{taint, {Kind: placement.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}},
		},
		"1 node is ruled out (taint a is not tolerated)": {
			obstacles: []placement.Obstacle{taint, noGPUs},
		},
		"all nodes are ruled out: taint a is not tolerated": {
			obstacles: []placement.Obstacle{taint},
		},
		"no node has GPUs": {
			obstacles: []placement.Obstacle{noGPUs},
		},
		"1 node, gpu-1, cannot be used now (not Ready)": {
			obstacles: []placement.Obstacle{{Kind: placement.Unusable, Nodes: 1, Nearest: "gpu-1", Text: "not Ready"}},
		},
		"the free capacity on 2 nodes is reserved for job/ml/x": {
			obstacles: []placement.Obstacle{{Kind: placement.Reserved, Nodes: 2, Text: "job/ml/x"}},
		},
		"the worker does not fit. No node has GPUs": {
			item: "worker", obstacles: []placement.Obstacle{noGPUs},
		},
		"0 of 2 workers fit. No node has GPUs": {
			item: "workers", obstacles: []placement.Obstacle{noGPUs},
		},
		"1 of 2 workers fit. Each needs 3 GPUs on one node, but the best node, b, has only 2 GPUs left": {
			item: "workers", fit: 1, obstacles: []placement.Obstacle{full},
		},
		"0 of 2 pods fit. No node has GPUs": {
			item: "job", obstacles: []placement.Obstacle{noGPUs},
		},
		"0 of 2 missing workers fit. No node has GPUs": {
			item: "missing", obstacles: []placement.Obstacle{noGPUs},
		},
		"the kubelet of node a recently rejected a similar pod (out of GPUs)": {
			obstacles: []placement.Obstacle{
				{Kind: placement.RejectedByKubelet, Nodes: 1, Nearest: "a", Text: "out of GPUs"}},
		},
	} {
		item := items[cmp.Or(test.item, "pod")]
		got := New(Decision{}).NodesText(&facts.Result{
			Fit: test.fit, Item: item, Nodes: &placement.Diagnosis{Pod: pod, Obstacles: test.obstacles},
		})
		if got.String() != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestLimitText(t *testing.T) {
	q := &queue.Queue{Queue: &snapshot.Queue{Name: "q"}}
	for want, test := range map[string]struct {
		limit queue.Exceeded
		alone bool
	}{
		"it needs 5 GPUs, but queue q is limited to 4 GPUs": {
			queue.Exceeded{Queue: q, Requested: 5000, Allowed: 4000}, true,
		},
		"it needs 2 GPUs, but queue q is limited to 4 GPUs and already uses 3": {
			queue.Exceeded{Queue: q, Requested: 2000, Used: 3000, Allowed: 4000}, false,
		},
		"it needs 3 GPUs, but non-preemptible workloads may use at most the quota of queue q, which is 2 GPUs": {
			queue.Exceeded{Queue: q, Quota: true, Requested: 3000, Allowed: 2000}, true,
		},
		"it needs 2 GPUs, but non-preemptible workloads may use at most the quota of queue q, which is 2 GPUs, and already use 1": {
			queue.Exceeded{Queue: q, Quota: true, Requested: 2000, Used: 1000, Allowed: 2000}, false,
		},
		"it needs 2 CPUs, but queue q is limited to 2500m CPU and already uses 1500m CPU": {
			queue.Exceeded{Queue: q, Resource: snapshot.CPU, Requested: 2000, Used: 1500, Allowed: 2500}, false,
		},
		"it needs 2.0 GiB of memory, but queue q is limited to 1.0 GiB of memory and already uses 0 MiB": {
			queue.Exceeded{Queue: q, Resource: snapshot.Memory, Requested: 2 << 30, Allowed: 1 << 30}, false,
		},
	} {
		if got := limitText(&test.limit, test.alone); got.String() != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

func TestPurchaseLimitText(t *testing.T) {
	g := &snapshot.NodeGroup{Name: "g5", Price: 1_006_000}
	for want, l := range map[string]limits.Exceeded{
		"it needs 2 more nodes, but node group g5 may have at most 4 nodes and already has 3": {
			Kind: limits.MaxNodesOfGroup, Count: 2, Used: 3, Allowed: 4,
		},
		"it needs 2 more nodes, but the cluster may have at most 2 purchased nodes and already has 1": {
			Kind: limits.MaxNodesOfCluster, Count: 2, Used: 1, Allowed: 2,
		},
		"it needs 1 more node, but the cluster may buy at most 10 nodes per hour and has already bought 10": {
			Kind: limits.MaxNewNodesPerHour, Count: 1, Used: 10, Allowed: 10,
		},
		"it needs 1 more node at $1.006/h per node, but the cluster may spend at most $2.00/h and already spends $1.006/h": {
			Kind: limits.MaxHourlyCost, Count: 1, Used: 1_006_000, Allowed: 2_000_000,
		},
		"it needs 2 more nodes at $1.006/h per node, but queue q may spend at most $1.50/h": {
			Kind: limits.MaxHourlyCost, Queue: "q", Count: 2, Allowed: 1_500_000,
		},
		"no GPUs may be purchased for queue q": {
			Kind: limits.MaxGPUsOfQueue, Queue: "q", Count: 1,
		},
		"it needs 2 more nodes, but queue q may use at most 2 GPUs of purchased nodes and already uses 1": {
			Kind: limits.MaxGPUsOfQueue, Queue: "q", Count: 2, Used: 1000, Allowed: 2000,
		},
		"it needs 2 more nodes, but queue q may have at most 1 node of g5": {
			Kind: limits.MaxNodesOfQueue, Queue: "q", Count: 2, Allowed: 1,
		},
		"it needs 2 more nodes, but queue q may buy at most 3 nodes per hour and has already bought 2": {
			Kind: limits.MaxNewNodesPerHour, Queue: "q", Count: 2, Used: 2, Allowed: 3,
		},
		"queue q is not configured to buy nodes": {
			Kind: limits.NotConfigured, Queue: "q",
		},
	} {
		l.Group = g
		if got := purchaseLimitText(&l); got.String() != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}
