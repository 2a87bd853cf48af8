package generate

import (
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// theme steers a cluster toward a conflict that independent choices rarely produce. For example, a disruption budget matters only if the
// cluster is full, and a gang arrives that may evict exactly that work.
type theme struct {
	drawBase func(*Cluster, dice)
	// favored has the probabilities of the features that matter for the conflict. All other features are drawn as usual.
	favored map[Feature]float64
}

var (
	anything   = theme{drawBase: (*Cluster).drawAnything}
	contention = theme{(*Cluster).drawContention, map[Feature]float64{
		"disruption-budget": 0.8, "minimum-runtime": 0.3, "non-preemptible": 0.3, "elastic-group": 0.3, "queue-hierarchy": 0.2,
	}}
	scarceCPUsOrMemory = theme{(*Cluster).drawScarcity, map[Feature]float64{
		"cpu-quota": 0.4, "memory-quota": 0.3, "several-elastic-groups": 0.3, "finished-job": 0.3,
	}}
	purchases = theme{(*Cluster).drawPurchases, map[Feature]float64{
		"queue-hierarchy": 0.3, "budget-of-parent": 0.3, "scaling-limit": 0.5, "group-in-two-zones": 0.3, "single-zone": 0.3,
	}}
	backlog = theme{(*Cluster).drawBacklog, map[Feature]float64{"punctual-ends": 0.8, "reserve-after": 0.3}}
	renewal = theme{(*Cluster).drawRenewal, map[Feature]float64{
		"drift": 0.7, "cloud-refusal": 0.4, "ray-service": 0.6, "checkpoints": 0.5, "elastic-group": 0.3, "rollout": 0.2, "hung-node": 0.2,
	}}
	modelRivals = theme{(*Cluster).drawModelRivals, map[Feature]float64{
		"gpu-models": 1, "lost-node": 0.5, "queue-hierarchy": 0.3, "elastic-group": 0.3,
	}}
)

func drawTheme(d dice) theme {
	if d.about("models").chance(0.06) {
		return modelRivals
	}
	if d.about("renewal").chance(0.08) {
		return renewal
	}
	return oneOf(d, anything, anything, anything, anything, anything, anything,
		contention, contention, scarceCPUsOrMemory, purchases, purchases, backlog)
}

func (c *Cluster) drawAnything(d dice) {
	for range oneOf(d, 0, 0, 1, 1, 1, 2, 2, 3) {
		c.addGroup(d)
	}
	for range max(oneOf(d, 2, 2, 3, 4)-len(c.groups), 0) {
		c.addNode(d)
	}
	for range oneOf(d, 1, 2, 2, 3) {
		c.addQueue(d)
	}
	for range oneOf(d, 3, 4, 4, 5, 5) {
		c.addWorkload(d, allKinds)
	}
}

// addSized adds a workload of the first queue that has the default priority and needs a number of GPUs in total.
func (c *Cluster) addSized(d dice, gpus int, arrival time.Duration) *workload {
	c.addWorkload(d, []kind{pod, job, job, rayCluster, rayCluster, mpiJob})
	w := &c.workloads[len(c.workloads)-1]
	w.queue, w.priority, w.arrival = c.queues[0].name, "", arrival
	w.workers, w.cpus, w.gpus = gpus, 1, 1
	if w.kind == pod || gpus == 0 || gpus > 4 {
		w.workers, w.gpus = 1, gpus
	}
	return w
}

// addOwnNode adds a node that has plenty of CPUs and memory.
func (c *Cluster) addOwnNode(d dice, gpus int) {
	c.addNode(d)
	n := &c.nodes[len(c.nodes)-1]
	n.cpus, n.memoryGi, n.gpus = 16, 64, gpus
}

// addRivals adds a queue that is likely to borrow, and one that has a quota.
func (c *Cluster) addRivals(d dice) {
	c.addQueue(d)
	c.addQueue(d)
	c.queues[0].gpuQuota, c.queues[1].gpuQuota = oneOf(d, 0, 1, 2, 4), oneOf(d, 1, 2, 4)
}

// addLatecomers adds workloads that may have the right to evict, by their queue or by their priority.
func (c *Cluster) addLatecomers(d dice) {
	for range d.between(1, 2) {
		w := c.addSized(d, oneOf(d, 1, 1, 2), oneOf(d, 5*time.Minute, 20*time.Minute, 5*time.Hour))
		if d.chance(0.6) {
			w.queue = c.queues[1].name
		} else {
			w.priority = v1alpha1.PriorityClassBuildPreemptible
		}
	}
}

// drawContention fills all GPUs with work of different sizes and priorities before other work arrives.
func (c *Cluster) drawContention(d dice) {
	c.addRivals(d)
	c.addQueue(d)
	total := 0
	for range d.between(2, 3) {
		gpus := oneOf(d, 1, 1, 2, 2, 3)
		w := c.addSized(d, gpus, oneOf(d, 0, 0, 0, 2*time.Minute))
		w.priority = oneOf(d, "", "", "", v1alpha1.PriorityClassBuildPreemptible)
		w.queue = c.queues[oneOf(d, 0, 0, 0, 2)].name
		total += gpus
	}
	first := oneOf(d, total, (total+1)/2)
	c.addOwnNode(d, first)
	c.addOwnNode(d, total-first)
	c.addLatecomers(d)
}

// drawScarcity uses up the CPUs or the memory of a node, and leaves some of its GPUs free.
func (c *Cluster) drawScarcity(d dice) {
	c.addRivals(d)
	c.addOwnNode(d, 4)
	for range d.between(2, 3) {
		c.addSized(d, oneOf(d, 0, 0, 1, 2), 0)
	}
	c.addLatecomers(d)
	isMemory := d.chance(0.5)
	for k := range c.workloads {
		if isMemory {
			c.workloads[k].memoryGi = oneOf(d, 16, 24, 32)
		} else {
			c.workloads[k].cpus = oneOf(d, 4, 5, 7)
		}
	}
}

// drawPurchases lets all work buy its nodes, from groups with different prices.
func (c *Cluster) drawPurchases(d dice) {
	for k := range d.between(2, maxGroups) {
		c.addGroup(d)
		c.groups[k].initialNodes, c.groups[k].maxNodes = 0, d.between(2, 3)
	}
	c.addRivals(d)
	for range d.between(3, 4) {
		c.addWorkload(d, allKinds)
	}
}

// drawRenewal puts work that may be movable on bought nodes, and leaves room for the successors of these nodes.
func (c *Cluster) drawRenewal(d dice) {
	for k, instanceType := range []string{"g5.xlarge", oneOf(d, "g5.2xlarge", "g5.12xlarge")} {
		c.addGroup(d)
		c.groups[k].instanceType, c.groups[k].initialNodes, c.groups[k].maxNodes = instanceType, 0, 5-3*k
	}
	c.addOwnNode(d, 0)
	c.addQueue(d)
	for k := range d.between(1, 2) {
		c.addWorkload(d, []kind{deployment, rayCluster, rayCluster, job})
		c.workloads[k].arrival, c.workloads[k].workers, c.workloads[k].gpus = 0, 2, 1
	}
}

// drawBacklog lets a large gang wait for running work, while small ones arrive that would fit at once.
func (c *Cluster) drawBacklog(d dice) {
	c.addQueue(d)
	c.addOwnNode(d, 4)
	c.addSized(d, d.between(2, 3), 0)
	c.addSized(d, d.between(3, 4), 2*time.Minute)
	for range d.between(1, 3) {
		c.addSized(d, d.between(1, 2), oneOf(d, 10*time.Minute, time.Hour))
	}
}
