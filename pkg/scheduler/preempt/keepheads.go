package preempt

import (
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// The workers of a minimum have the rank and the protections of their whole gang, so a search chooses that gang. Only then is the stop
// reduced to the workers that are needed, if the gang may keep its head.

// KeepHeads replaces the whole gangs among some evicted victims with their workers, wherever that is enough. needed returns the victims
// that the preemptor cannot do without and takes back the others. It returns nil if all of them together are not enough.
func (c Cluster) KeepHeads(victims []*Victim, needed func([]*Victim) []*Victim) []*Victim {
	return c.reduce(victims, false, needed)
}

// reduce is KeepHeads for victims that may also be moved. Workers that move strand no head, because they are back at once.
func (c Cluster) reduce(victims []*Victim, moves bool, needed func([]*Victim) []*Victim) []*Victim {
	for _, whole := range slices.Backward(victims) {
		if !c.mayReduce(whole) || !slices.Contains(victims, whole) {
			continue
		}
		checkpoint := c.Journal.Checkpoint()
		workers := workersOf(whole)
		c.divide(whole, workers, moves)
		others := slices.DeleteFunc(slices.Clone(victims), func(v *Victim) bool { return v == whole })
		if fewer := needed(append(others, workers...)); len(fewer) > 0 && (moves || !c.strandsHead(whole.Gang)) {
			victims = fewer
		} else {
			c.Journal.Rollback(checkpoint)
		}
	}
	return victims
}

// KeepHeadsFor is KeepHeads for a preemptor whose pods have been placed on the capacity of the victims.
func (c Cluster) KeepHeadsFor(p Preemptor, victims []*Victim) ([]*Victim, error) {
	s := c.newSearch(p)
	s.victims = victims
	err := s.keepHeads()
	return s.victims, err
}

func (s *search) keepHeads() (err error) {
	s.setVictims(s.reduce(s.victims, s.moves(), func(candidates []*Victim) []*Victim {
		fits := false
		if s.setVictims(candidates); err == nil {
			fits, err = s.stillFits(func(*snapshot.Pod, *placement.Node) bool { return true })
		}
		if !fits {
			return nil
		}
		err = s.spareUnneeded()
		return s.victims
	}))
	return err
}

// mayReduce reports whether a victim is a whole gang whose workers may leave in its place.
func (c Cluster) mayReduce(v *Victim) bool {
	return v.Whole && !v.Idle && !v.isBlocked && c.mayKeepHead(v.Gang)
}

// divide replaces an evicted victim with some of its parts. These do not return to their nodes in between, because the decision would then
// regard the nodes as used.
func (c Cluster) divide(whole *Victim, parts []*Victim, moves bool) {
	count := func(v *Victim, sign int) {
		if c.Victims.mark(v, sign); !moves {
			c.countEviction(v, int64(sign))
		}
	}
	count(whole, -1)
	for _, v := range parts {
		count(v, 1)
	}
	for _, p := range whole.Pods {
		if !c.Victims.IsEvicted(p) {
			c.Nodes.Evict(p, -1)
		}
	}
}

// workersOf divides the workers of a whole gang into the smallest sets that can leave. Those of an abandoned gang leave together,
// because their nodes would otherwise be billed for nothing.
func workersOf(whole *Victim) (victims []*Victim) {
	g := whole.Gang
	workers := slices.DeleteFunc(slices.Clone(whole.Pods), func(p *snapshot.Pod) bool { return !isWorker(g, p) })
	if g.IsAbandoned() && len(workers) > 0 {
		victims = []*Victim{newVictim(g, workers, false)}
	} else {
		for _, grp := range g.Groups {
			for _, pods := range gang.Replicas(g.Gang, grp.Name, func(p *snapshot.Pod) bool { return slices.Contains(workers, p) }) {
				victims = append(victims, newVictim(g, pods, false))
			}
		}
		needsSuspension := func(v *Victim) bool { return v.isFragile && g.RunsRayJob() && !g.FailsIfStopped() }
		victims = joinDependent(g, slices.DeleteFunc(victims, needsSuspension))
	}
	for _, v := range victims {
		v.OfMinimum, v.cost[queuePriority] = true, whole.cost[queuePriority]
	}
	return victims
}

func isWorker(g *gang.Info, p *snapshot.Pod) bool { return g.Group(p.Group).Workers != nil }

// mayKeepHead adds the maximum runtime of a gang's queue to its own deadlines. That time would run on while a job has no workers.
func (c Cluster) mayKeepHead(g *gang.Info) bool {
	hasDeadline := g.RunsRayJob() && !g.FailsIfStopped() && c.Queues.Of(g.Queue).IdlePolicy.MaxRuntime > 0
	return g.MayKeepHead() && !hasDeadline
}

// strandsHead reports whether a gang loses all workers that do its work, and its other pods would do harm by staying. They may hold a GPU,
// keep a purchased GPU node running, or tie the workers to a rack that has no room for them.
func (c Cluster) strandsHead(g *gang.Info) bool {
	staying := slices.DeleteFunc(slices.Clone(g.Running), c.Victims.IsEvicted)
	works := func(p *snapshot.Pod) bool {
		return isWorker(g, p) && (p.Request.MilliGPU > 0 || g.Allocated.MilliGPU == 0)
	}
	doesHarm := func(p *snapshot.Pod) bool {
		n := c.Nodes.ByName[p.Node]
		keepsGPUNode := n != nil && n.Group != "" && n.Allocatable.MilliGPU > 0
		return p.Request.MilliGPU > 0 || keepsGPUNode || (g.End == nil && hasRequiredDomain(p))
	}
	return !g.FailsIfStopped() && !slices.ContainsFunc(staying, works) && slices.ContainsFunc(staying, doesHarm)
}

func hasRequiredDomain(p *snapshot.Pod) bool {
	for c := p.Topology; c != nil; c = c.Parent {
		if c.Required > 0 {
			return true
		}
	}
	return false
}
