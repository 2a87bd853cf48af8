package generate

import (
	"fmt"
	"slices"
	"time"

	"github.com/capmgr/capmgr/api/v1alpha1"
)

// These limits keep an exhaustive search fast.
const (
	maxInitialNodes = 6
	maxGroups       = 3
	maxWorkloads    = 6
)

const (
	zoneA = "us-east-1a"
	zoneB = "us-east-1b"
)

// arrivals lets workloads arrive together, while nodes boot, and after others have done work that is worth keeping.
var arrivals = []time.Duration{0, 0, 0, 2 * time.Minute, 10 * time.Minute, 10 * time.Minute, time.Hour, time.Hour, 5 * time.Hour}

// Draw returns the cluster for a seed. The same seed always gives the same cluster.
func Draw(seed uint64) *Cluster {
	c, d := &Cluster{seed: seed}, newDice(seed, "base")
	theme := drawTheme(newDice(seed, "theme"))
	theme.drawBase(c, d)

	// Most clusters have few features, so that a failure is easy to understand. Some have many, so that rare
	// combinations occur.
	probability := oneOf(d, 0.05, 0.06, 0.08, 0.12, 0.28)
	for index, f := range features {
		if d := newDice(seed, string(f.name)); d.chance(max(probability, theme.favored[f.name])) {
			for _, target := range c.drawTargets(d, f) {
				c.uses = append(c.uses, use{index, f.name, target, d.rand.Uint64()})
			}
		}
	}
	c.dropIdleUses()
	return c
}

// drawTargets chooses the parts of the cluster that get a feature. It adds a part if none is suitable, so that a
// feature does not depend on what else was drawn.
func (c *Cluster) drawTargets(d dice, f feature) []string {
	names := f.candidates(c, d)
	if len(names) == 0 {
		return nil
	}
	// The first candidate is favored, because most faults need two features in the same place.
	targets := []string{oneOf(d, names[0], oneOf(d, names...))}
	if second := oneOf(d, names...); second != targets[0] && d.chance(0.4) {
		targets = append(targets, second)
	}
	return targets
}

func drawPlace(d dice) place {
	return oneOf(d, place{zoneA, "a1"}, place{zoneA, "a1"}, place{zoneA, "a2"}, place{zoneB, "b1"}, place{zoneB, "b1"})
}

func (c *Cluster) initialNodes() int {
	n := len(c.nodes)
	for _, g := range c.groups {
		n += g.initialNodes
	}
	return n
}

func (c *Cluster) addNode(d dice) {
	if c.initialNodes() >= maxInitialNodes {
		return
	}
	c.nodes = append(c.nodes, node{
		place:    drawPlace(d),
		name:     fmt.Sprintf("node-%d", len(c.nodes)+1),
		cpus:     oneOf(d, 4, 8, 8, 16),
		memoryGi: oneOf(d, 16, 64),
		gpus:     oneOf(d, 0, 1, 2, 2, 3, 4, 4),
	})
}

func (c *Cluster) addGroup(d dice) {
	g := group{
		place:        drawPlace(d),
		name:         fmt.Sprintf("group-%c", 'a'+len(c.groups)),
		instanceType: oneOf(d, "g5.xlarge", "g5.xlarge", "g5.2xlarge", "g5.12xlarge", "g5.12xlarge", "m5.2xlarge"),
		maxNodes:     oneOf(d, 1, 2, 2, 3),
	}
	g.initialNodes = min(oneOf(d, 0, 0, 1, 1, 2), g.maxNodes, maxInitialNodes-c.initialNodes())
	c.groups = append(c.groups, g)
}

func (c *Cluster) addQueue(d dice) {
	c.queues = append(c.queues, queue{
		name:     fmt.Sprintf("team-%c", 'a'+len(c.queues)),
		gpuQuota: oneOf(d, unlimited, unlimited, 0, 1, 2, 3, 4, 4, 6),
	})
}

func (c *Cluster) addWorkload(d dice, kinds []kind) {
	w := workload{
		name:    fmt.Sprintf("work-%c", 'a'+len(c.workloads)),
		kind:    oneOf(d, kinds...),
		queue:   oneOf(d, c.queues...).name,
		arrival: oneOf(d, arrivals...),
		gangs:   1,
		workers: oneOf(d, 1, 1, 2, 2, 3),
		cpus:    oneOf(d, 1, 1, 1, 1, 2, 3),
		gpus:    oneOf(d, 0, 1, 1, 1, 1, 1, 1, 2),
	}
	// Work that comes later is more often urgent, because it then finds something to evict.
	if d.chance(0.1) || w.arrival > 0 && d.chance(0.5) {
		w.priority = oneOf(d, v1alpha1.PriorityClassBuildPreemptible, v1alpha1.PriorityClassBuildPreemptible,
			v1alpha1.PriorityClassBuild, v1alpha1.PriorityClassInference)
	}
	switch w.kind {
	case pod:
		w.workers, w.gpus = 1, oneOf(d, 0, 1, 1, 2, 4)
	case deployment:
		w.priority = oneOf(d, w.priority, v1alpha1.PriorityClassTrain) // Its default class is not preemptible.
	case job:
		w.workers = oneOf(d, 2, 2, 3, 4)
	case leaderWorkerSet:
		if w.workers == 1 {
			w.gangs = d.between(1, 3)
		}
	}
	c.workloads = append(c.workloads, w)
}

// workloadsOf returns the names of the workloads of some kinds. If there are none, it adds one.
func (c *Cluster) workloadsOf(d dice, kinds []kind) []string {
	return c.workloadsThat(d, func(w workload) bool { return slices.Contains(kinds, w.kind) }, kinds...)
}

// has reports whether a feature has been drawn for a part of the cluster.
func (c *Cluster) has(target string, f Feature) bool {
	return slices.ContainsFunc(c.uses, func(u use) bool { return u.name == f && u.target == target })
}

// workloadsThat returns the names of the suitable workloads. If there are none, it adds one of some kinds.
func (c *Cluster) workloadsThat(d dice, suits func(workload) bool, kinds ...kind) []string {
	if !slices.ContainsFunc(c.workloads, suits) && len(c.workloads) < maxWorkloads {
		c.addWorkload(d, kinds)
	}
	var names []string
	for _, w := range c.workloads {
		if suits(w) {
			names = append(names, w.name)
		}
	}
	return names
}

// groupNames returns the names of the node groups. If there are none, it adds one.
func (c *Cluster) groupNames(d dice) []string {
	if len(c.groups) == 0 {
		c.addGroup(d)
	}
	var names []string
	for _, g := range c.groups {
		names = append(names, g.name)
	}
	return names
}

// groupsWithoutReservation returns the names of the node groups that have no reserved capacity. If there are none, it adds one.
func (c *Cluster) groupsWithoutReservation(d dice) []string {
	names := slices.DeleteFunc(c.groupNames(d), func(name string) bool { return c.has(name, "reserved-capacity") })
	if len(names) == 0 && len(c.groups) < maxGroups {
		c.addGroup(d)
		return []string{c.groups[len(c.groups)-1].name}
	}
	return names
}

func (c *Cluster) queueNames(dice) []string {
	var names []string
	for _, q := range c.queues {
		names = append(names, q.name)
	}
	return names
}

// nodeNames returns the names of the nodes that exist at the start. If there are none, it adds one.
func (c *Cluster) nodeNames(d dice) []string {
	if c.initialNodes() == 0 {
		c.addNode(d)
	}
	return c.initialNodeNames()
}

func (c *Cluster) initialNodeNames() []string {
	var names []string
	for _, g := range c.groups {
		for k := range g.initialNodes {
			names = append(names, g.nodeName(k))
		}
	}
	for _, n := range c.nodes {
		names = append(names, n.name)
	}
	return names
}

// nodeName returns the name that the simulated cloud gives to a node of the group. The first one has the index 0.
func (g group) nodeName(index int) string { return fmt.Sprintf("%s-%02d", g.name, index+1) }
