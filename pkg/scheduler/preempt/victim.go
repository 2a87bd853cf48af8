// Package preempt finds the pods to evict for a gang. It looks for the smallest sufficient set among the pods that the gang is allowed
// to evict.
package preempt

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
)

// Victim is a set of pods of one gang that are evicted together: either one elastic replica, or all of the gang's running pods.
type Victim struct {
	Gang    *gang.Info
	Pods    []*snapshot.Pod
	Whole   bool // the gang stops; otherwise it keeps its minimum
	Idle    bool // It gives way because of the idle policy of its queue.
	Request snapshot.Resources
	Started time.Time // This is when the youngest pod started, or zero if the victim has just been bound.
	nodes   []string
	cost    cost

	ordinary *Victim // See withoutIdlePolicy.
}

// victimsOf returns the parts of a gang that may be preempted.
func victimsOf(g *gang.Info) []*Victim {
	if g.NonPreemptible || len(g.Running) == 0 {
		return nil
	}
	return partsOf(g)
}

// partsOf returns the elastic replicas of a running gang that can be evicted one by one, followed by the whole gang.
func partsOf(g *gang.Info) (victims []*Victim) {
	for k := range g.Groups {
		grp := &g.Groups[k]
		if grp.NotElastic || g.End != nil || len(g.Running) <= grp.Min {
			continue
		}
		var replicas []*Victim
		for _, pods := range gang.Replicas(g.Gang, grp.Name,
			func(p *snapshot.Pod) bool { return p.Node != "" && !p.Terminating }) {
			replicas = append(replicas, newVictim(g, pods, false))
		}
		// The minimum is kept by task priority, then by the lowest index, because worker 0 often coordinates the others.
		// Among pods without an index, those that work are kept, and of those the oldest.
		slices.SortStableFunc(replicas, func(a, b *Victim) int {
			return cmp.Or(cmp.Compare(b.Pods[0].TaskPriority, a.Pods[0].TaskPriority),
				cmp.Compare(a.Pods[0].Rank, b.Pods[0].Rank), cmp.Compare(b.cost.busy, a.cost.busy), a.Started.Compare(b.Started))
		})
		kept := 0
		for _, v := range replicas {
			if first := replicas[0]; first.Pods[0].TaskPriority > 0 { // Task priority decides instead of age, so all replicas get the same age.
				v.cost.youngest = first.cost.youngest
			}
			if kept >= grp.Min {
				victims = append(victims, v)
			}
			kept += len(v.Pods)
		}
	}
	return append(victims, newVictim(g, g.Running, true))
}

func newVictim(g *gang.Info, pods []*snapshot.Pod, whole bool) *Victim {
	v := &Victim{Gang: g, Pods: pods, Whole: whole, Request: gang.Sum(pods)}
	idle := g.Ray.Status != nil && g.Ray.Status.Fresh // This is based on what the Ray head reports.
	unused := true                                    // This is based on what capmgr-agent reports.
	for _, p := range pods {
		if !slices.Contains(v.nodes, p.Node) {
			v.nodes = append(v.nodes, p.Node)
		}
		if p.Started.After(v.Started) {
			v.Started = p.Started
		}
		idle = idle && p.IsIdleRayNode()
		unused = unused && p.GPUUse() == snapshot.NotInUse
	}
	v.cost = cost{
		milliGPU: v.Request.MilliGPU,
		milliCPU: v.Request.MilliCPU,
		priority: int64(g.Priority),
		youngest: math.MinInt64,
	}
	if g.End == nil {
		v.cost.state = active
	}
	if whole {
		v.cost.whole, v.cost.restarts = 1, g.Restarts
	}
	if whole && g.LacksQuota && g.End == nil {
		v.cost.highPriority = 1
	}
	switch {
	case idle:
	case unused:
		v.cost.busy = 1
	default:
		v.cost.busy = 2
	}
	if v.cost.restarts >= maxRestarts && !idle {
		v.cost.overRestarts = 1
	}
	// A victim that saves its work when it is evicted loses as little as a new one, so its age is ignored.
	if !v.Started.IsZero() && (g.CheckpointTime == 0 || !SavesWhenEvicted(g, pods[0])) {
		v.cost.youngest = -v.Started.Unix()
	}
	return v
}

// RunsOn reports whether the victim has a pod on a node.
func (v *Victim) RunsOn(node string) bool { return slices.Contains(v.nodes, node) }

// isSame reports whether two victims stand for the same pods. Index.remaining makes copies, so pointers do not tell.
func (v *Victim) isSame(o *Victim) bool { return v.Whole == o.Whole && v.Pods[0] == o.Pods[0] }

// state says whether anybody still needs a victim.
type state int

const (
	finished state = iota
	released       // The idle policy of its queue has released the victim.
	active
)

// cost orders victims, and sets of victims, by what their eviction loses. The fields are compared in order, and the first difference
// decides.
type cost struct {
	state         state // This is the highest state among the victims.
	highPriority  int   // This counts the gangs that stop although they would be non-preemptible if their queue had a quota.
	overRestarts  int   // This counts the working gangs that would be restarted more than maxRestarts times.
	whole         int   // This counts the gangs that stop.
	busy          int   // A victim adds 0 if nothing runs in it, 1 if it does not use its GPUs, and 2 otherwise.
	queuePriority int   // This is the highest priority among the victims' queues.
	milliGPU      int64 // This and milliCPU are the totals that are evicted.
	milliCPU      int64
	priority      int64 // This is the sum of the victims' priorities.
	// restarts is the sum of the victims' restarts. It keeps restarted work from being evicted again just because it is the youngest.
	restarts int
	// youngest is the negated start time of the youngest victim, in seconds, because the work that started last loses least.
	youngest int64
}

func (c cost) compare(o cost) int {
	return cmp.Or(cmp.Compare(c.state, o.state), cmp.Compare(c.highPriority, o.highPriority), cmp.Compare(c.overRestarts, o.overRestarts),
		cmp.Compare(c.whole, o.whole), cmp.Compare(c.busy, o.busy),
		cmp.Compare(c.queuePriority, o.queuePriority), cmp.Compare(c.milliGPU, o.milliGPU),
		cmp.Compare(c.milliCPU, o.milliCPU), cmp.Compare(c.priority, o.priority), cmp.Compare(c.restarts, o.restarts),
		cmp.Compare(c.youngest, o.youngest))
}

func (c cost) plus(o cost) cost {
	return cost{max(c.state, o.state), c.highPriority + o.highPriority, c.overRestarts + o.overRestarts,
		c.whole + o.whole, c.busy + o.busy,
		max(c.queuePriority, o.queuePriority), c.milliGPU + o.milliGPU, c.milliCPU + o.milliCPU,
		c.priority + o.priority, c.restarts + o.restarts, min(c.youngest, o.youngest)}
}

func compareVictims(a, b *Victim) int {
	if a.cost != b.cost { // This avoids reading gangs and pods, which are seldom in the processor's cache.
		return a.cost.compare(b.cost)
	}
	if a.Gang.ID != b.Gang.ID {
		return cmp.Compare(a.Gang.ID, b.Gang.ID)
	}
	return cmp.Or(cmp.Compare(a.Pods[0].TaskPriority, b.Pods[0].TaskPriority),
		cmp.Compare(a.Pods[0].UID, b.Pods[0].UID))
}
