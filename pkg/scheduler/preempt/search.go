package preempt

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/cluster"
	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Cluster is what victims are searched in.
type Cluster struct {
	Now     time.Time
	Journal *journal.Journal
	Queues  *queue.Tree
	Nodes   *cluster.Model
	Victims *Index

	MissingQueues map[string]time.Time // see snapshot.Snapshot

	// Scheduled has the gangs that the decision binds or evicts others for. They are not evicted.
	Scheduled map[snapshot.GangID]bool
	// IsAdmitted reports whether new pods of a gang may run in its queue. If it is nil, all may.
	IsAdmitted func(*gang.Info) bool
	// RequeueAt is called with the time at which a victim ceases to be protected.
	RequeueAt func(time.Time)
}

// Preemptor is pods of a gang that need capacity which others use.
type Preemptor struct {
	Gang    *gang.Info
	Pods    []*snapshot.Pod
	Request snapshot.Resources
	Search  cluster.Search // for the capacity of terminating pods

	// Relocate is for capacity that is free in the wrong places: the victims must fit on other nodes, where their
	// capacity is held for them.
	Relocate bool
}

// Protection says why a preemptor may not evict a victim now. If no field does, it is a PodDisruptionBudget.
type Protection struct {
	*Victim
	MinRuntime time.Duration
	LosesMore  bool      // than the wait of the preemptor justifies; that may end before Until
	QueueError bool      // its queue is invalid or missing
	Until      time.Time // zero: unknown
}

// search is the search for one preemptor.
type search struct {
	Cluster
	Preemptor
	victims   []*Victim
	protected *Protection // of the first victim that the preemptor may not evict yet
	spent     wait        // that the victims require
	sets      nodeSets
	conflicts bool // victims were evicted for something that the model does not count

	confined bool      // to some nodes; see cluster.Model.Excludes
	inRegion []*Victim // on the nodes of the topology domains that are being tried, sorted; nil: there is no such limit
}

// maxDisruption is how many times the GPUs of the preemptor are evicted at most, unless its queue is entitled to them
// by its quota, the victims are work of its own queue with a lower priority, or it has waited for their reclaimTimeout.
const maxDisruption = 4

// Evict evicts the smallest sufficient set of pods that the preemptor has a right to, and places its pods there. It
// returns nil, having changed nothing, if there is none. protected is work that has to give way as well, but not yet.
func (c Cluster) Evict(p Preemptor) (victims []*Victim, protected *Protection, err error) {
	s := &search{Cluster: c, Preemptor: p}
	s.confined = p.Gang.Topology != nil || p.Gang.SingleZone || p.Gang.EqualNodes
	if !s.mayEvictAny() {
		return nil, nil, nil
	}
	checkpoint := c.Journal.Checkpoint()
	ok := p.Relocate || s.evictForLimits()
	switch {
	case !ok:
	case p.Gang.Topology != nil:
		defer c.Nodes.Release(p.Pods)
		ok, err = s.evictInDomains()
	default:
		ok, err = s.evictForNodes(p.Pods)
	}
	if ok {
		err = s.restoreUnneeded()
	}
	if ok && err == nil && p.Relocate {
		ok, err = s.placeVictims()
	}
	evicted := int64(0)
	for _, v := range s.victims {
		if s.Relocate || v.Gang.Queue != s.Gang.Queue && v.Gang.End == nil && !s.hasTimedOut(v) {
			evicted += v.Request.MilliGPU
		}
	}
	_, quota := s.entitled(nil)
	disproportionate := evicted > maxDisruption*max(1000, s.Request.MilliGPU) && (!quota || s.Relocate)
	if err != nil || !ok || len(s.victims) == 0 || disproportionate {
		c.Journal.Rollback(checkpoint)
		return nil, s.protected, err
	}
	return s.victims, s.protected, nil
}

// evictForLimits evicts until no limit of the preemptor's queues is in the way.
func (s *search) evictForLimits() bool {
	for {
		exceeded := s.Queues.Exceeded(s.Gang, s.Request, queue.Allocated)
		if exceeded == nil {
			return true
		}
		victim := s.cheapest(exceeded.Resource.Only(s.Request), func(v *Victim) bool {
			return !exceeded.Quota && s.Queues.ByName[v.Gang.Queue].IsBelow(exceeded.Queue)
		})
		if victim == nil {
			return false
		}
		s.evict(victim)
	}
}

// cheapest returns the allowed victim whose eviction loses least; nil if there is none.
func (s *search) cheapest(contested snapshot.Resources, accept func(*Victim) bool) (best *Victim) {
	for _, q := range s.Victims.byQueue.names {
		for _, v := range s.Victims.candidates(q) {
			if best != nil && v.cost.compare(best.cost) >= 0 {
				break
			}
			s.Nodes.Evaluated++
			finished := v.Gang.End != nil
			v = s.Victims.remaining(v)
			if v != nil && accept(v) && s.mayEvict(v, contested) {
				best = v
				break
			}
			if !finished && !s.Relocate && q != s.Gang.Queue && !s.mayReclaim(q, s.Request) {
				break
			}
		}
	}
	return best
}

// evictForNodes places pods of the preemptor. Those for which there is no capacity get that of one victim if it is
// enough, otherwise that of several on one node.
func (s *search) evictForNodes(pods []*snapshot.Pod) (ok bool, err error) {
	for _, p := range pods {
		ok, err = s.try(p, nil)
		for _, evictFor := range [...]func(*snapshot.Pod) (bool, error){s.evictOne, s.evictSet, s.evictConflicting} {
			if !ok && err == nil {
				ok, err = evictFor(p)
			}
		}
		if !ok {
			return false, err
		}
	}
	return true, nil
}

// evictOne places a pod on the capacity of a single victim.
func (s *search) evictOne(p *snapshot.Pod) (bool, error) {
	// If there was none for an equal pod, the sets have those that suffice since.
	if s.sets.pod != nil && s.sets.areFor(p) {
		return false, nil
	}
	cheapest := s.cheapest
	if s.inRegion != nil {
		cheapest = s.cheapestInRegion
	}
	one := cheapest(p.Request, func(v *Victim) bool {
		return slices.ContainsFunc(v.nodes, func(node string) bool { return s.suffices(p, s.Nodes.ByName[node], v) })
	})
	if one == nil {
		return false, nil
	}
	return s.try(p, []*Victim{one})
}

// suffices reports whether a pod has enough capacity on a node when some victims have gone.
func (s *search) suffices(p *snapshot.Pod, n *cluster.Node, victims ...*Victim) bool {
	if n == nil || s.confined && s.Nodes.Excludes(p, n, &s.Search) {
		return false
	}
	vacated := n.Vacated()
	for _, v := range victims {
		for _, victim := range v.Pods {
			if victim.Node == n.Name {
				vacated.Leave(victim)
			}
		}
	}
	return vacated.Suffices(p)
}

// try evicts victims and places a pod, or changes nothing.
func (s *search) try(p *snapshot.Pod, victims []*Victim) (ok bool, err error) {
	checkpoint, before := s.Journal.Checkpoint(), len(s.victims)
	for _, v := range victims {
		s.evict(v)
	}
	unplaced, err := s.Nodes.PlaceAll([]*snapshot.Pod{p}, s.Search)
	if unplaced != nil || err != nil {
		s.Journal.Rollback(checkpoint)
		s.victims = s.victims[:before]
		return false, err
	}
	return true, nil
}

// evict plans the eviction of a victim.
func (s *search) evict(v *Victim) {
	s.Victims.mark(v, 1)
	for _, p := range v.Pods {
		s.Nodes.Evict(p, 1)
	}
	s.charge(v)
	s.victims = append(s.victims, v)
}

// charge counts a victim in what decides about the right to the next one.
func (s *search) charge(v *Victim) {
	if before, more := s.spent, s.waitFor(v); more.seconds > 0 {
		s.spent = before.plus(more)
		s.Journal.Record(func() { s.spent = before })
	}
	if !s.Relocate {
		s.Queues.Use(v.Gang, v.Request.Times(-1), v.Request)
	}
}

// restoreUnneeded takes back the eviction of victims that turned out not to be needed, the largest first: a later
// victim may have freed enough for several pods.
func (s *search) restoreUnneeded() error {
	var unused snapshot.Resources // by the preemptor, where its victims run
	counted := map[string]bool{}
	for _, v := range s.victims {
		for _, p := range v.Pods {
			switch n := s.Nodes.ByName[p.Node]; {
			case n == nil: // it takes no pods
				unused = unused.Add(p.Request)
			case !counted[p.Node]:
				unused, counted[p.Node] = unused.Add(n.FreeSoon()), true
			}
		}
	}
	bySize := slices.Clone(s.victims)
	slices.SortStableFunc(bySize, func(a, b *Victim) int { return compareVictims(b, a) })
	for _, v := range bySize {
		if !v.Request.FitsIn(unused) {
			continue
		}
		checkpoint := s.Journal.Checkpoint()
		// Only the predicates can tell whether these fit beside the victim.
		moved := s.unplace(v.nodes, func(p *snapshot.Pod) bool { return s.conflicts || dependsOnOthers(p) })
		s.Victims.mark(v, -1)
		for _, p := range v.Pods {
			s.Nodes.Evict(p, -1)
		}
		if !s.Relocate {
			s.Queues.Use(v.Gang, v.Request, v.Request.Times(-1))
		}
		ok, err := s.placeElsewhere(v.nodes, moved)
		if err != nil {
			return err
		}
		if !ok || s.Queues.Exceeded(s.Gang, s.Request, queue.Allocated) != nil {
			s.Journal.Rollback(checkpoint)
			continue
		}
		s.victims = slices.DeleteFunc(s.victims, func(o *Victim) bool { return o == v })
		unused = unused.Sub(v.Request)
	}
	return nil
}

// placeElsewhere places some of the preemptor's pods again, and those on nodes without enough capacity for them.
func (s *search) placeElsewhere(nodes []string, moved []*snapshot.Pod) (ok bool, err error) {
	overcommitted := slices.DeleteFunc(slices.Clone(nodes), func(name string) bool {
		return s.Nodes.ByName[name] == nil || !s.Nodes.ByName[name].IsOvercommitted()
	})
	moved = append(moved, s.unplace(overcommitted, func(*snapshot.Pod) bool { return true })...)
	unplaced, err := s.Nodes.PlaceAll(moved, s.Search)
	return unplaced == nil, err
}

// unplace takes the selected pods of the preemptor off some nodes, and returns them.
func (s *search) unplace(nodes []string, selected func(*snapshot.Pod) bool) (moved []*snapshot.Pod) {
	for _, name := range nodes {
		n := s.Nodes.ByName[name]
		for _, p := range s.Pods {
			if n != nil && selected(p) && s.Nodes.NodeOf(p) == n {
				s.Nodes.Unplace(p, n)
				moved = append(moved, p)
			}
		}
	}
	return moved
}
