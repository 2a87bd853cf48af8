package preempt

import (
	"cmp"
	"iter"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
)

// maxSets limits how many sets of victims are tried for a pod. A few are enough, because predicates seldom refuse a node on which
// victims of that size were found.
const maxSets = 8

// victimSet is a set of victims that together make room for a pod on one node.
type victimSet struct {
	node    string
	victims []*Victim // It is nil if the node has no such set.
	cost    cost
}

func compareSets(a, b victimSet) int {
	return cmp.Or(a.cost.compare(&b.cost), cmp.Compare(a.node, b.node))
}

// nodeSets caches the victim set of each node for equal pods, so that a large gang does not search the whole cluster for every pod.
type nodeSets struct {
	pod     *snapshot.Pod
	sorted  []victimSet
	evicted int // This is how many victims the search had when the sets were last updated.
	rights  int // This is what search.rights returned when the sets were computed.
}

func (n *nodeSets) areFor(p needyPod) bool {
	return n != nil && n.pod.Group == p.Group && n.pod.Class == p.Class && n.pod.Request == p.Request && n.pod.Topology == p.Topology
}

// replace stores a new set for a node, or removes the node's set if the new one has no victims.
func (n *nodeSets) replace(set victimSet) {
	// The old set is usually the first one, because its victims have just been evicted.
	switch at := slices.IndexFunc(n.sorted, func(o victimSet) bool { return o.node == set.node }); {
	case at == 0:
		n.sorted = n.sorted[1:]
	case at > 0:
		n.sorted = slices.Delete(n.sorted, at, at+1)
	}
	if set.victims != nil {
		at, _ := slices.BinarySearchFunc(n.sorted, set, compareSets)
		n.sorted = slices.Insert(n.sorted, at, set)
	}
}

// victimSets yields sets of victims that make room for a pod, one for each node, starting with the set that loses least.
func (s *search) victimSets(p needyPod) iter.Seq2[[]*Victim, error] {
	return func(yield func([]*Victim, error) bool) {
		sets := s.updateSets(p)
		for k := 0; k < min(maxSets, len(sets.sorted)); {
			set := s.setOn(p, sets.sorted[k].node) // Evictions on other nodes may have ended the right to some victims.
			if set.victims == nil || set.cost != sets.sorted[k].cost {
				sets.replace(set)
				continue
			}
			k++
			if !yield(set.victims, nil) {
				return
			}
		}
	}
}

// updateSets returns the victim sets for a pod. If the previous pod was equal, it recomputes only the sets of the nodes on which
// victims have been chosen since then.
func (s *search) updateSets(p needyPod) *nodeSets {
	s.Journal.Record(func() { s.sets = nil }) // After a rollback, the sets would describe the wrong state.
	sets := s.sets[s.round]
	if rights := s.rights(); !sets.areFor(p) || sets.rights != rights {
		sets = &nodeSets{pod: p.Pod, evicted: len(s.victims), rights: rights}
		for _, node := range s.byNode().names {
			if set := s.setOn(p, node); set.victims != nil {
				sets.sorted = append(sets.sorted, set)
			}
		}
		slices.SortFunc(sets.sorted, compareSets)
		if s.sets == nil {
			s.sets = map[round]*nodeSets{}
		}
		s.sets[s.round] = sets
	}
	var changed []string
	for _, v := range s.victims[sets.evicted:] {
		changed = append(changed, v.nodes...)
	}
	slices.Sort(changed)
	for _, node := range slices.Compact(changed) {
		sets.replace(s.setOn(p, node))
	}
	sets.evicted = len(s.victims)
	return sets
}

// setOn returns the smallest set that was found to free enough resources on a node.
func (s *search) setOn(p needyPod, node string) victimSet {
	n := s.Nodes.ByName[node]
	if n == nil || s.Nodes.Excludes(p.Pod, n, p.in) || !s.Nodes.Suits(p.Pod, n.Node) {
		return victimSet{node: node}
	}
	isAllowed := func(v *Victim) bool { return s.isAllowedOn(p, n, v) }
	return s.smallestSet(node, isAllowed, func(victims []*Victim) bool { return s.suffices(p, n, victims...) })
}

// isAllowedOn reports whether a victim has to give way to a pod on a node. Only what the node lacks is contested, so a queue does not lose
// its GPUs because it is above its quota of a resource that is plentiful.
func (s *search) isAllowedOn(p needyPod, n *placement.Node, v *Victim) bool {
	contested, isShort := contestedOn(n, p.RequestOn(n.Node))
	c := contest{contested, n.Allocatable.MilliGPU > 0}
	if isShort && v.Request.MilliGPU == 0 { // It may hold the CPUs or the memory that the pod needs beside the GPUs.
		c.MilliGPU = 0
	}
	helps := v.frees(c.Resources)
	// Free GPUs are of no use to the preemptor while a gang that borrows GPUs holds the CPUs that it also needs.
	c.MilliGPU = s.Request.MilliGPU
	return (helps || v.frees(c.Resources)) && s.mayGetNode(p.Pod, n, v) && s.hasRight(v, c)
}

// smallestSet returns a sufficient set of allowed victims on a node. If elastic replicas are not enough, it tries evicting their whole
// gangs instead.
func (s *search) smallestSet(node string, allowed func(*Victim) bool, enough func([]*Victim) bool) victimSet {
	set := s.firstSufficient(node, allowed, enough)
	if set.victims != nil || !slices.ContainsFunc(s.byNode().of[node], func(v *Victim) bool { return !v.Whole }) {
		return set
	}
	mayStop := map[*gang.Info]bool{}
	for _, v := range s.byNode().of[node] {
		if rest := s.remaining(v); v.Whole && rest != nil && allowed(rest) {
			mayStop[v.Gang] = true
		}
	}
	if len(mayStop) == 0 {
		return set
	}
	return s.firstSufficient(node, func(v *Victim) bool { return (v.Whole || !mayStop[v.Gang]) && allowed(v) }, enough)
}

// firstSufficient adds the allowed victims of a node, those that lose least first, until they are enough. A small victim may use up the
// right to a larger one of its queue. If the victims are then not enough, the search starts again without the small one.
func (s *search) firstSufficient(node string, allowed func(*Victim) bool, enough func([]*Victim) bool) victimSet {
	set, inTheWay := s.addUntilEnough(node, allowed, enough)
	if set.victims != nil || inTheWay == nil {
		return set
	}
	return s.firstSufficient(node, func(v *Victim) bool { return !v.isSame(inTheWay) && allowed(v) }, enough)
}

// addUntilEnough makes one attempt for firstSufficient. If it fails, another attempt may succeed without the victim inTheWay.
func (s *search) addUntilEnough(node string, allowed func(*Victim) bool, enough func([]*Victim) bool) (set victimSet, inTheWay *Victim) {
	checkpoint := s.Journal.Checkpoint()
	defer s.Journal.Rollback(checkpoint)
	set = victimSet{node: node, cost: noCost}
	var chosen []*Victim
	for _, v := range s.cheapestFirst(s.byNode().of[node]) {
		s.Nodes.Evaluated++
		v = s.remaining(v)
		if v == nil || overlaps(chosen, v) {
			continue
		}
		if !allowed(v) {
			inTheWay = cmp.Or(inTheWay, s.smallerThan(v, chosen))
			continue
		}
		with := append(slices.Clip(chosen), v)
		if v.hasBudget && !s.budgetsAllowAll(with) {
			continue
		}
		if enough(with) {
			set.victims = withoutUnneeded(with, enough)
			break
		}
		chosen = with
		s.tryCharge(v) // Without this victim, its queue may be within its quota.
	}
	if len(set.victims) <= len(chosen) { // The right to a victim may have come from one that stays after all.
		s.Journal.Rollback(checkpoint)
		for _, v := range set.victims {
			if !allowed(v) {
				return victimSet{node: node}, v
			}
			s.tryCharge(v)
		}
	}
	s.Journal.Rollback(checkpoint)
	set.cost = s.costOfSet(set.victims)
	return set, inTheWay
}

// tryCharge is like charge for a victim whose pods stay on their nodes. The caller has to roll back.
func (s *search) tryCharge(v *Victim) {
	s.charge(v)
	s.assumeModelsEvicted(v, 1)
}

// smallerThan returns the first of some victims that competes with v for what their queue has to give back, and frees less. It returns nil
// if there is none.
func (s *search) smallerThan(v *Victim, victims []*Victim) *Victim {
	for _, o := range victims {
		if o.Gang.Queue == v.Gang.Queue && o.Gang.Queue != s.Gang.Queue && !v.Request.FitsIn(o.Request) {
			return o
		}
	}
	return nil
}

// withoutUnneeded drops victims that the later ones make unnecessary. It tries the most expensive ones first.
func withoutUnneeded(victims []*Victim, enough func([]*Victim) bool) []*Victim {
	for k := len(victims) - 2; k >= 0; k-- {
		if without := slices.Delete(slices.Clone(victims), k, k+1); enough(without) {
			victims = without
		}
	}
	return victims
}

// budgetsAllowAll is like budgetsAllow for victims that are each allowed by themselves.
func (s *search) budgetsAllowAll(victims []*Victim) bool {
	var pods []*snapshot.Pod
	for _, v := range victims {
		if !v.hasBudget || !s.isJudgedLater(v) {
			pods = append(pods, v.Pods...)
		}
	}
	switch {
	case !s.index.blocked(pods):
		return true
	case s.index.blocked(s.guardedPods(victims)):
		return false
	}
	s.mayBreakBudgets = true
	return !s.keepsBudgets
}

// guardedPods returns the pods of victims that PodDisruptionBudgets still protect from the preemptor.
func (s *search) guardedPods(victims []*Victim) (pods []*snapshot.Pod) {
	for _, v := range victims {
		if until, ends := s.guardedUntil(v); !ends || s.Now.Before(until) {
			pods = append(pods, v.Pods...)
		}
	}
	return pods
}

// overlaps reports whether v shares pods with one of the victims. That happens because a whole gang includes its elastic replicas.
func overlaps(victims []*Victim, v *Victim) bool {
	return slices.ContainsFunc(victims, func(o *Victim) bool { return o.Gang.ID == v.Gang.ID && (o.Whole || v.Whole) })
}

// contestedOn returns the part of a request that a node is short of. If the node lacks nothing, it returns the whole request.
func contestedOn(n *placement.Node, request snapshot.Resources) (short snapshot.Resources, isShort bool) {
	for d := range snapshot.NumDimensions {
		if d.Of(request) > d.Of(n.FreeSoon()) {
			d.Set(&short, d.Of(request))
		}
	}
	if short.IsZero() {
		return request, false
	}
	return short, true
}
