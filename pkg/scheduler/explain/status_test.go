package explain

import (
	"cmp"
	"testing"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scaling"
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
	full := cluster.Obstacle{Kind: cluster.Full, Nodes: 3, Nearest: "b", Most: 2000}
	taint := cluster.Obstacle{Kind: cluster.Mismatch, Nodes: 1, Text: "taint a is not tolerated"}
	noGPUs := cluster.Obstacle{Kind: cluster.WithoutGPUs, Nodes: 40}
	for want, test := range map[string]struct {
		item      string
		fit       int
		obstacles []cluster.Obstacle
	}{
		"there are no nodes": {},
		"needs 3 GPUs on one node; the best, b, has 2 GPUs free": {
			obstacles: []cluster.Obstacle{full},
		},
		"needs 3 GPUs; 3 nodes have at most 2 GPUs free; taint a is not tolerated (1 node)": {
			obstacles: []cluster.Obstacle{full, taint},
		},
		"needs 3 GPUs; no node has any free": {
			obstacles: []cluster.Obstacle{{Kind: cluster.Full, Nodes: 2, Nearest: "a"}, noGPUs},
		},
		"no more pods are accepted (2 nodes)": {
			obstacles: []cluster.Obstacle{
				{
					Kind: cluster.Full, Nodes: 2, Resource: snapshot.NumDimensions,
					Rule: cluster.Rule{Kind: cluster.TooManyPods},
				},
			},
		},
		"needs 3 GPUs on one node; the largest, b, has 2 GPUs": {
			obstacles: []cluster.Obstacle{{Kind: cluster.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}},
		},
		"needs 3 GPUs; taint a is not tolerated (1 node); 2 nodes have at most 2 GPUs in all": {
			obstacles: []cluster.Obstacle{taint, {Kind: cluster.TooSmall, Nodes: 2, Nearest: "b", Most: 2000}},
		},
		"taint a is not tolerated (1 node)": {
			obstacles: []cluster.Obstacle{taint, noGPUs},
		},
		"taint a is not tolerated (all nodes)": {
			obstacles: []cluster.Obstacle{taint},
		},
		"no node has GPUs": {
			obstacles: []cluster.Obstacle{noGPUs},
		},
		"1 node cannot be used now: not Ready": {
			obstacles: []cluster.Obstacle{{Kind: cluster.Unusable, Nodes: 1, Text: "not Ready"}},
		},
		"free capacity on 2 nodes is reserved for job/ml/x": {
			obstacles: []cluster.Obstacle{{Kind: cluster.Reserved, Nodes: 2, Text: "job/ml/x"}},
		},
		"the worker does not fit: no node has GPUs": {
			item: "worker", obstacles: []cluster.Obstacle{noGPUs},
		},
		"0 of 2 workers fit: no node has GPUs": {
			item: "workers", obstacles: []cluster.Obstacle{noGPUs},
		},
		"1 of 2 workers fit: each needs 3 GPUs on one node; the best, b, has 2 GPUs left": {
			item: "workers", fit: 1, obstacles: []cluster.Obstacle{full},
		},
		"0 of 2 pods fit: no node has GPUs": {
			item: "job", obstacles: []cluster.Obstacle{noGPUs},
		},
		"0 of 2 missing workers fit: no node has GPUs": {
			item: "missing", obstacles: []cluster.Obstacle{noGPUs},
		},
		"node a has capacity, but its kubelet recently rejected a similar pod (out of GPUs)": {
			obstacles: []cluster.Obstacle{
				{Kind: cluster.RejectedByKubelet, Nodes: 1, Nearest: "a", Text: "out of GPUs"}},
		},
	} {
		item := items[cmp.Or(test.item, "pod")]
		got := New(Decision{}).NodesText(&facts.Result{
			Fit: test.fit, Item: item, Nodes: &cluster.Diagnosis{Pod: pod, Obstacles: test.obstacles},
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
		"needs 5 GPUs; queue q is limited to 4 GPUs": {
			queue.Exceeded{Queue: q, Requested: 5000, Allowed: 4000}, true,
		},
		"needs 2 GPUs; queue q uses 3 of 4 GPUs": {
			queue.Exceeded{Queue: q, Requested: 2000, Used: 3000, Allowed: 4000}, false,
		},
		"needs 3 GPUs; non-preemptible work may use at most the quota of queue q, 2 GPUs": {
			queue.Exceeded{Queue: q, Quota: true, Requested: 3000, Allowed: 2000}, true,
		},
		"needs 2 GPUs; non-preemptible work uses 1 of 2 GPUs of the quota of queue q": {
			queue.Exceeded{Queue: q, Quota: true, Requested: 2000, Used: 1000, Allowed: 2000}, false,
		},
		"needs 2 CPUs; queue q uses 1.5 of 2.5 CPUs": {
			queue.Exceeded{Queue: q, Resource: snapshot.CPU, Requested: 2000, Used: 1500, Allowed: 2500}, false,
		},
		"needs 2.0 GiB of memory; queue q uses 0 MiB of 1.0 GiB of memory": {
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
	for want, l := range map[string]scaling.ExceededLimit{
		"node group g5 has 3 of at most 4 nodes; 2 more nodes are needed": {
			Kind: scaling.MaxNodesOfGroup, Count: 2, Used: 3, Allowed: 4,
		},
		"the cluster has 1 of at most 2 purchased nodes; 2 more nodes are needed": {
			Kind: scaling.MaxNodesOfCluster, Count: 2, Used: 1, Allowed: 2,
		},
		"10 of at most 10 nodes were purchased for the cluster within an hour; 1 more node is needed": {
			Kind: scaling.MaxNewNodesPerHour, Count: 1, Used: 10, Allowed: 10,
		},
		"the cluster costs $1.006/h of at most $2.00/h; 1 more node is needed, at $1.006/h each": {
			Kind: scaling.MaxHourlyCost, Count: 1, Used: 1_006_000, Allowed: 2_000_000,
		},
		"queue q costs $0.00/h of at most $1.50/h; 2 more nodes are needed, at $1.006/h each": {
			Kind: scaling.MaxHourlyCost, Queue: "q", Count: 2, Allowed: 1_500_000,
		},
		"no GPUs may be purchased for queue q": {
			Kind: scaling.MaxGPUsOfQueue, Queue: "q", Count: 1,
		},
		"queue q uses 1 of 2 GPUs of purchased nodes; 2 more nodes are needed": {
			Kind: scaling.MaxGPUsOfQueue, Queue: "q", Count: 2, Used: 1000, Allowed: 2000,
		},
		"queue q has 0 of at most 1 node of g5; 2 more nodes are needed": {
			Kind: scaling.MaxNodesOfQueue, Queue: "q", Count: 2, Allowed: 1,
		},
		"2 of at most 3 nodes were purchased for queue q within an hour; 2 more nodes are needed": {
			Kind: scaling.MaxNewNodesPerHour, Queue: "q", Count: 2, Used: 2, Allowed: 3,
		},
		"queue q is not configured to buy nodes": {
			Kind: scaling.NotConfigured, Queue: "q",
		},
	} {
		l.Group = g
		x := New(Decision{})
		x.limitUsers[limitKeyOf(&l)] = nil // Nobody in particular uses the limit.
		if got := purchaseLimitText(&l, x.purchaseUsersText(&l)); got.String() != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}
