package incidents

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/console/overview"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Incident is something that is wrong in a cluster.
type Incident struct {
	Name  string
	Cause string // Cause is text that the first screen has to show.
	Stage func() overview.Input
}

// All returns the incidents, all of which a platform engineer might be paged for.
func All() []Incident {
	return []Incident{
		{"no-capacity-in-zone", "us-east-1a has no capacity for g5.12xlarge", in(noCapacityInZone)},
		{"queue-at-limit", "Queue speech uses 8 GPUs and is limited to 8 GPUs", in(queueAtLimit)},
		{"startup-taint", "keeps the start-up taint node.cilium.io/agent-not-ready", in(startupTaint)},
		{"webhook-without-certificate", "webhook does not work", in(webhookWithoutCertificate)},
		{"two-schedulers", "default-scheduler also allocates GPUs", in(twoSchedulers)},
		{"idle-cluster", "notebook holds 8 GPUs and runs nothing", in(idleCluster)},
		{"connected-notebook", "notebook holds 8 GPUs and runs only a driver", in(connectedNotebook)},
		{"finished-job", "finetune has finished but still holds 8 GPUs", in(finishedJob)},
		{"stuck-drain", "cannot be drained", in(stuckDrain)},
		{"account-quota", "account's quota for on-demand G instances is used up", in(accountQuota)},
		{"fits-nowhere", "giant fits no node group", in(fitsNowhere)},
		{"unhealthy-gpu", "has an unhealthy GPU (XID 79)", in(unhealthyGPU)},
		{"unused-gpus", "sweep does not use 4 of 8 GPUs", in(unusedGPUs)},
		{"gitops-conflict", "argocd-controller keeps overwriting the replicas of bidder", in(gitOpsConflict)},
	}
}

// in returns a function that stages an incident in a small cluster.
func in(incident func(*cluster)) func() overview.Input {
	return func() overview.Input {
		c := newCluster()
		incident(c)
		return c.decide()
	}
}

// Named stages the incident with the given name, which must exist.
func Named(name string) overview.Input {
	all := All()
	return all[slices.IndexFunc(all, func(i Incident) bool { return i.Name == name })].Stage()
}

// Healthy is a small cluster in which nothing is wrong.
func Healthy() overview.Input {
	return in(func(c *cluster) { c.addNodes(c.NodeGroups[0], 1)[0].IdleSince = Now.Add(-2 * time.Minute) })()
}

func unhealthyGPU(c *cluster) {
	c.Nodes[0].UnhealthyGPUs = []snapshot.UnhealthyGPU{
		{UUID: "GPU-5d8c1e4f-0a6e-4d1c-9b39-7f0c2b8e4a11", Problem: "XID 79"},
	}
}

func unusedGPUs(c *cluster) {
	g := c.addGang("sweep", "speech", 2, 4, 3*time.Hour, c.addNodes(c.NodeGroups[0], 2)...)
	g.Members[len(g.Members)-1].GPUsUnusedSince = Now.Add(-time.Hour)
}

func noCapacityInZone(c *cluster) {
	c.addGang("llama", "speech", 2, 4, 41*time.Minute)
	c.refuse(c.NodeGroups[0], snapshot.InsufficientCapacity, 0)
}

func queueAtLimit(c *cluster) {
	for _, q := range c.Queues {
		if q.Name == "speech" {
			q.Limit.MilliGPU = 8000
		}
	}
	c.addGang("whisper", "speech", 2, 4, 5*time.Hour, c.addNodes(c.NodeGroups[0], 2)...)
	c.addGang("conformer", "speech", 1, 4, 26*time.Minute)
}

func startupTaint(c *cluster) {
	g := c.NodeGroups[0]
	gang := c.addGang("rerank", "speech", 1, 4, 16*time.Minute)
	n := c.addNodes(g, 1)[0]
	n.Usable, n.UnusableReason = false, "it still has the start-up taint node.cilium.io/agent-not-ready"
	n.StartupTaint = "node.cilium.io/agent-not-ready"
	const ago = 13 * time.Minute
	g.Instances[len(g.Instances)-1].Launched = Now.Add(-ago)
	c.addRequest(gang, snapshot.RequestedNodes{Group: g.Name, Count: 1, Instances: []string{n.InstanceID}}, ago)
}

func webhookWithoutCertificate(c *cluster) {
	c.webhookError = `get Secret capmgr-system/capmgr-webhook: secrets "capmgr-webhook" not found`
	gang := c.addGang("sweep", "speech", 2, 4, 12*time.Minute)
	gang.Ray.UnmanagedPods, gang.Members = 2, nil
}

func twoSchedulers(c *cluster) {
	otherPod("legacy", "stable-diffusion-0", "default-scheduler", 4, c.addNodes(c.NodeGroups[0], 1)[0])
}

func finishedJob(c *cluster) {
	gang := c.addGang("finetune", "speech", 2, 4, 9*time.Hour, c.addNodes(c.NodeGroups[0], 2)...)
	gang.End = &snapshot.End{State: "Failed", At: Now.Add(-2 * time.Hour)}
}

func idleCluster(c *cluster) {
	gang := c.addGang("notebook", "speech", 2, 4, 40*time.Hour, c.addNodes(c.NodeGroups[0], 2)...)
	gang.Ray.Status = &snapshot.RayStatus{Fresh: true, Drivers: snapshot.NotInUse}
	for _, p := range gang.Members {
		p.RayNode = &snapshot.RayNode{ID: p.UID, IdleSince: Now.Add(-33 * time.Hour)}
	}
}

func connectedNotebook(c *cluster) {
	idleCluster(c)
	gang := c.Gangs[len(c.Gangs)-1]
	gang.Ray.IdleTimeout, gang.Ray.Status.Drivers = 30*time.Minute, snapshot.InUse
}

func stuckDrain(c *cluster) {
	n := c.Nodes[0]
	n.Cordoned, n.Usable, n.UnusableReason = true, false, "it is cordoned"
	protected := n.Pods[len(n.Pods)-1]
	protected.EvictionBlocked, protected.DisruptionBudget = true, "detector"
}

func accountQuota(c *cluster) {
	c.addGang("llama", "speech", 2, 4, 41*time.Minute)
	c.refuse(c.NodeGroups[0], snapshot.QuotaExceeded, time.Minute)
	c.NodeGroups[0].LaunchFailures[0].Count = 11
}

func fitsNowhere(c *cluster) {
	c.addGang("giant", "speech", 1, 8, 3*time.Hour)
}

func gitOpsConflict(c *cluster) {
	gang := c.addGang("bidder", "speech", 2, 4, 3*time.Hour, c.addNodes(c.NodeGroups[0], 2)...)
	gang.Groups[1].Workers.DesiredReplicas, gang.Groups[1].Workers.UserMaxReplicas = 6, 6
	gang.Ray.FieldConflictManager, gang.Ray.FieldConflictUntil = "argocd-controller", Now.Add(2*time.Minute)
}

// Large is a cluster with 1,000 nodes, 200 queues and several incidents.
func Large() overview.Input {
	c := newCluster()
	delete(c.PurchaseLimits, "research")
	c.DefaultPurchaseLimits = &snapshot.PurchaseLimits{NodeGroups: []string{"g5-12xlarge-a"}}
	c.Queues[slices.IndexFunc(c.Queues, func(q *snapshot.Queue) bool {
		return q.Name == "speech"
	})].Limit.MilliGPU = 96_000
	for _, incident := range []func(*cluster){noCapacityInZone, startupTaint, idleCluster, stuckDrain, gitOpsConflict} {
		incident(c)
	}
	big := c.addNodeGroup("g5-48xlarge-a", "g5.48xlarge", "us-east-1a", 8, 16_288_000)
	small := c.addNodeGroup("g5-xlarge-a", "g5.xlarge", "us-east-1a", 1, 1_006_000)
	const queuesPerTeam = 28
	node := 0
	for _, team := range []struct {
		name  string
		nodes int
	}{{"llm", 320}, {"planning", 170}, {"ads", 140}, {"robots", 120}, {"safety", 100}, {"search", 70}, {"trial", 50}} {
		quota := int64(team.nodes) * 4
		c.addQueue(team.name, "", quota, 2*quota)
		for k := range queuesPerTeam {
			c.addQueue(fmt.Sprintf("%s-%02d", team.name, k), team.name, quota/queuesPerTeam, quota/4)
		}
		for k := range team.nodes {
			g := []*snapshot.NodeGroup{
				c.NodeGroups[0], c.NodeGroups[1], c.NodeGroups[0], c.NodeGroups[1], big, small,
			}[node%6]
			g.Max = 400
			node++
			queue := fmt.Sprintf("%s-%02d", team.name, (k+k*k/9)%queuesPerTeam) // Some queues get more work than others.
			c.addGang(fmt.Sprintf("%s-job-%03d", team.name, k), queue, 1,
				g.Template.Allocatable.MilliGPU/1000, time.Duration(k+10)*time.Minute, c.addNodes(g, 1)...)
		}
		for k := range team.nodes / 40 {
			c.addGang(fmt.Sprintf("%s-sweep-%d", team.name, k), fmt.Sprintf("%s-%02d", team.name, k), 2+k,
				4, time.Duration(4*k+5)*time.Minute)
		}
	}
	for _, n := range c.addNodes(small, 20) {
		n.IdleSince = Now.Add(-3 * time.Minute)
	}
	c.launchFor(c.addGang("moe", "llm-27", 4, 8, 6*time.Minute), big, 4, 2*time.Minute)
	return c.decide()
}
