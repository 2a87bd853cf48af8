package preempt

import (
	"slices"
	"time"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

// Cluster is the state of a decision in which victims are searched.
type Cluster struct {
	Now     time.Time
	Journal *journal.Journal
	Queues  *queue.Tree
	Quotas  *quota.Accounts
	Nodes   *placement.Model
	Victims *Index

	MissingQueues map[string]time.Time // This is the field of the same name in snapshot.Snapshot.

	// Scheduled has the gangs that the decision binds or evicts others for. They are not evicted.
	Scheduled map[snapshot.GangID]bool
	// IsAdmitted reports whether new pods of a gang may run in its queue. If it is nil, all may.
	IsAdmitted func(*gang.Info) bool
	// MayPreempt reports whether some pods of a gang may evict anything but finished work. If it is nil, they may.
	MayPreempt func(g *gang.Info, pods []*snapshot.Pod) bool
	// Grown returns what the decision holds for the elastic pods of a gang that do not run yet. It may be nil.
	Grown func(*gang.Info) snapshot.Resources
	// MayTakeOver reports whether the scaling limits let some pods of a gang have the nodes of a victim. If it is nil, they do.
	MayTakeOver func(g *gang.Info, pods, victim []*snapshot.Pod) bool
	// IsClosed reports whether a queue may not use a reserved node. If it is nil, all may.
	IsClosed func(queue string, n *placement.Node) bool
	// StopsGang is called when all running pods of a gang are evicted, and with false when that is taken back. It may be nil.
	StopsGang func(g *gang.Info, isStopped bool)
	// RequeueAt is called with the time at which a victim ceases to be protected.
	RequeueAt func(time.Time)

	// WaitsUntil is zero unless the search only tries out what would happen once the protections up to this time have ended.
	WaitsUntil time.Time

	looksAhead bool // Now is in the future, and the search only tries out what would happen then.
}

// IsTrial reports whether the search only tries out what would happen once some protections have ended.
func (c Cluster) IsTrial() bool { return !c.WaitsUntil.IsZero() }

// HasEnded reports whether a protection or a delay is over, or will be by the time that is being tried out.
func (c Cluster) HasEnded(until time.Time) bool {
	return !until.After(c.Now) || !until.After(c.WaitsUntil)
}

// Preemptor describes the pods of a gang that need capacity which other pods are using.
type Preemptor struct {
	Gang    *gang.Info
	Pods    []*snapshot.Pod
	Request snapshot.Resources
	Search  placement.Search // It must allow the capacity of terminating pods. Its suppliers are asked before any work is stopped.

	Victims   Kind
	IsGentle  bool // Only victims that lose little may be chosen.
	NeedsRoom bool // The gang waits for a scaling limit, in which any GPU makes room.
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
	MinRuntime       time.Duration
	LosesMore        bool      // The victim would lose more than the preemptor's wait justifies. This may end before Until.
	TooLarge         bool      // The victims have more than MaxDisruption times the GPUs of the preemptor.
	NamesNoClass     bool      // The owner of the victim has not agreed to this stop. See lacksConsent.
	IsCoveredByQuota bool      // The victim's team borrows only GPUs that the preemptor cannot use.
	QueueError       bool      // The victim's queue is invalid or missing.
	Until            time.Time // This is when the protection ends, or zero if that is unknown.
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
	growing    []string    // These queues have a victim that was passed over, because the decision starts more of its pods.
	conflicts  bool        // Victims were evicted for something that the model does not count.

	// needsOnlyTotal is true while victims are chosen for a limit on all GPUs. The preemptor need not get their model.
	needsOnlyTotal bool
	// needsNodesOfVictims is true once the preemptor has found no place without the nodes of a victim that owns their model.
	needsNodesOfVictims bool

	fullQueue *queue.Queue // The preemptor exceeded the limit of this queue when the search began. It may be nil.

	takesLargeFirst     bool // See findVictims.
	hasEvictedForLimits bool

	keepsBudgets    bool // PodDisruptionBudgets hold even if they have timed out.
	mayBreakBudgets bool // Such a budget was in the way.

	judgesLater   bool // See isJudgedLater.
	mayJudgeLater bool // A protection was in the way that might allow a reduced stop.

	lowestPriorities map[*queueVictims]int64 // See priorityOf.
	largest          *snapshot.Pod           // This is the largest pod of the preemptor. It is nil until it is needed.
	useless          map[*queue.Queue]int64  // This caches uselessGPUs.
	takeOvers        map[takeOver]bool       // This caches limitsAllow.
	wished           []quota.Wish            // This caches wishes for the version wishedIn of the nodes.
	wishedIn         uint64
	priced           []pricedVictim // cheapestFirst reuses this memory.

	clearedFor *snapshot.Pod // This is the last pod whose rivals were evicted from a whole domain.

	isAboutStake  bool               // The victim is no running work. See MayStop.
	lost          snapshot.Resources // This is that stake if it is the room of lost pods.
	mayStopWork   bool               // This is what mayStopAnyWork returned when the search began.
	reclaimsFirst bool               // This is what mayReclaimInstead returned then.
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

// exceeded returns a limit of a Queue that the preemptor exceeds, or nil.
func (s *search) exceeded() *queue.Exceeded {
	return s.Quotas.Exceeded(&queue.Item{Gang: s.Gang, Pods: s.Pods, Request: s.Request}, queue.Allocated)
}

func (s *search) moves() bool { return s.Preemptor.Victims == Movable }

// byNode returns the victims of each node that the current round has to look at.
func (s *search) byNode() *victimLists {
	if s.round == onlyUnused {
		return &s.index.unused
	}
	return &s.index.byNode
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
	checkpoint := c.Journal.Checkpoint()
	s, ok, err := c.findVictims(p)
	if ok && err == nil && s.mayKeepQuotaNextTime() {
		c.Journal.Rollback(checkpoint)
		return nil, nil, nil
	}
	switch {
	case !ok:
		return nil, s.obstacle(p), err
	case len(s.victims) == 0:
		return nil, nil, nil
	}
	return s.victims, s.protected, nil
}

// findVictims runs a search, and reports whether it has placed the preemptor's pods. Room in a limit, and the nodes for a large gang, come
// from the cheapest victims first. These may use up what their queue borrows without being enough, so a search that takes a quota is
// repeated with the large ones first.
func (c Cluster) findVictims(p Preemptor) (s *search, ok bool, err error) {
	checkpoint := c.Journal.Checkpoint()
	s, ok, err = c.searchOnce(p, false)
	if wasGreedy := s.hasEvictedForLimits || len(s.Pods) > maxRearranged; !ok || err != nil || !wasGreedy {
		return s, ok, err
	}
	first := s.totalCost()
	if first[belowQuota] == 0 {
		return s, true, nil
	}
	c.Journal.Rollback(checkpoint)
	s, ok, err = c.searchOnce(p, true)
	if second := s.totalCost(); err != nil || (ok && second.compare(&first) <= 0) {
		return s, ok, err
	}
	c.Journal.Rollback(checkpoint)
	return c.searchOnce(p, false)
}

// searchOnce runs a search with one order of victims. It breaks a budget only if there is no other way.
func (c Cluster) searchOnce(p Preemptor, takesLargeFirst bool) (s *search, ok bool, err error) {
	s = new(c.newSearch(p))
	s.takesLargeFirst, s.keepsBudgets = takesLargeFirst, true
	if ok, err = s.run(); !ok && err == nil && s.mayJudgeLater {
		second := new(c.newSearch(p))
		second.takesLargeFirst, second.keepsBudgets, second.judgesLater = takesLargeFirst, true, true
		if ok, err = second.run(); ok {
			return second, true, err
		}
	}
	if !ok && err == nil && s.mayBreakBudgets {
		*s = c.newSearch(p)
		s.takesLargeFirst = takesLargeFirst
		ok, err = s.run()
	}
	return s, ok, err
}

func (s *search) totalCost() cost { return cost(supplier{search: s}.Cost()) }

// mayKeepQuotaNextTime reports whether a search has taken a queue below its quota, and has passed over other work of that queue which is
// protected only during this decision.
func (s *search) mayKeepQuotaNextTime() bool {
	return slices.ContainsFunc(s.victims, func(v *Victim) bool {
		return slices.Contains(s.growing, v.Gang.Queue) && s.queuesBelowQuota(v, 0) > 0
	})
}

// run reports whether the preemptor's pods can be placed. It keeps its changes only if that takes victims.
func (s *search) run() (ok bool, err error) {
	search := s.Search
	s.mayStopWork, s.Search.Suppliers, search.Finish = s.mayStopAnyWork(), nil, s.finish
	if limit := s.Queues.Exceeded(s.Gang, s.Request, queue.Allocated); limit != nil {
		s.fullQueue = limit.Queue
	}
	s.reclaimsFirst, search.IsSettled = s.mayReclaimInstead(), s.needsNoVictims
	if s.HasUnused() && !s.moves() {
		search.Suppliers = append([]placement.Supplier{supplier{search: s, ofUnused: true}}, search.Suppliers...)
	}
	if s.mayStopWork {
		search.Suppliers = append(slices.Clip(search.Suppliers), supplier{search: s})
	}
	for checkpoint, accept := s.Journal.Checkpoint(), search.Accept; ; s.hasRegrets = false {
		var owners []*Victim
		owners, ok = s.evictForLimits()
		forLimits := s.victims
		search.Accept = withoutGPUsOf(owners, accept)
		s.Search.Accept = search.Accept
		if ok {
			ok, err = s.Nodes.Place(s.Pods, search)
		}
		if !ok || len(s.victims) == 0 {
			s.Journal.Rollback(checkpoint)
		}
		if ok || err != nil || len(forLimits) == 0 {
			return ok, err
		}
		if len(owners) > 0 && !s.needsNodesOfVictims {
			s.needsNodesOfVictims = true
			continue
		}
		// The first victim for a limit may have used up the right to a larger one, which would have been enough.
		isReclaimedPart := !forLimits[0].Whole && forLimits[0].Gang.Queue != s.Gang.Queue
		mayRegret := s.hasRegrets || isReclaimedPart
		if !mayRegret || len(s.passedOver) == maxSets || s.Nodes.IsOverBudget() {
			return false, nil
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
	if ok && s.moves() {
		ok, err = s.moveFewest()
	} else {
		if ok && err == nil && s.judgesLater {
			err = s.keepHeads()
		}
		ok = ok && err == nil && s.allowsSizes() && !s.isDisproportionate() && s.leavesProtectedMinimums()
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
		s.countEviction(v, 1)
	}
}

// countEviction takes a victim out of the usage of its queue, or puts it back if sign is -1.
func (c Cluster) countEviction(v *Victim, sign int64) {
	c.Queues.Evict(v.Gang, v.Request, sign)
	if v.Whole && c.StopsGang != nil {
		c.StopsGang(v.Gang, sign > 0)
	}
}
