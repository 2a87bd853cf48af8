package cluster

import (
	"cmp"
	"slices"

	"github.com/capmgr/capmgr/pkg/model/gang"
	"github.com/capmgr/capmgr/pkg/model/journal"
	"github.com/capmgr/capmgr/pkg/model/snapshot"
	"github.com/capmgr/capmgr/pkg/placement"
	"github.com/capmgr/capmgr/pkg/scaling"
	"github.com/capmgr/capmgr/pkg/scaling/limits"
	"github.com/capmgr/capmgr/pkg/scaling/workers"
	"github.com/capmgr/capmgr/pkg/scheduler/explain"
	"github.com/capmgr/capmgr/pkg/scheduler/facts"
	"github.com/capmgr/capmgr/pkg/scheduler/preempt"
	"github.com/capmgr/capmgr/pkg/scheduler/queue"
	"github.com/capmgr/capmgr/pkg/scheduler/quota"
)

// State is the model of the cluster. It is kept between decisions, and updates only what has changed, so a decision after a single event
// is fast. It is not safe for concurrent use.
type State struct {
	// Snapshot is the latest snapshot.
	Snapshot *snapshot.Snapshot
	// Journal records the changes that the current decision has made to the model.
	Journal   *journal.Journal
	Queues    *queue.Tree
	Quotas    *quota.Accounts
	Nodes     *placement.Model
	Victims   *preempt.Index
	Occupancy limits.Occupancy
	Phrases   explain.Phrases
	Gangs     map[snapshot.GangID]*gang.Info
	// Ordered has the same gangs as the map, sorted by ID as they are in the snapshot.
	Ordered []*gang.Info
	// Current is the gang that was considered last.
	Current *snapshot.Gang

	// HadUnhealthyGPUs is true if the last decision saw unhealthy GPUs, in which case statuses may still have warnings about them.
	HadUnhealthyGPUs bool

	ExceededQuotas map[string]int64 // This has the GPU quota of each queue that was borrowing in the last decision.

	// Checkpointing counts the gangs that declare a checkpoint time.
	Checkpointing int

	// Ending has the running gangs with a known end.
	Ending map[snapshot.GangID]*gang.Info
	// byEnd has the same gangs, sorted by their end. It is nil until a decision needs it.
	byEnd []*gang.Info
	// Started has the gangs for which Info.Started is true.
	Started  map[snapshot.GangID]*gang.Info
	Expiring map[snapshot.GangID]*snapshot.Gang // See workers.SuspendsByTime.
	// Idle has the gangs that are not using their GPUs, even if only for a moment.
	Idle map[snapshot.GangID]*gang.Info
	// AwaitingGroups has the gangs in which a placement group waits for more workers.
	AwaitingGroups map[snapshot.GangID]*gang.Info
	// WithDeadlines has the RayJobs with a running deadline that a suspension can stop.
	WithDeadlines map[snapshot.GangID]*gang.Info
	// needingAllWorkers has the gangs for which mustNotStartShort is true.
	needingAllWorkers map[snapshot.GangID]bool
	// Failing has the gangs with failing pods.
	Failing map[snapshot.GangID]*gang.Info
	// WithPause has the gangs whose workloads are paused themselves.
	WithPause map[snapshot.GangID]*gang.Info
	// Resizable has the gangs whose worker groups may have to change even if the gang itself does not change.
	Resizable map[snapshot.GangID]*gang.Info

	// These fields describe the running gangs whose labels have changed. Readmitted has the gangs that got what their labels ask for, and
	// NotReadmitted says why the others did not.
	Readmitted    []snapshot.GangID
	NotReadmitted map[snapshot.GangID]*facts.Result

	// KeptPlaces has an entry for each loss in the snapshot.
	KeptPlaces []*KeptPlace
	// Slips has the gangs that get pods back despite their queues.
	Slips map[snapshot.GangID]slip
}

// New returns an empty model. It uses fit to check whether pods can run on nodes.
func New(fit placement.Fitter) *State {
	j := &journal.Journal{}
	return &State{
		Snapshot:  &snapshot.Snapshot{},
		Journal:   j,
		Queues:    queue.New(nil, j),
		Nodes:     placement.New(fit, j),
		Victims:   &preempt.Index{Journal: j},
		Gangs:     map[snapshot.GangID]*gang.Info{},
		Ending:    map[snapshot.GangID]*gang.Info{},
		Started:   map[snapshot.GangID]*gang.Info{},
		Expiring:  map[snapshot.GangID]*snapshot.Gang{},
		Idle:      map[snapshot.GangID]*gang.Info{},
		Failing:   map[snapshot.GangID]*gang.Info{},
		WithPause: map[snapshot.GangID]*gang.Info{},
		Resizable: map[snapshot.GangID]*gang.Info{},

		AwaitingGroups: map[snapshot.GangID]*gang.Info{},
		WithDeadlines:  map[snapshot.GangID]*gang.Info{},

		needingAllWorkers: map[snapshot.GangID]bool{},
	}
}

// Update brings the model up to date with a snapshot. It skips the nodes and gangs that are the same values as in the previous snapshot,
// because they have not changed.
func (s *State) Update(snap *snapshot.Snapshot) {
	s.Current = nil
	if !slices.Equal(s.Snapshot.Queues, snap.Queues) {
		s.setQueues(snap.Queues)
	}
	snapshot.Diff(s.Snapshot.Gangs, snap.Gangs,
		func(g *snapshot.Gang) snapshot.GangID { return g.ID }, s.removeGang, s.addGang)
	s.forgetSpotChoices(snap.NodeGroups)
	s.Snapshot, s.Readmitted, s.NotReadmitted, s.Slips = snap, nil, nil, nil
	s.Nodes.Update(snap, scaling.Upcoming(snap))
	s.Quotas = quota.New(s.Journal, s.Queues, s.Nodes, s.Gangs, snap.Losses)
	if len(snap.Admissions) > 0 || len(snap.MissingQueues) > 0 {
		s.checkRunning()
	}
	s.requireAllWorkers()
	s.KeptPlaces = s.findKeptPlaces()
	s.Victims.Sort()
	s.Queues.LastStarts, s.Queues.UserStarts, s.Queues.Now = snap.LastStarts, snap.UserStarts, snap.Now
	s.Queues.SetPastUsage(cmp.Or(snap.PastUsage, &snapshot.PastUsage{}).Allocation, snap.KValue)
	s.Queues.SetAbsent(absentRequests(s.KeptPlaces))
	s.Queues.Begin(s.Nodes.Total)
}

// setQueues replaces the queue tree, and accounts for all gangs in the new one.
func (s *State) setQueues(queues []*snapshot.Queue) {
	before := s.Queues
	s.Queues = queue.New(queues, s.Journal)
	s.Phrases.Keep(s.Queues)
	for _, g := range s.Ordered {
		s.Queues.Account(g, 1)
		was, is := before.ByName[g.Queue], s.Queues.ByName[g.Queue]
		tried := !g.HasMinimum && is != nil && len(is.Children) == 0 // Every decision tries such a gang, and checks its status anyway.
		staysValid := was != nil && is != nil && was.Misconfigured() == nil && is.Misconfigured() == nil
		wasOrIsRefused := g.Settled && cmp.Or(facts.RefusalIfNew(s.Snapshot, before, g), facts.RefusalIfNew(s.Snapshot, s.Queues, g)) != nil
		if (!g.Settled && !tried) || !staysValid || wasOrIsRefused || was.IdlePolicy != is.IdlePolicy {
			g.Status = nil
		}
		if priority := s.Queues.Of(g.Queue).Priority; priority != before.Of(g.Queue).Priority {
			s.Victims.Remove(g)
			s.Victims.Add(g, priority)
		}
		if s.Queues.Of(g.Queue).IdlePolicy != before.Of(g.Queue).IdlePolicy {
			s.trackExpiry(g.Gang)
		}
	}
}

// trackExpiry records whether a gang may be suspended as time passes, so that a decision does not have to read all gangs.
func (s *State) trackExpiry(g *snapshot.Gang) {
	if workers.SuspendsByTime(g, s.Queues.Of(g.Queue).IdlePolicy) {
		s.Expiring[g.ID] = g
	} else {
		delete(s.Expiring, g.ID)
	}
}

func (s *State) addGang(g *snapshot.Gang) {
	s.Current = g
	info := gang.New(g)
	s.Gangs[g.ID] = info
	at, _ := slices.BinarySearchFunc(s.Ordered, g.ID, func(o *gang.Info, id snapshot.GangID) int {
		return cmp.Compare(o.ID, id)
	})
	s.Ordered = slices.Insert(s.Ordered, at, info)
	if info.Started {
		s.Started[g.ID] = info
	}
	s.trackExpiry(g)
	if !g.Idleness().Since.IsZero() || !g.SuspensionPreventedAt().IsZero() {
		s.Idle[g.ID] = info
	}
	if g.Failure != nil {
		s.Failing[g.ID] = info
	}
	if g.Pause != nil {
		s.WithPause[g.ID] = info
	}
	if g.Ray.ReplicasOwner != snapshot.ReplicasOwnerNone {
		s.Resizable[g.ID] = info
	}
	if !g.Ray.Program.AwaitsGroupSince.IsZero() {
		s.AwaitingGroups[g.ID] = info
	}
	if mustNotStartShort(g) {
		s.needingAllWorkers[g.ID] = true
	}
	if g.Ray.Deadline.CanBeStopped {
		s.WithDeadlines[g.ID] = info
	}
	if g.CheckpointTime > 0 {
		s.Checkpointing++
	}
	s.Queues.Account(info, 1)
	s.Occupancy.Forget(g)
	if len(info.Running) > 0 && g.Queue != "" {
		s.Victims.Add(info, s.Queues.Of(g.Queue).Priority)
	}
	if len(info.Running) > 0 && !info.ExpectedEnd.IsZero() {
		s.addEnding(info)
	}
}

func (s *State) removeGang(g *snapshot.Gang) {
	info := s.Gangs[g.ID]
	if info.CheckpointTime > 0 {
		s.Checkpointing--
	}
	s.Queues.Account(info, -1)
	s.Occupancy.Forget(g)
	s.Victims.Remove(info)
	at, _ := slices.BinarySearchFunc(s.Ordered, g.ID, func(o *gang.Info, id snapshot.GangID) int {
		return cmp.Compare(o.ID, id)
	})
	s.Ordered = slices.Delete(s.Ordered, at, at+1)
	delete(s.Gangs, g.ID)
	if s.Ending[g.ID] != nil {
		s.removeEnding(info)
	}
	delete(s.Started, g.ID)
	delete(s.Expiring, g.ID)
	delete(s.Idle, g.ID)
	delete(s.Failing, g.ID)
	delete(s.WithPause, g.ID)
	delete(s.Resizable, g.ID)
	delete(s.AwaitingGroups, g.ID)
	delete(s.WithDeadlines, g.ID)
	delete(s.needingAllWorkers, g.ID)
}

// forgetSpotChoices drops the statuses of running gangs if the node groups now offer other nodes. A status explains the choice between Spot
// and on-demand nodes only if both kinds suit the gang.
func (s *State) forgetSpotChoices(groups []*snapshot.NodeGroup) {
	before := s.Snapshot.NodeGroups
	hasSpot := slices.ContainsFunc(before, (*snapshot.NodeGroup).IsSpot) || slices.ContainsFunc(groups, (*snapshot.NodeGroup).IsSpot)
	if !hasSpot || slices.EqualFunc(before, groups, offerEqualNodes) {
		return
	}
	for _, g := range s.Ordered {
		if g.Settled {
			g.Status = nil
		}
	}
}

func offerEqualNodes(a, b *snapshot.NodeGroup) bool {
	x, y := a.Template, b.Template
	if x == nil || y == nil {
		return x == y
	}
	return a.IsSpot() == b.IsSpot() && x.Class == y.Class && x.Allocatable == y.Allocatable && x.GPUsByClaim == y.GPUsByClaim
}
