package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// EvictFrom evicts the victim of a queue, or of one below it, that frees some of a resource and whose eviction loses
// least. It returns nil if there is none.
func (c Cluster) EvictFrom(q *queue.Queue, d snapshot.Dimension) (best *Victim) {
	for _, name := range c.Victims.byQueue.names {
		if !c.Queues.ByName[name].IsBelow(q) {
			continue
		}
		for _, v := range c.Victims.byQueue.of[name] {
			if best != nil && v.cost.compare(best.cost) >= 0 {
				break
			}
			v = c.Victims.remaining(v)
			if v != nil && d.Of(v.Request) > 0 && !c.Victims.blocked(v.Pods) {
				best = v
				break
			}
		}
	}
	if best != nil {
		c.evict(best)
	}
	return best
}

// EvictGang evicts all running pods of a gang. It returns nil if there are none, or PodDisruptionBudgets do not allow
// it.
func (c Cluster) EvictGang(g *gang.Info) *Victim {
	return c.evictPods(g, slices.DeleteFunc(slices.Clone(g.Running), c.Victims.IsEvicted), true)
}

// EvictOn evicts the running pods of a gang on one node. It returns nil if there are none, or PodDisruptionBudgets do
// not allow it.
func (c Cluster) EvictOn(node string, g *gang.Info) *Victim {
	return c.evictPods(g, slices.DeleteFunc(slices.Clone(g.Running), func(p *snapshot.Pod) bool {
		return p.Node != node || c.Victims.IsEvicted(p)
	}), false)
}

func (c Cluster) evictPods(g *gang.Info, pods []*snapshot.Pod, whole bool) *Victim {
	if len(pods) == 0 || c.Victims.blocked(pods) {
		return nil
	}
	v := newVictim(g, pods, whole)
	c.evict(v)
	return v
}

// VictimsOn returns what can be evicted from a node to move it elsewhere, nil if that is not all that runs there:
// elastic replicas, and gangs of a single pod that no RayCluster owns, if they come back.
func (c Cluster) VictimsOn(n *snapshot.Node) (victims []*Victim) {
	for _, p := range n.Pods {
		if p.BelongsToNode {
			continue
		}
		k := slices.IndexFunc(c.Victims.byNode.of[n.Name], func(v *Victim) bool {
			return slices.Contains(v.Pods, p) && len(v.nodes) == 1 &&
				(!v.Whole || len(v.Pods) == 1 && v.Gang.Ray.Cluster.UID == "")
		})
		if k < 0 || p.Terminating || p.BlocksNodeRemoval != "" || !c.comesBack(c.Victims.byNode.of[n.Name][k]) {
			return nil
		}
		if v := c.Victims.byNode.of[n.Name][k]; !slices.Contains(victims, v) {
			victims = append(victims, v)
		}
	}
	return victims
}

// Move evicts victims from a node whose pods have a place elsewhere. It returns false if PodDisruptionBudgets do not
// allow it.
func (c Cluster) Move(victims []*Victim) bool {
	for _, v := range victims {
		if c.Victims.blocked(v.Pods) {
			return false
		}
		c.Victims.mark(v, 1)
	}
	return true
}

// evict plans the eviction of a victim, without asking for the right to it.
func (c Cluster) evict(v *Victim) {
	c.Victims.mark(v, 1)
	for _, p := range v.Pods {
		c.Nodes.Evict(p, 1)
	}
	c.Queues.Use(v.Gang, v.Request.Times(-1), v.Request)
}
