// Package incidents provides clusters in which something is wrong, together with the scheduler's real decision about each. The tests of
// what capmgr shows to users are based on them, and `go run ./test/framework/incidents/serve` shows them as web pages.
package incidents

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler"
)

// Now is the time in every cluster.
var Now = time.Date(2026, 3, 4, 3, 12, 0, 0, time.UTC)

// Began is when the manager started. The cluster has not changed since then.
var Began = Now.Add(-18 * time.Minute)

// cluster is a snapshot with methods that add objects to it.
type cluster struct {
	snapshot.Snapshot
	webhookError string
}

// newCluster returns a healthy cluster: two queues, a node group with a running workload, and another node group in a
// second zone.
func newCluster() *cluster {
	c := &cluster{Snapshot: snapshot.Snapshot{Rev: 1, Now: Now, PurchaseLimits: map[string]snapshot.PurchaseLimits{}}}
	c.addQueue("research", "", 24, snapshot.Unlimited)
	c.addQueue("vision", "research", 16, 32)
	c.addQueue("speech", "research", 8, 24)
	a := c.addNodeGroup("g5-12xlarge-a", "g5.12xlarge", "us-east-1a", 4, 5_672_000)
	c.addNodeGroup("g5-12xlarge-b", "g5.12xlarge", "us-east-1b", 4, 5_672_000)
	c.buyFrom("research", "g5-12xlarge-a")
	c.addNodes(a, 2)
	c.addGang("detector", "vision", 2, 4, 90*time.Minute, c.Nodes...)
	return c
}

func (c *cluster) addQueue(name, parent string, quota, limit int64) {
	milli := func(v int64) int64 {
		if v == snapshot.Unlimited {
			return v
		}
		return 1000 * v
	}
	c.Queues = append(c.Queues, &snapshot.Queue{
		Name:     name,
		UID:      name,
		Parent:   parent,
		Priority: 100,
		Created:  Now.Add(-30 * 24 * time.Hour),
		Quota: snapshot.ResourceLimit{
			MilliGPU: milli(quota),
			MilliCPU: snapshot.Unlimited,
			Memory:   snapshot.Unlimited,
		},
		Limit: snapshot.ResourceLimit{
			MilliGPU: milli(limit),
			MilliCPU: snapshot.Unlimited,
			Memory:   snapshot.Unlimited,
		},
		Weight: snapshot.Resources{MilliGPU: 1000, MilliCPU: 1000, Memory: 1000},
	})
}

func (c *cluster) addNodeGroup(
	name, instanceType, zone string, gpus int64, price snapshot.Dollars,
) *snapshot.NodeGroup {
	g := &snapshot.NodeGroup{
		Name:               name,
		Provider:           "aws",
		InstanceType:       instanceType,
		Zone:               zone,
		CapacityType:       "on-demand",
		Max:                16,
		Price:              price,
		ScaleDownAfterIdle: 5 * time.Minute,
		ExpectedBootTime:   4 * time.Minute,
		ProvisionTimeout:   15 * time.Minute,
		Template: &snapshot.Node{Name: name + "-template", Group: name, Class: name, Zone: zone, MaxPods: 110,
			Allocatable: snapshot.Resources{MilliCPU: gpus * 11_900, Memory: gpus * 45 << 30, MilliGPU: gpus * 1000}},
	}
	c.NodeGroups = append(c.NodeGroups, g)
	return g
}

// buyFrom allows a queue and its descendants to buy nodes of some node groups, in this order.
func (c *cluster) buyFrom(queue string, nodeGroups ...string) {
	c.PurchaseLimits[queue] = snapshot.PurchaseLimits{NodeGroups: nodeGroups}
}

// addNodes adds usable nodes to a node group.
func (c *cluster) addNodes(g *snapshot.NodeGroup, n int) (added []*snapshot.Node) {
	for range n {
		node := *g.Template
		node.Name = fmt.Sprintf("ip-10-%d-%d-%d", 1+slices.Index(c.NodeGroups, g),
			len(g.Instances)/250, 4+len(g.Instances)%250)
		node.InstanceID, node.Usable = "i-"+node.Name, true
		g.Instances = append(g.Instances, snapshot.Instance{
			ID:       node.InstanceID,
			Zone:     g.Zone,
			State:    snapshot.InstanceRunning,
			Launched: Now.Add(-24 * time.Hour),
			Node:     node.Name,
		})
		c.Nodes = append(c.Nodes, &node)
		added = append(added, &node)
	}
	return added
}

var headRequest = snapshot.Resources{MilliCPU: 1000, Memory: 4 << 30}

// addGang adds a RayCluster of the given age, whose equal workers each use all GPUs of a node. Its first workers run on the given nodes,
// and the rest are pending.
func (c *cluster) addGang(
	name, queue string, workers int, gpus int64, age time.Duration, on ...*snapshot.Node,
) *snapshot.Gang {
	ref := snapshot.ObjectRef{
		APIVersion: "ray.io/v1",
		Kind:       "RayCluster",
		Namespace:  queue,
		Name:       name,
		UID:        "uid-" + name,
	}
	request := snapshot.Resources{MilliCPU: gpus * 8000, Memory: gpus * 32 << 30, MilliGPU: gpus * 1000}
	g := &snapshot.Gang{
		ID:         ref.GangID(),
		APIVersion: ref.APIVersion,
		Kind:       ref.Kind,
		Namespace:  ref.Namespace,
		Name:       name,
		UID:        ref.UID,
		Ray:        snapshot.RayWorkload{Cluster: ref, Suspendable: ref, ReplicasOwner: snapshot.ReplicasOwnerCapmgr},
		Queue:      queue,
		Created:    Now.Add(-age),
		Priority:   50,
		PodSetHash: fmt.Sprint(workers, gpus),
		Groups: []snapshot.Subgroup{
			{Name: "headgroup", Min: 1, Desired: 1, Request: headRequest},
			{Name: "gpu", Min: workers, Desired: workers, Request: request,
				Workers: &snapshot.WorkerGroup{
					Hosts:           1,
					Replicas:        workers,
					MinReplicas:     workers,
					MaxReplicas:     workers,
					DesiredReplicas: workers,
					UserMaxReplicas: workers,
				}},
		},
	}
	head := &snapshot.Pod{
		UID:       "uid-" + name + "-head",
		Namespace: queue,
		Name:      name + "-head",
		Gang:      g.ID,
		Group:     "headgroup",
		Request:   headRequest,
		Class:     "head",
		Created:   g.Created,
	}
	g.Members = append(g.Members, head)
	if len(on) > 0 {
		head.Node, head.Started, head.Ready = on[0].Name, g.Created.Add(5*time.Minute), true
		on[0].Pods = append(on[0].Pods, head)
	}
	for k := range workers {
		p := &snapshot.Pod{
			UID:       fmt.Sprintf("uid-%s-%d", name, k),
			Namespace: queue,
			Name:      fmt.Sprintf("%s-gpu-worker-%d", name, k),
			Gang:      g.ID,
			Group:     "gpu",
			Request:   request,
			Class:     fmt.Sprint("gpu-", gpus),
			Created:   g.Created,
		}
		if k < len(on) {
			p.Node, p.Started, p.Ready = on[k].Name, g.Created.Add(5*time.Minute), true
			on[k].Pods = append(on[k].Pods, p)
		}
		g.Members = append(g.Members, p)
	}
	c.Gangs = append(c.Gangs, g)
	return g
}

// launchFor adds instances that were launched for a gang some time ago, and have no nodes yet.
func (c *cluster) launchFor(gang *snapshot.Gang, g *snapshot.NodeGroup, n int, ago time.Duration) {
	nodes := snapshot.RequestedNodes{Group: g.Name, Count: n}
	for k := range n {
		i := snapshot.Instance{
			ID:       fmt.Sprintf("i-%s-%d", gang.Name, k),
			Zone:     g.Zone,
			State:    snapshot.InstancePending,
			Launched: Now.Add(-ago),
		}
		g.Instances, nodes.Instances = append(g.Instances, i), append(nodes.Instances, i.ID)
	}
	c.addRequest(gang, nodes, ago)
}

// addRequest adds the purchase of nodes for a gang.
func (c *cluster) addRequest(gang *snapshot.Gang, nodes snapshot.RequestedNodes, ago time.Duration) {
	c.CapacityRequests = append(c.CapacityRequests, &snapshot.CapacityRequest{
		Gang:      gang.ID,
		Namespace: gang.Namespace,
		Request:   gang.Name + "-1",
		Attempt:   1,
		Queue:     gang.Queue,
		Created:   Now.Add(-ago),
		Launched:  Now.Add(-ago),
		Nodes:     []snapshot.RequestedNodes{nodes},
	})
	gang.PurchaseAttempts = 1
}

// refuse records that the cloud has refused to launch nodes of a group. ago is the time since the last refusal.
func (c *cluster) refuse(g *snapshot.NodeGroup, cause string, ago time.Duration) {
	g.LaunchFailures = []snapshot.LaunchFailure{{Cause: cause, First: Now.Add(-31 * time.Minute), Last: Now.Add(-ago)}}
}

// decide returns what the manager knows after it has decided about the cluster.
func (c *cluster) decide() overview.Input {
	s := &c.Snapshot
	slices.SortFunc(s.Queues, func(a, b *snapshot.Queue) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(s.Nodes, func(a, b *snapshot.Node) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(s.NodeGroups, func(a, b *snapshot.NodeGroup) int { return strings.Compare(a.Name, b.Name) })
	slices.SortFunc(s.Gangs, func(a, b *snapshot.Gang) int { return strings.Compare(string(a.ID), string(b.ID)) })
	for _, n := range s.Nodes {
		slices.SortFunc(n.Pods, func(a, b *snapshot.Pod) int { return strings.Compare(a.UID, b.UID) })
	}
	in := overview.Input{
		Now:          Now,
		Cluster:      "ray-prod",
		Snapshot:     s,
		Plan:         scheduler.New(roomyNodes{}).Decide(s),
		History:      &overview.History{},
		WebhookError: c.webhookError,
	}
	first := in
	first.Snapshot = First(in)
	in.History.Add(first)
	in.History.Add(in)
	return in
}

// Decide runs the scheduler again on a cluster that a test has changed.
func Decide(s *snapshot.Snapshot) overview.Input { return (&cluster{Snapshot: *s}).decide() }

// First returns the snapshot of the first cycle of the manager.
func First(in overview.Input) *snapshot.Snapshot {
	first := *in.Snapshot
	first.Now = Began
	return &first
}

// roomyNodes is a Fitter for pods without constraints.
type roomyNodes struct{}

func (roomyNodes) Fits(*snapshot.Pod, *snapshot.Node, []snapshot.PlannedChange, bool) (string, error) {
	return "", nil
}

func (roomyNodes) FitsClass(*snapshot.Pod, *snapshot.Node) string { return "" }

// otherPod returns a pod that capmgr does not schedule.
func otherPod(namespace, name, scheduler string, gpus int64, n *snapshot.Node) *snapshot.Pod {
	p := &snapshot.Pod{
		UID:       "uid-" + name,
		Namespace: namespace,
		Name:      name,
		Node:      n.Name,
		Started:   Now.Add(-time.Hour),
		Ready:     true,
		Request:   snapshot.Resources{MilliGPU: gpus * 1000, MilliCPU: 4000, Memory: 16 << 30},
		Object:    &corev1.Pod{Spec: corev1.PodSpec{SchedulerName: scheduler}},
	}
	n.Pods = append(n.Pods, p)
	return p
}
