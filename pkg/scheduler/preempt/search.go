package preempt

import (
	"iter"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
)

// Cluster is the state of a decision in which victims are searched.
type Cluster struct {
	Now     time.Time
	Journal *journal.Journal
	Queues  *queue.Tree
	Nodes   *placement.Model
	Victims *Index

	MissingQueues map[string]time.Time // This is the field of the same name in snapshot.Snapshot.

	// Scheduled has the gangs that the decision binds or evicts others for. They are not evicted.
	Scheduled map[snapshot.GangID]bool
	// IsAdmitted reports whether new pods of a gang may run in its queue. If it is nil, all may.
	IsAdmitted func(*gang.Info) bool
	// RequeueAt is called with the time at which a victim ceases to be protected.
	RequeueAt func(time.Time)

	looksAhead bool // Now is in the future, and the search only tries out what would happen then.
}

// Preemptor describes the pods of a gang that need capacity which other pods are using.
type Preemptor struct {
	Gang    *gang.Info
	Pods    []*snapshot.Pod
	Request snapshot.Resources
	Search  placement.Search // It must allow the capacity of terminating pods. Its suppliers are asked before any work is stopped.

	Victims Kind
}

// Kind says which victims a search may choose.
type Kind int

const (
	// Permitted stands for all victims that the preemptor may evict. The unused ones go first.
	Permitted Kind = iota
	// Unused stands for finished gangs, and for gangs that their idle policy has released.
	Unused
	// Movable stands for victims that fit on other nodes, where capacity is then held for them. They help when enough capacity is free,
	// but in the wrong places.
	Movable
)

// Protection says why a preemptor may not evict a victim yet. If none of the fields gives a reason, a PodDisruptionBudget protects the
// victim.
type Protection struct {
	*Victim
	MinRuntime time.Duration
	LosesMore  bool      // The victim would lose more than the preemptor's wait justifies. This may end before Until.
	TooLarge   bool      // The victims have more than MaxDisruption times the GPUs of the preemptor.
	QueueError bool      // The victim's queue is invalid or missing.
	Until      time.Time // This is when the protection ends, or zero if that is unknown.
}

// TimesOut reports whether a PodDisruptionBudget protects the victim until the preemptor has waited for long enough. p may be nil.
func (p *Protection) TimesOut() bool {
	return p != nil && !p.Until.IsZero() && p.MinRuntime == 0 && !p.LosesMore && !p.QueueError
}

// search finds the victims of one preemptor. It supplies the preemptor's placement, which tells it for
// which pod, and in which domains, room is needed.
type search struct {
	Cluster
	Preemptor
	index *Index
	own   *queue.Queue // This is the queue of the preemptor.

	victims    []*Victim
	protected  *Protection // This is for the first victim that the preemptor may not evict yet.
	spent      wait        // The victims so far require this wait.
	hasRegrets bool        // Other victims might have led further.
	passedOver []*Victim   // These are not evicted for a limit, because an attempt that began with one of them has failed.
	conflicts  bool        // Victims were evicted for something that the model does not count.

	clearedFor *snapshot.Pod // This is the last pod whose rivals were evicted from a whole domain.

	mayStopWork   bool // This is what mayStopAnyWork returned when the search began.
	round         round
	hasSparedSome bool // The round onlyBorrowers has ruled out a victim.
	sets          map[round]*nodeSets
}

// round restricts a choice of victims. Each choice is first made among the unused victims, then among the teams above their quota, and
// only then among all teams.
type round int

const (
	allTeams round = iota
	onlyBorrowers
	onlyUnused
)

func (c Cluster) newSearch(p Preemptor) search {
	return search{Cluster: c, Preemptor: p, index: c.Victims, own: c.Queues.ByName[p.Gang.Queue]}
}

func (s *search) moves() bool { return s.Preemptor.Victims == Movable }

// byNode returns the victims of each node that the current round has to look at.
func (s *search) byNode() *victimLists {
	if s.round == onlyUnused {
		return &s.index.unused
	}
	return &s.index.byNode
}

// candidates returns the victims of a queue that the current round has to look at.
func (s *search) candidates(queue string) []*Victim {
	all := s.index.candidates(queue)
	if s.round == onlyUnused {
		return all[:sort.Search(len(all), func(k int) bool { return !all[k].IsUnused() })]
	}
	return all
}

// MaxDisruption limits the GPUs that are evicted to this multiple of the GPUs that the preemptor needs. The limit does not apply if the
// preemptor stays within its quota, if the victims are lower-priority work in its own queue, or if it has waited for their
// reclaimTimeout. It always applies to relocations.
const MaxDisruption = 4

// RetryPause is how long a gang for which others were evicted waits before it may evict again. If the first eviction did
// not help, evicting more is unlikely to.
const RetryPause = 5 * time.Minute

// Evict evicts the smallest sufficient set of pods that the preemptor is allowed to evict, and places the preemptor's pods in the freed
// capacity. If there is no such set, or if the pods need no victims, it changes nothing and returns none. protected describes a victim that
// would also have to give way, but may not be evicted yet.
func (c Cluster) Evict(p Preemptor) (victims []*Victim, protected *Protection, err error) {
	if probe := c.newSearch(p); !probe.mayEvictAny() { // Most searches end here, without an allocation.
		return nil, nil, nil
	}
	s := new(c.newSearch(p))
	search := p.Search
	s.mayStopWork, s.Search.Suppliers, search.Finish = s.mayStopAnyWork(), nil, s.finish
	if c.HasUnused() && !s.moves() {
		search.Suppliers = append([]placement.Supplier{supplier{search: s, ofUnused: true}}, search.Suppliers...)
	}
	if s.mayStopWork {
		search.Suppliers = append(slices.Clip(search.Suppliers), supplier{search: s})
	}
	for checkpoint := c.Journal.Checkpoint(); ; s.hasRegrets = false {
		ok := s.moves() || s.evictForLimits()
		forLimits := s.victims
		if ok {
			ok, err = c.Nodes.Place(p.Pods, search)
		}
		if ok && len(s.victims) > 0 {
			return s.victims, s.protected, nil
		}
		c.Journal.Rollback(checkpoint)
		if ok {
			return nil, nil, nil
		}
		// The first victim for a limit may have used up the right to a larger one, which would have been enough.
		mayRegret := len(forLimits) > 0 && (s.hasRegrets || !forLimits[0].Whole && forLimits[0].Gang.Queue != p.Gang.Queue)
		if err != nil || !mayRegret || len(s.passedOver) == maxSets || c.Nodes.IsOverBudget() {
			return nil, s.obstacle(p), err
		}
		s.passedOver = append(s.passedOver, forLimits[0])
	}
}

// obstacle returns the protection to report after a search has failed. A PodDisruptionBudget that is going to time out is reported only if
// the search will not fail anyway by then, because users would otherwise wait for that time in vain.
func (s *search) obstacle(p Preemptor) *Protection {
	first := s.protected
	if !first.TimesOut() || s.looksAhead {
		return first
	}
	defer s.Journal.Rollback(s.Journal.Checkpoint())
	then := s.Cluster
	then.Now, then.RequeueAt, then.looksAhead = first.Until, func(time.Time) {}, true
	if victims, next, _ := then.Evict(p); victims == nil && next == nil { // An error will be reported when that time has come.
		return nil
	}
	return first
}

// finish completes a placement of all pods, or rejects it.
func (s *search) finish() (ok bool, err error) {
	rights := s.rights()
	if err := s.spareUnneeded(); err != nil || len(s.victims) == 0 {
		return err == nil, err
	}
	ok = s.rights() == rights || s.keepsRights()
	if ok && !s.moves() {
		err = s.shrinkInstead()
	}
	ok = ok && err == nil && !s.isDisproportionate()
	if ok && s.moves() {
		ok, err = s.placeVictims()
	}
	s.hasRegrets = s.hasRegrets || !ok
	return ok, err
}

// isDisproportionate reports whether the victims exceed MaxDisruption. If they do, it records the largest one as protected.
func (s *search) isDisproportionate() bool {
	evicted, largest := int64(0), (*Victim)(nil)
	for _, v := range s.victims {
		isReclaimed := v.Gang.Queue != s.Gang.Queue && !v.IsUnused()
		if s.moves() || (isReclaimed && !s.hasTimedOut(v)) {
			evicted += v.Request.MilliGPU
			if largest == nil || v.Request.MilliGPU > largest.Request.MilliGPU {
				largest = v
			}
		}
	}
	isExempt := !s.moves() && s.own.Guarantees(s.Request, nil)
	if isExempt || evicted <= MaxDisruption*max(1000, s.Request.MilliGPU) {
		return false
	}
	if s.protected == nil {
		s.protected = &Protection{Victim: largest, TooLarge: true}
	}
	return true
}

// evictForLimits evicts victims until the preemptor fits within the limits of its queues, and reports whether that was possible.
func (s *search) evictForLimits() bool {
	for {
		exceeded := s.Queues.Exceeded(s.Gang, s.Request, queue.Allocated)
		if exceeded == nil {
			return true
		}
		victim := s.victimFor(exceeded)
		if victim == nil {
			return false
		}
		s.evict(victim)
	}
}

// victimFor returns the cheapest victim that frees some of an exceeded limit, or nil if there is none. A queue that is above its share of
// the limited resource comes first, and then a queue that is above its share of anything else that the preemptor requests.
func (s *search) victimFor(exceeded *queue.Exceeded) *Victim {
	helps := func(v *Victim) bool {
		counts := !exceeded.Quota || v.Gang.NonPreemptible
		return counts && exceeded.Resource.Of(v.Request) > 0 && s.Queues.ByName[v.Gang.Queue].IsBelow(exceeded.Queue) &&
			!slices.ContainsFunc(s.passedOver, v.isSame)
	}
	for range s.rounds {
		for _, contested := range [...]snapshot.Resources{exceeded.Resource.Only(s.Request), s.Request} {
			if victim := s.cheapest(contested, helps); victim != nil {
				return victim
			}
		}
	}
	return nil
}

// rounds begins each round that may find other victims than the rounds before it.
func (s *search) rounds(yield func(round) bool) {
	begin := func(r round) bool {
		s.round = r
		return yield(r)
	}
	if s.HasUnused() && !s.moves() && !begin(onlyUnused) {
		return
	}
	if s.mayStopWork && begin(onlyBorrowers) && s.hasSparedSome {
		begin(allTeams)
	}
}

// cheapest returns the allowed victim whose eviction loses least, or nil if there is none.
func (s *search) cheapest(contested snapshot.Resources, accept func(*Victim) bool) (best *Victim) {
	if v := s.index.first(); v != nil && !v.Idle && accept(v) && s.mayEvict(v, contested) { // This saves checking a victim in each queue.
		s.Nodes.Evaluated += int64(len(s.index.byQueue.names))
		return v
	}
	for _, q := range s.index.byQueue.names {
		for _, v := range s.candidates(q) {
			if best != nil && v.cost.compare(best.cost) >= 0 {
				break
			}
			s.Nodes.Evaluated++
			isUnused := v.IsUnused()
			v = s.remaining(v)
			if v != nil && accept(v) && s.mayEvict(v, contested) {
				best = v
				break
			}
			if !isUnused && !s.moves() && q != s.Gang.Queue && !s.mayReclaimAny(q) {
				break
			}
		}
	}
	return best
}

// supplier offers either the unused victims of a search or the others to the placement. That way, nodes are bought after the unused
// victims have gone, and before any work is stopped.
type supplier struct {
	*search
	ofUnused bool
}

// Options implements placement.Supplier. A pod gets the capacity of one victim if that is enough, and otherwise the
// capacity of several on one node. The last resort is to evict its rivals from a whole domain.
func (s supplier) Options(pods []*snapshot.Pod, in *placement.Search) iter.Seq[placement.Option] {
	return func(yield func(placement.Option) bool) {
		p := needyPod{pods[0], in}
		for r := range s.rounds {
			if (r == onlyUnused) != s.ofUnused {
				continue
			}
			if !s.yieldOnOneNode(p, yield) || !s.yieldClearedDomains(p, yield) {
				return
			}
		}
	}
}

// yieldOnOneNode yields the options that evict from the node which the pod then gets. It returns false as soon as yield does.
func (s *search) yieldOnOneNode(p needyPod, yield func(placement.Option) bool) bool {
	for _, find := range [...]func(needyPod) iter.Seq2[[]*Victim, error]{s.singleVictims, s.victimSets, s.conflictingVictims} {
		for victims, err := range find(p) {
			evict := func() (bool, error) {
				for _, v := range victims {
					s.evict(v)
				}
				return err == nil, err
			}
			// In the last round, a later option may come from a team that was above its quota before this search began.
			mayCostMore := s.round == allTeams || (len(victims) == 1 && s.hasCheapNeighbors(victims[0]))
			if !yield(placement.Option{Apply: evict, MayCostMore: mayCostMore}) {
				return false
			}
		}
	}
	return true
}

// hasCheapNeighbors reports whether several elastic workers, or unused victims with smaller ones, may make the same room as a victim.
func (s *search) hasCheapNeighbors(v *Victim) bool {
	if v.cost.state == active && s.index.unusedWithGPUs > 0 {
		return true
	}
	return v.Whole && v.cost.state != finished && slices.ContainsFunc(v.nodes, func(node string) bool {
		return slices.ContainsFunc(s.index.byNode.of[node], func(o *Victim) bool { return !o.Whole })
	})
}

// needyPod is a pod that needs room within the domains that a placement has chosen.
type needyPod struct {
	*snapshot.Pod
	in *placement.Search
}

// Room implements placement.Supplier. It counts all pods that the preemptor might evict, judging only by queues and priorities.
func (s supplier) Room(n *placement.Node) (room snapshot.Resources) {
	for _, v := range s.index.byNode.of[n.Name] {
		if !s.counts(v) {
			continue
		}
		for _, p := range n.Pods {
			isPart := p.Gang == v.Gang.ID && (v.Whole || slices.Contains(v.Pods, p))
			if isPart && !p.Terminating && !s.index.IsEvicted(p) {
				room = room.Add(p.Request)
			}
		}
	}
	return room
}

// counts reports whether Room counts the pods of a victim. Elastic pods count as a part of their gang, unless only they are idle.
func (s supplier) counts(v *Victim) bool {
	switch {
	case s.moves():
		return v.Whole
	case v.IsUnused() != s.ofUnused:
		return false
	case v.IsUnused():
		parts := s.index.ByGang[v.Gang.ID]
		last := parts[len(parts)-1]
		return v.Whole || !last.Whole || !last.Idle
	}
	return v.Whole && (v.Gang.Queue != s.Gang.Queue || v.Gang.Priority < s.Gang.Priority)
}

// HasRegrets implements placement.Supplier.
func (s *search) HasRegrets() bool { return s.hasRegrets }

// Prospects implements placement.Supplier. An eviction adds no nodes.
func (*search) Prospects() []placement.Prospect { return nil }

// Cost implements placement.Supplier. Sets of victims are compared by the worst kind of victim that they have, and then by
// the work that they lose, so that one large gang does not count for less than a few small ones.
func (s supplier) Cost() []int64 {
	all, withinQuota, busy, work := cost{queuePriority: math.MinInt}, int64(0), 0, int64(0)
	for _, v := range s.victims {
		if v.IsUnused() != s.ofUnused {
			continue
		}
		all, busy = all.plus(v.cost), max(busy, v.cost.busy)
		if own := s.Queues.Of(v.Gang.Queue); v.Gang.Queue != s.Gang.Queue && !v.IsUnused() &&
			s.isWithinQuota(v, own) {
			withinQuota++
		}
		for _, p := range v.Pods {
			lost, _ := s.lossOf(v.Gang, p)
			work += p.Request.MilliGPU * int64((restartTime + lost).Seconds())
		}
	}
	return []int64{
		withinQuota, int64(all.state), int64(all.highPriority), int64(all.overRestarts),
		int64(min(all.whole, 1)), int64(busy), int64(all.queuePriority),
		work, int64(all.whole), all.milliCPU, all.priority, int64(all.restarts),
	}
}

// isWithinQuota reports whether the quota of its own team covered a victim when the decision began.
func (s *search) isWithinQuota(v *Victim, team *queue.Queue) bool {
	if !hasGPUs(v.Gang) && s.Request.MilliGPU > 0 && team.Quota.MilliCPU == snapshot.Unlimited {
		return false
	}
	resource := v.Gang.Allocated.Dominant()
	return resource.Of(team.Occupied) <= team.Quota.Of(resource)
}

// singleVictims yields victims that make room for a pod by themselves, the cheapest first.
func (s *search) singleVictims(p needyPod) iter.Seq2[[]*Victim, error] {
	return func(yield func([]*Victim, error) bool) {
		// The sets for each node are faster if they already exist, or if the domain is small. A thorough search cannot rely on them
		// alone, because each node has only one set.
		if (s.sets[s.round].areFor(p) || p.Requirement() != nil) && !p.in.IsThorough() {
			return
		}
		for tried := []*Victim(nil); len(tried) < maxSets; {
			one := s.cheapest(p.Request, func(v *Victim) bool {
				return !slices.ContainsFunc(tried, v.isSame) && slices.ContainsFunc(v.nodes, func(node string) bool {
					n := s.Nodes.ByName[node]
					return s.suffices(p, n, v) && s.allowedOn(p, n)(v)
				})
			})
			if one == nil || !yield([]*Victim{one}, nil) {
				return
			}
			tried = append(tried, one)
		}
	}
}

// suffices reports whether a pod has enough capacity on a node when some victims have gone. A node that the search does not accept
// never suffices. The pod may lack nothing there, and would then contest every resource, and evict for the sake of other pods.
func (s *search) suffices(p needyPod, n *placement.Node, victims ...*Victim) bool {
	if n == nil || p.in.Accept != nil && !p.in.Accept(n) || s.Nodes.Excludes(p.Pod, n, p.in) {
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
	return vacated.Suffices(p.Pod)
}

// evict plans the eviction of a victim.
func (s *search) evict(v *Victim) {
	s.index.mark(v, 1)
	for _, p := range v.Pods {
		s.Nodes.Evict(p, 1)
	}
	s.charge(v)
	s.setVictims(append(s.victims, v))
}

func (s *search) setVictims(victims []*Victim) {
	before := s.victims
	s.victims = victims
	s.Journal.Record(func() { s.victims = before })
}

// charge adds a victim to the preemptor's required wait and to the usage of its queue. Both decide whether the next victim may be
// evicted.
func (s *search) charge(v *Victim) {
	if before, more := s.spent, s.waitFor(v); more.seconds > 0 {
		s.spent = before.plus(more)
		s.Journal.Record(func() { s.spent = before })
	}
	if !s.moves() {
		s.Queues.Use(v.Gang, v.Request.Times(-1), v.Request)
	}
}
