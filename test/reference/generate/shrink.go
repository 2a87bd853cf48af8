package generate

import "slices"

// Shrink returns a cluster that still fails, and from which nothing can be removed without repairing it. Whatever depends on a removed
// thing goes with it. A cluster keeps at least one queue.
func (c *Cluster) Shrink(fails func(*Cluster) bool) *Cluster {
	// A reduction that has not helped rarely helps after the next one, so it gets another turn only after all the others.
	for next, inVain := 0, 0; ; {
		reductions := slices.Concat(c.removals(), c.simplifications())
		if inVain >= len(reductions) {
			return c
		}
		next %= len(reductions)
		smaller := c.clone()
		smaller.shrunk = true
		reductions[next](smaller)
		if smaller.dropIdleUses(); fails(smaller) {
			c, inVain = smaller, 0
		} else {
			next, inVain = next+1, inVain+1
		}
	}
}

// reduction changes a copy of the cluster for which it was made.
type reduction func(*Cluster)

// removals returns the reductions that remove an object, or a feature with its events.
func (c *Cluster) removals() []reduction {
	var all []reduction
	for k := range c.workloads {
		all = append(all, func(c *Cluster) { c.workloads = slices.Delete(c.workloads, k, k+1) })
	}
	for k := range c.uses {
		all = append(all, func(c *Cluster) { c.uses = slices.Delete(c.uses, k, k+1) })
	}
	for k := range c.groups {
		all = append(all, func(c *Cluster) { c.groups = slices.Delete(c.groups, k, k+1) })
	}
	for k := range c.nodes {
		all = append(all, func(c *Cluster) { c.nodes = slices.Delete(c.nodes, k, k+1) })
	}
	if len(c.queues) > 1 {
		for k := range c.queues {
			all = append(all, func(c *Cluster) { c.removeQueue(k) })
		}
	}
	return all
}

// removeQueue removes a queue, and moves its workloads to the first one that remains.
func (c *Cluster) removeQueue(index int) {
	name := c.queues[index].name
	c.queues = slices.Delete(c.queues, index, index+1)
	for k := range c.workloads {
		if c.workloads[k].queue == name {
			c.workloads[k].queue = c.queues[0].name
		}
	}
}

// simplifications returns the reductions that lower a number, or reset a field to its default.
func (c *Cluster) simplifications() []reduction {
	var all []reduction
	addIf := func(possible bool, r reduction) {
		if possible {
			all = append(all, r)
		}
	}
	for k, w := range c.workloads {
		addIf(w.gangs > 1, func(c *Cluster) { c.workloads[k].gangs-- })
		addIf(w.workers > 1, func(c *Cluster) { c.workloads[k].workers-- })
		addIf(w.arrival > 0, func(c *Cluster) { c.workloads[k].arrival = 0 })
		addIf(w.priority != "", func(c *Cluster) { c.workloads[k].priority = "" })
	}
	for k, g := range c.groups {
		addIf(g.initialNodes > 0, func(c *Cluster) { c.groups[k].initialNodes-- })
		addIf(g.maxNodes > max(g.initialNodes, 1), func(c *Cluster) { c.groups[k].maxNodes-- })
	}
	for k, q := range c.queues {
		addIf(q.gpuQuota != unlimited, func(c *Cluster) { c.queues[k].gpuQuota = unlimited })
	}
	return all
}
